/** Histories that move with the partitions of unreplicated stores. */
import { storeFromPreset } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { ByteWriter } from '#libs/foundation/kernel';
import { MemoryOrderedStores, type OrderedFault } from '#libs/testing/ordered-memory';
import { SeededRng } from '#libs/testing/test-ports';
import { beginMoveFrame, finishMoveFrame, MOVE_KINDS } from '#libs/protocol/wire';
import { MIB, StorageBench, SUBJECTS } from '../../storage-bench.support.spec.js';
import { NIL, text } from '../history-rig.support.spec.js';

const PARTITION = 1;
const HOUR = 3_600_000;

/** Two nodes with disks, of which the first serves all partitions. */
function twoNodes({ maxHistoryBytes = 64 * MIB } = {}) {
  const bench = new StorageBench(2);
  const store = { name: 'default', memoryLimitBytes: 64 * MIB, historyMs: HOUR, maxHistoryBytes };
  bench.stores = [{ id: 0, ...storeFromPreset('general', store) }];
  const faults = new Map<string, OrderedFault>();
  const runLater = (turn: () => void): void => bench.time.endOfTurn(turn);
  for (const nodeId of ['s1', 's2']) {
    const persistence = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
    const ordered = new MemoryOrderedStores({ runLater, fault: (...asked) => faults.get(nodeId)?.(...asked) });
    bench.node(nodeId, { persistence }, new MemoryDisk({ runLater }), ordered);
  }
  const publish = (): void => {
    bench.publishTable();
    bench.time.advance(200);
  };
  let gateways = 0;
  /** Runs the commands on the partition's owner. */
  const runIn = (partition: number, commands: readonly (readonly string[])[]): string[] => {
    const gateway = bench.gateway(bench.partitions[partition].owner, 100, `g${++gateways}`);
    const ids = gateway.post(...commands.map((command) => ({ command, partition })));
    bench.network.settle();
    bench.time.advance(10);
    const replies = new Map(gateway.replies.map(({ id, text: reply }) => [id, reply]));
    return ids.map((id) => replies.get(id) ?? 'no reply');
  };
  const run = (...commands: readonly (readonly string[])[]): string[] => runIn(PARTITION, commands);
  let moves = 0;
  /** The move is not finished yet, so that changes can happen meanwhile. */
  const begin = (to: string): void => {
    bench.network.rule = ({ subject }) => (subject === SUBJECTS.moves(to) ? 'keep' : 'deliver');
    bench.plan(PARTITION, { movingTo: to, moveId: ++moves });
    bench.publishTable();
  };
  const finish = (to: string): void => {
    bench.network.rule = () => 'deliver';
    bench.network.release();
    bench.time.advance(2_500);
    bench.plan(PARTITION, { owner: to, epoch: bench.partitions[PARTITION].epoch + 1, movingTo: undefined });
    publish();
  };
  const abort = (): void => {
    bench.network.rule = () => 'deliver';
    bench.network.release();
    bench.time.advance(500);
    bench.plan(PARTITION, { movingTo: undefined });
    publish();
  };
  publish();
  const keys = [0, 1, 2, 3, 4].map((i) => bench.keyIn(PARTITION, 100 * i));
  return { bench, faults, run, runIn, begin, finish, abort, keys, nowMs: () => bench.time.wallMs() };
}

