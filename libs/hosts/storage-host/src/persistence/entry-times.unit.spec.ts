/** Creation and modification times are the same after a restart and on every replica. */
import { MemoryDisk } from '#libs/testing/disk-memory';
import type { TableStore } from '#libs/control/cluster';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const persistence = { sync: 'always', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const MINUTE_MS = 60_000;
let gateways = 0;

function timesOf(entry: string) {
  const field = (name: string) => Number(new RegExp(`${name}\r\n:(\\d+)`).exec(entry)?.[1]);
  return { createdMs: field('created_at_ms'), modifiedMs: field('modified_at_ms') };
}

function node(store: Partial<TableStore>) {
  const bench = new StorageBench(1);
  bench.stores = [{ ...DEFAULT_STORE, ...store }];
  const disk = new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
  bench.node('s1', { persistence }, disk);
  bench.publishTable();
  const call = (...command: string[]) => bench.gateway('s1', 100, `g${++gateways}`).call(command)[0];
  const restart = () => {
    bench.kill('s1');
    bench.node('s1', { persistence }, disk);
    bench.partitions[0].epoch++;
    bench.publishTable();
  };
  const checkpoint = () => {
    expect(call('hc.checkpoint')).not.toMatch(/^-/);
    bench.time.advance(1_000);
  };
  return { bench, call, restart, checkpoint };
}

describe.each([
  ['from the log alone', false],
  ['from a checkpoint and the log', true],
])('a node that restarts %s', (_name, hasCheckpoint) => {
  it('keeps the times of a TIMESTAMPS store', () => {
    const { bench, call, restart, checkpoint } = node({ timestamps: true });
    const keys = ['old', 'plain', 'overwritten', 'expiring', 'renamed', 'copied'];
    call('set', 'old', '1');
    if (hasCheckpoint) checkpoint();
    for (const key of ['plain', 'overwritten', 'expiring', 'source']) call('set', key, '1');
    bench.time.advance(5_000);
    call('set', 'overwritten', '2');
    call('expire', 'expiring', '1000');
    call('copy', 'source', 'copied');
    call('rename', 'source', 'renamed');
    const before = keys.map((key) => timesOf(call('hentry', key)));
    expect(before[2].modifiedMs).toBeGreaterThan(before[2].createdMs);

    bench.time.advance(10_000);
    restart();
    expect(keys.map((key) => timesOf(call('hentry', key)))).toEqual(before);
  });

  it.each(['lru', 'session'] as const)('does not extend MAXTTL with the policy %s', (policy) => {
    const { bench, call, restart, checkpoint } = node({ policy, maxTtlMs: MINUTE_MS });
    call('set', 'old', '1');
    if (hasCheckpoint) checkpoint();
    call('set', 'key', '1');
    call('set', 'source', '1');
    bench.time.advance(5_000);
    call('rename', 'source', 'renamed');
    bench.time.advance(5_000);
    restart();

    for (const key of ['key', 'renamed']) {
      call('set', key, '2');
      expect(call('pttl', key)).toBe(`:${MINUTE_MS - 10_000}\r\n`);
    }
  });
});

it('keeps the times on a replica that catches up and is promoted', () => {
  const cluster = new ReplicatedBench({ persistence }, { timestamps: true }, 1);
  const { bench } = cluster;
  const call = (nodeId: string, ...command: string[]) => {
    const gateway = bench.gateway(nodeId, 100, `g${++gateways}`);
    gateway.post(command);
    cluster.wait(100);
    return gateway.replies[0].text;
  };
  bench.setReachable(NODES[1], false);
  call('s1', 'set', 'plain', '1');
  call('s1', 'set', 'source', '1');
  cluster.wait(2_000);
  call('s1', 'rename', 'source', 'renamed');
  const times = (nodeId: string) => ['plain', 'renamed'].map((key) => timesOf(call(nodeId, 'hentry', key)));
  const before = times('s1');
  cluster.wait(3_000);
  bench.setReachable(NODES[1], true);
  cluster.wait(3_000);

  cluster.lead(NODES[1]);
  expect(before[0].createdMs).toBeGreaterThan(0);
  expect(times(NODES[1])).toEqual(before);
});
