/** Histories of partitions that a node received as a snapshot. Other owners have their past. */
import { decodeEpochReports } from '#libs/control/cluster';
import { SeededRng } from '#libs/testing/test-ports';
import { MIB, SUBJECTS } from '../../storage-bench.support.spec.js';
import { NIL, restoreIn, text } from '../history-rig.support.spec.js';
import { EVERYTHING, HOUR, JoinedCluster, KEYS, LONG } from '../joined-cluster.support.spec.js';
import {
  decodeHistoryRequest,
  encodeHistoryReply,
  encodeHistoryRequest,
  type HistoryReply,
} from './history-messages.js';

const valuesOf = (value: string): readonly string[] => KEYS.map((key) => text(`${value} of ${key}`));
const nothing = KEYS.map(() => NIL);

describe('the history of a partition that a node received as a snapshot', () => {
  it('answers about the past as the other owners do', () => {
    const rig = new JoinedCluster();
    const emptyMs = rig.nowMs;
    rig.wait(100);
    rig.set('first');
    const firstMs = rig.nowMs;
    rig.wait(100);
    rig.set('second');
    rig.flush();
    const flushedMs = rig.nowMs;
    rig.wait(100);
    rig.set('third');
    rig.join();
    rig.set('fourth');
    expect(rig.bench.partitions[0].owner).toBe('s3');
    expect(rig.at(emptyMs)).toEqual(nothing);
    expect(rig.at(firstMs)).toEqual(valuesOf('first'));
    expect(rig.at(flushedMs)).toEqual(nothing);
    expect(rig.at(rig.nowMs)).toEqual(valuesOf('fourth'));
    const [history] = rig.run(['history', KEYS[0], 'count', '5']);
    expect(history.match(/cleared|first|second|third|fourth/g)).toEqual([
      'fourth',
      'third',
      'cleared',
      'second',
      'first',
    ]);
  });

  it('is not fetched if a node starts its first history, which begins at once even while another owner is down', () => {
    const rig = new JoinedCluster(0);
    rig.set('first');
    rig.bench.kill('s2');
    rig.keep(HOUR);
    rig.wait(500);
    const begunMs = rig.nowMs;
    expect(rig.at(begunMs)).toEqual(valuesOf('first'));
  });

  it('undoes a flush from before the node joined', () => {
    const rig = new JoinedCluster();
    rig.set('kept');
    const beforeMs = rig.nowMs;
    rig.wait(100);
    rig.flush();
    rig.join();
    expect(restoreIn(rig.bench, 's3', beforeMs)).toEqual([KEYS.length, 0, 0, 0]);
    expect(rig.run(...KEYS.map((key) => ['get', key]))).toEqual(valuesOf('kept'));
  });

  it('gives the same answers after random changes, some of them during the transfer', () => {
    const rig = new JoinedCluster();
    const rng = new SeededRng();
    const asked: string[][] = [];
    const answers: string[] = [];
    const change = (): void => {
      for (let i = 0; i < 10; i++) {
        const key = KEYS[rng.nextU32() % 8];
        const value = String(rng.nextU32());
        const changes = [
          ['set', key, value],
          ['set', key, value],
          ['del', key],
          ['pexpire', key, '900'],
        ];
        rig.run(changes[rng.nextU32() % 4]);
        if (i === 5 && rng.nextU32() % 3 === 0) rig.flush();
      }
      const questions = KEYS.slice(0, 8).map((key) => ['getat', key, `${rig.nowMs}`]);
      rig.wait(25);
      asked.push(...questions);
      answers.push(...rig.run(...questions));
    };
    for (let i = 0; i < 4; i++) change();
    rig.answer('keep');
    rig.diskMs = 20;
    rig.learn('s3', 1);
    for (let i = 0; i < 2; i++) change();
    rig.bench.network.release();
    for (let i = 0; i < 2; i++) change();
    rig.own(['s3', 's1', 's2']);
    expect(rig.run(...asked)).toEqual(answers);
    expect(new Set(answers).size).toBeGreaterThan(10);
    const { counted, kept } = rig.bytesAt('s3');
    expect(counted).toBe(kept);
  });

  it('is unavailable until it is complete, and operations do not wait for it', () => {
    const rig = new JoinedCluster();
    rig.set('first');
    const firstMs = rig.nowMs;
    rig.wait(100);
    rig.answer('keep');
    rig.join();
    rig.set('second');
    for (const answer of [...rig.at(firstMs), ...rig.at(rig.nowMs)]) expect(answer).toMatch(/^-TRYAGAIN /);
    rig.bench.network.release();
    rig.wait(500);
    expect(rig.at(firstMs)).toEqual(valuesOf('first'));
    expect(rig.at(rig.nowMs)).toEqual(valuesOf('second'));
  });

  it('answers the read of a key that was sent shortly before it arrived', () => {
    const rig = new JoinedCluster();
    rig.set('first');
    const firstMs = rig.nowMs;
    rig.wait(100);
    rig.answer('keep');
    rig.join();
    const gateway = rig.bench.gateway('s3', 100, 'early');
    gateway.post(['getat', KEYS[0], `${firstMs}`]);
    rig.wait(200);
    rig.bench.network.release();
    rig.wait(500);
    expect(gateway.replies.map((reply) => reply.text)).toEqual([valuesOf('first')[0]]);
  });

  it('comes from another owner if one dies during the transfer', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.answer('no-responders');
    rig.join();
    let pages = 0;
    rig.bench.network.rule = ({ subject }) => {
      if (subject === SUBJECTS.historyOf('s1') && ++pages === 4) rig.bench.kill('s1');
      return 'deliver';
    };
    rig.wait(8_000);
    expect(pages).toBeGreaterThan(3);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
  });

  it('arrives once an owner that has it is back', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.answer('no-responders');
    rig.join();
    rig.wait(3_000);
    rig.bench.network.rule = () => 'deliver';
    rig.wait(2_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
  });

  it('is fetched after a restart that interrupted the transfer', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.answer('drop', 4);
    rig.join();
    rig.bench.kill('s3');
    rig.bench.network.rule = () => 'deliver';
    rig.start('s3');
    rig.lead('s3');
    rig.wait(1_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
    rig.bench.kill('s3');
    rig.start('s3');
    rig.lead('s3');
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
  });

  it('comes from an owner that restarted during the transfer', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.answer('keep', 4);
    rig.join();
    rig.bench.kill('s2');
    rig.bench.kill('s1');
    rig.start('s1');
    rig.own(['s3', 's1']);
    rig.bench.network.release();
    rig.wait(8_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
  });

  it('comes from the remaining owners if others are removed', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.answer('keep', 4);
    rig.join();
    rig.own(['s3', 's2']);
    rig.bench.network.release();
    rig.wait(8_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
  });

  it.each([
    ['until it is there', false, 5_000, 0],
    ['for a while', false, 12_000, 1],
    ['unless one of them is gone', true, 1_000, 1],
  ])('keeps the previous owners %s', (_how, isGone, waitMs, expected) => {
    const rig = new JoinedCluster();
    rig.fill();
    rig.answer('keep', 4);
    rig.learn('s3', 1);
    rig.wait(500);
    const { bench } = rig;
    if (isGone) bench.down.add('s1');
    for (const [partition, { epoch }] of bench.partitions.entries()) {
      const owners = { owners: ['s3', 's2'], outgoing: ['s1', 's2'] };
      bench.plan(partition, { owner: 's3', ...owners, epoch: epoch + 1, movingTo: undefined });
    }
    bench.publishTable();
    const isReported = (): boolean => {
      const reports = bench.network.payloadsOf(SUBJECTS.epochReports).map(decodeEpochReports);
      return reports.some(({ nodeId, served }) => nodeId === 's3' && served.length > 0);
    };
    rig.wait(waitMs);
    expect(Number(isReported())).toBe(expected);
    bench.network.release();
    rig.wait(2_000);
    expect(isReported()).toBe(true);
  });

  it('keeps the previous owners for as long as a slow transfer makes progress, also if a page is lost', () => {
    const rig = new JoinedCluster();
    const { bench } = rig;
    const firstMs = rig.fill();
    rig.wait(200);
    for (const node of ['s1', 's2']) {
      const { historyIndex } = bench.hosts.get(node)!.nodeStores.entryHistory as never;
      for (const shard of historyIndex.stores.get(0).shards) historyIndex.recent.pack(shard);
      const store = rig.opened.get(node)!.at(-1)!;
      const read = store.read.bind(store);
      store.read = (...asked) => void bench.time.after(2_500, () => read(...asked));
    }
    let requests = 0;
    bench.network.rule = ({ subject }) =>
      subject.startsWith(SUBJECTS.historyOf('')) && ++requests === 30 ? 'drop' : 'deliver';
    rig.learn('s3', 1);
    rig.wait(500);
    for (const [partition, { epoch }] of bench.partitions.entries())
      bench.plan(partition, {
        owner: 's3',
        owners: ['s3', 's2'],
        outgoing: ['s1', 's2'],
        epoch: epoch + 1,
        movingTo: undefined,
      });
    bench.publishTable();
    const served = () =>
      bench.network
        .payloadsOf(SUBJECTS.epochReports)
        .map(decodeEpochReports)
        .filter(({ nodeId }) => nodeId === 's3')
        .at(-1)?.served ?? [];
    rig.wait(35_000);
    expect(served()).toEqual([]);
    for (let i = 0; i < 100 && served().length < 2; i++) rig.wait(1_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
    expect(bench.logger.matching(/has lost/)).toEqual([]);
  });

  it('is fetched again by a node that owned nothing for a while', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.answer('keep', 4);
    rig.join();
    rig.own(['s1', 's2']);
    rig.bench.network.release();
    rig.wait(1_000);
    rig.join();
    rig.wait(1_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
    const { counted, kept } = rig.bytesAt('s3');
    expect(counted).toBe(kept);
  });

  it("reaches back no further than the other owner's history", () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.set('second');
    const secondMs = rig.nowMs;
    rig.answer('keep', 4);
    rig.join();
    rig.keep(1_000);
    rig.wait(3_000);
    rig.keep(HOUR);
    // The interrupted transfer has kept s1 from trimming.
    rig.bench.kill('s1');
    rig.bench.network.release();
    rig.wait(1_000);
    for (const answer of rig.at(firstMs)) expect(answer).toMatch(/^-TRIMMED /);
    expect(rig.at(secondMs + 3_000)).toEqual(valuesOf('second'));
  });

  it.each([
    ['switched off', (rig: JoinedCluster) => rig.keep(0)],
    ['that of a store that was dropped', (rig: JoinedCluster) => rig.drop()],
  ])('leaves nothing behind if it is %s meanwhile', (_what, end) => {
    const rig = new JoinedCluster();
    rig.fill();
    rig.answer('keep', 7);
    rig.join();
    expect(rig.bytesAt('s3').kept).toBeGreaterThan(0);
    end(rig);
    rig.bench.network.release();
    rig.wait(6_000);
    expect(rig.bytesAt('s3')).toEqual({ counted: 0, kept: 0 });
  });

  it('is restored to an owner that has lost its own', () => {
    const rig = new JoinedCluster();
    const firstMs = rig.fill();
    rig.opened
      .get('s2')!
      .at(-1)!
      .deleteRange(EVERYTHING, () => undefined);
    rig.wait(25);
    rig.bench.kill('s2');
    rig.start('s2');
    rig.own(['s2', 's1']);
    rig.wait(1_000);
    expect(rig.at(firstMs)).toEqual(valuesOf(LONG));
  });

  it('is not transferred if all owners start to keep it together', () => {
    const rig = new JoinedCluster();
    rig.keep(0);
    rig.set('first');
    const { network } = rig.bench;
    const transfers = () =>
      network
        .payloadsOf(SUBJECTS.historyOf(''))
        .map(decodeHistoryRequest)
        .filter(({ sinceMs }) => !sinceMs);
    const before = transfers().length;
    rig.keep(HOUR);
    rig.wait(500);
    expect(rig.at(rig.nowMs)).toEqual(valuesOf('first'));
    expect(transfers()).toHaveLength(before);
  });

  it.each([
    ['fetches the earlier part', true],
    ['only moves its start, if nothing has changed in between', false],
  ])('begins later than that of another owner, and %s', (_what, hasChanged) => {
    const rig = new JoinedCluster();
    rig.keep(0);
    rig.set(LONG);
    rig.keep(HOUR);
    rig.wait(500);
    const firstMs = rig.nowMs;
    rig.wait(100);
    if (hasChanged) rig.flush();
    if (hasChanged) rig.run(['set', 'late', '1']);
    rig.opened
      .get('s2')!
      .at(-1)!
      .deleteRange(EVERYTHING, () => undefined);
    rig.wait(25);
    rig.answer('no-responders');
    rig.bench.kill('s2');
    rig.start('s2');
    rig.own(['s2', 's1']);
    rig.wait(35_000);
    rig.set('second');
    const secondMs = rig.nowMs;
    for (const answer of rig.at(firstMs)) expect(answer).toMatch(/^-TRIMMED /);
    // Its own history stays readable while the other one arrives.
    rig.answer('keep', 5);
    rig.wait(2_000);
    rig.set('third');
    expect(rig.at(secondMs)).toEqual(valuesOf('second'));
    rig.bench.network.release();
    rig.wait(3_000);
    rig.bench.kill('s1');
    rig.bench.kill('s2');
    rig.start('s2');
    rig.own(['s2']);
    rig.wait(1_000);
    expect([firstMs, secondMs, rig.nowMs].map((ms) => rig.at(ms))).toEqual([LONG, 'second', 'third'].map(valuesOf));
    expect(rig.run(['getat', 'late', `${firstMs}`])).toEqual([NIL]);
    const { counted, kept } = rig.bytesAt('s2');
    expect(counted).toBe(kept);
  });

  it('includes values that are longer than a message', () => {
    const rig = new JoinedCluster();
    const value = 'x'.repeat(2.5 * MIB);
    rig.run(['set', KEYS[0], value]);
    const beforeMs = rig.nowMs;
    rig.wait(100);
    rig.flush();
    rig.join();
    rig.wait(1_000);
    expect(rig.run(['getat', KEYS[0], `${beforeMs}`])[0] === text(value)).toBe(true);
  });

  it('begins at the snapshot if no owner answers', () => {
    const rig = new JoinedCluster();
    rig.set('first');
    const firstMs = rig.nowMs;
    rig.wait(100);
    rig.answer('no-responders');
    rig.join();
    rig.wait(40_000);
    for (const answer of rig.at(firstMs)) expect(answer).toMatch(/^-TRIMMED /);
    expect(rig.at(rig.nowMs)).toEqual(valuesOf('first'));
  });

  it('is not taken from malformed answers, which are counted', () => {
    const piece = (...bytes: readonly number[]): HistoryReply => ({ outcome: 'piece', bytes: Uint8Array.from(bytes) });
    const head = new Array<number>(22).fill(0);
    const ofPartition9 = [5, 0, 0, 0, 3, 0, 0, 0, 9, 1, 0, 0, 0, 0];
    const badReplies = [piece(), piece(...head, 1), piece(...head, ...ofPartition9), piece(...head.with(8, 7))];
    const parts: HistoryReply = { ...piece(), outcome: 'part' };
    for (const badReply of [new Uint8Array(3), ...[...badReplies, parts].map(encodeHistoryReply)]) {
      const rig = new JoinedCluster();
      rig.set('first');
      const firstMs = rig.nowMs;
      rig.wait(100);
      rig.bench.network.rule = ({ subject, replyTo = '' }) => {
        if (subject !== SUBJECTS.historyOf('s1')) return 'deliver';
        rig.bench.coordinator.publish(replyTo, badReply);
        return 'drop';
      };
      rig.join();
      expect(rig.bench.hosts.get('s3')?.statistics.malformedFrames).toBeGreaterThan(0);
      expect(rig.at(firstMs)).toEqual(valuesOf('first'));
    }
  });

  it('is not sent for malformed requests', () => {
    const { bench } = new JoinedCluster();
    const host = bench.hosts.get('s1');
    const question = encodeHistoryRequest({
      transfer: 1,
      page: 0,
      storeId: 0,
      partition: 0,
      upTo: { epoch: 1, sequence: 1 },
    });
    const elsewhere = encodeHistoryRequest({ ...decodeHistoryRequest(question), partition: 2 });
    const longer = Uint8Array.from([...question, 0]);
    longer[6]++;
    for (const malformed of [question.slice(0, 9), question.slice(0, -1), longer, question.with(10, 9), elsewhere]) {
      const before = host?.statistics.malformedFrames ?? 0;
      bench.coordinator.publish(SUBJECTS.historyOf('s1'), malformed, { replyTo: 'answers' });
      bench.network.settle();
      expect(host?.statistics.malformedFrames).toBe(before + 1);
    }
  });
});