describe('the history of a partition that moves', () => {
  it('is available at its next primary, including changes during the move', () => {
    const { run, begin, finish, keys, nowMs, bench } = twoNodes();
    const [a, b, c] = keys;
    run(['set', a, 'first'], ['set', b, 'gone']);
    const earlyMs = nowMs();
    bench.time.advance(100);
    run(['del', b], ['set', a, 'second'], ['set', c, 'stays']);
    const lateMs = nowMs();
    bench.time.advance(100);
    begin('s2');
    run(['set', a, 'third']);
    finish('s2');
    run(['set', a, 'fourth']);
    expect(run(['getat', a, `${earlyMs}`], ['getat', b, `${earlyMs}`], ['getat', c, `${earlyMs}`])).toEqual([
      text('first'),
      text('gone'),
      NIL,
    ]);
    expect(run(['getat', a, `${lateMs}`], ['getat', b, `${lateMs}`], ['getat', c, `${lateMs}`])).toEqual([
      text('second'),
      NIL,
      text('stays'),
    ]);
    expect(run(['getat', a, `${nowMs()}`])).toEqual([text('fourth')]);
    const values = run(['history', a])[0].match(/first|second|third|fourth/g);
    expect(values).toEqual(['fourth', 'third', 'second', 'first']);
  });

  it('gives the same answers after every move there and back', () => {
    const { run, begin, finish, keys, nowMs, bench } = twoNodes();
    const rng = new SeededRng();
    const asked: string[][] = [];
    const answers: string[] = [];
    const change = (): void => {
      for (let i = 0; i < 20; i++) {
        const key = keys[rng.nextU32() % keys.length];
        const value = String(rng.nextU32());
        const changes = [['set', key, value], ['set', key, value], ['del', key], ['pexpire', key, '5000'], ['flushdb']];
        run(changes[rng.nextU32() % (i % 7 === 0 ? 5 : 4)]);
      }
    };
    const note = (): void => {
      const atMs = String(nowMs());
      bench.time.advance(20);
      const questions = keys.map((key) => ['getat', key, atMs]);
      asked.push(...questions);
      answers.push(...run(...questions));
    };
    for (const to of ['s2', 's1', 's2']) {
      change();
      note();
      begin(to);
      // Changes during the move get the time at which they arrive.
      change();
      finish(to);
      expect(run(...asked)).toEqual(answers);
    }
    expect(answers.filter((answer) => answer !== NIL).length).toBeGreaterThan(5);
  });

  it('does not delay a move if its disk hangs', () => {
    const { run, begin, finish, keys, nowMs, faults, bench } = twoNodes();
    run(['set', keys[0], 'first']);
    const earlyMs = nowMs();
    bench.time.advance(200);
    faults.set('s1', () => 'io');
    run(['set', keys[1], 'unrecorded']);
    begin('s2');
    finish('s2');
    expect(run(['get', keys[0]])).toEqual([text('first')]);
    expect(run(['getat', keys[0], `${earlyMs}`])[0]).toMatch(/^-TRIMMED /);
    expect(run(['getat', keys[0], `${nowMs()}`])).toEqual([text('first')]);
    bench.time.advance(1_000);
    expect(bench.logger.matching(/has lost the versions .* did not receive it/)).toHaveLength(1);
  });

  it('stays within its size limit at the target, and prunes the oldest versions first', () => {
    const { run, runIn, begin, finish, keys, nowMs, bench } = twoNodes({ maxHistoryBytes: MIB });
    bench.plan(0, { owner: 's2', epoch: 2 });
    bench.publishTable();
    bench.time.advance(200);
    const earlyMs = nowMs();
    for (let i = 0; i < 30; i++) {
      const value = `${i} ${'x'.repeat(2_000)}`;
      run(...new Array<string[]>(10).fill(['set', keys[0], value]));
      runIn(0, new Array<string[]>(10).fill(['set', bench.keyIn(0), value]));
      bench.time.advance(100);
    }
    expect(run(['getat', keys[0], `${earlyMs + 10}`])[0]).not.toMatch(/^-/);
    begin('s2');
    finish('s2');
    bench.time.advance(5_000);
    expect(run(['getat', keys[0], `${earlyMs + 10}`])[0]).toMatch(/^-TRIMMED /);
    expect(run(['getat', keys[0], `${earlyMs + 2_800}`])[0]).toMatch(/^\$\d+\r\n2\d x/);
  });

  it('is left behind if operations would have to wait for it', () => {
    const { run, begin, finish, keys, nowMs } = twoNodes();
    run(['set', keys[0], 'first']);
    const earlyMs = nowMs();
    begin('s2');
    for (let i = 0; i < 5; i++) run(['set', keys[0], `${i} ${'x'.repeat(MIB)}`]);
    finish('s2');
    expect(run(['getat', keys[0], `${earlyMs}`])[0]).toMatch(/^-TRIMMED /);
    expect(run(['getat', keys[0], `${nowMs()}`])[0]).toMatch(/^\$\d+\r\n[34] x/);
  });

  it('is refused if it is malformed or of another partition', () => {
    const { bench } = twoNodes();
    const host = bench.hosts.get('s2');
    let token = 1_000;
    const send = (kind: number, index: number, ...content: readonly number[]): void => {
      const writer = new ByteWriter();
      beginMoveFrame(writer, { kind, partition: PARTITION, epoch: 1, token, index });
      writer.bytes(Uint8Array.from(content), 0, content.length);
      bench.coordinator.publish(SUBJECTS.moves('s2'), finishMoveFrame(writer), { replyTo: 'acks' });
      bench.network.settle();
    };
    const head = new Array<number>(22).fill(0);
    const otherPartition = [5, 0, 0, 0, 3, 0, 0, 0, 0, 1, 0, 0, 0, 0];
    for (const content of [[], head.slice(1), [...head, 1], [...head, 9, 0, 0, 0], [...head, ...otherPartition]]) {
      const before = host?.statistics.malformedFrames ?? 0;
      token++;
      send(MOVE_KINDS.begin, 0);
      send(MOVE_KINDS.history, 1, ...content);
      expect(host?.statistics.malformedFrames).toBe(before + 1);
    }
  });

  it('is discarded after an aborted move, also if the target later takes over without data', () => {
    const { run, begin, abort, keys, nowMs, bench } = twoNodes();
    run(['set', keys[0], 'first'], ['del', keys[0]], ['set', keys[1], 'first']);
    begin('s2');
    abort();
    expect(run(['get', keys[1]])).toEqual([text('first')]);
    bench.kill('s1');
    bench.plan(PARTITION, { owner: 's2', epoch: 2 });
    bench.publishTable();
    bench.time.advance(300);
    expect(run(['getat', keys[1], `${nowMs()}`])).toEqual([NIL]);
    expect(run(['history', keys[1]])).toEqual(['*0\r\n']);
  });
});
