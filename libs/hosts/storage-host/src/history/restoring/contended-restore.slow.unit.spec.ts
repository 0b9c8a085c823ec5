/** A restore that competes with transactions, other restores, eviction and trimming. */
import { MIB, type TestGateway } from '../../storage-bench.support.spec.js';
import { ChangedKeys } from '../../tracking/changed-keys.js';
import { ask, item, operation, run } from '../../transactions/transaction-requests.support.spec.js';
import { HistoryRig } from '../history-rig.support.spec.js';
import { words } from '../large-values.support.spec.js';

const FIELDS = words(10_000, (i) => [`field:${i}`, `value:${i}`]);

/** Creates large hashes and flushes them. Returns a time at which they existed. */
function loseHashes(rig: HistoryRig, ...keys: string[]): number {
  for (const key of keys) rig.one('hset', key, ...FIELDS);
  rig.bench.time.advance(300);
  const atMs = rig.nowMs - 1;
  rig.clear('flushall');
  return atMs;
}

const stagingKeys = (rig: HistoryRig): number => rig.bench.hosts.get('s1')!.stores.get(0)!.count(0, 15);

/** Sends the steps of a restore without waiting for their replies. */
class Client {
  keys = 0;
  isDone = false;
  private readonly gateway: TestGateway;
  private sent = 0;

  constructor(
    rig: HistoryRig,
    name: string,
    private readonly atMs: number,
  ) {
    this.gateway = rig.bench.gateway('s1', 100, name);
  }

  step(): void {
    const { replies } = this.gateway;
    if (this.isDone || replies.length < this.sent) return;
    const lines = replies.at(-1)?.text.split('\r\n') ?? [];
    for (const line of lines) if (line.startsWith(':')) this.keys += Number(line.slice(1));
    this.isDone = lines[1] === '$-1';
    if (this.isDone) return;
    this.sent++;
    const command = ['hc.restore', '0', 'apply', `${this.atMs}`, '0', '-', lines[2] ?? '-'];
    this.gateway.post({ command, partition: 0 });
  }
}

describe('a restore', () => {
  it('gets its turn at a key that transactions lock without a pause', () => {
    const rig = new HistoryRig({}, 1);
    const client = new Client(rig, 'client', loseHashes(rig, 'h'));
    const gateway = rig.bench.gateway('s1', 100, 'transactions');
    const lock = (id: number): string => {
      const request = { ...run(`t${id}`, 0, item('hlen', 'h')), holdsNoLocks: true, startedAtMs: rig.nowMs };
      return ask(gateway, 0, request);
    };
    const store = rig.bench.hosts.get('s1')!.stores.get(0)!;
    lock(0);
    for (let id = 0; id < 100 && !client.isDone; id++) {
      const sequence = store.sequenceIn(0);
      client.step();
      rig.bench.time.advance(30);
      expect(store.sequenceIn(0)).toBe(sequence);
      expect(lock(id + 1)).toBe('waits');
      gateway.call(operation(0, { kind: 'release', id: `t${id}`, step: 1 }));
    }
    expect(client).toMatchObject({ isDone: true, keys: 1 });
  });

  it('counts every key beside an identical restore', () => {
    const rig = new HistoryRig({}, 1);
    rig.one('set', '0', 'small');
    const atMs = loseHashes(rig, 'a', 'b');
    const clients = ['first', 'second'].map((name) => new Client(rig, name, atMs));
    for (let i = 0; i < 200; i++) {
      for (const client of clients) client.step();
      rig.bench.time.advance(20);
    }
    for (const client of clients) expect([client.isDone, client.keys]).toEqual([true, 3]);
    expect(stagingKeys(rig)).toBe(0);
  });

  it('takes over the unfinished value when it is repeated at once', () => {
    const rig = new HistoryRig({}, 1);
    const atMs = loseHashes(rig, 'a', 'b');
    rig.restore(atMs, { onStep: () => stagingKeys(rig) > 0 });
    const beganAtMs = rig.nowMs;
    expect(rig.restore(atMs)).toEqual([2, 0, 0, 0]);
    expect(rig.nowMs - beganAtMs).toBeLessThan(200);
    expect(stagingKeys(rig)).toBe(0);
  });

  it('invalidates only the restored key for tracking clients', () => {
    const rig = new HistoryRig({}, 1);
    const atMs = loseHashes(rig, 'h');
    const keys: string[] = [];
    const changed = new ChangedKeys({
      beforeRecord: () => undefined,
      wants: () => true,
      onKeyChanged: (_, key) => void keys.push(key),
      onFlushed: () => undefined,
    });
    rig.bench.hosts.get('s1')!.onEvents = (events) => changed.read(events, 0);
    rig.restore(atMs);
    expect(keys).toEqual(['h']);
  });

  it.each(['sieve', 's3-fifo', 'w-tinylfu', 'lru', 'ttl-only'] as const)('succeeds in a full %s store', (policy) => {
    const rig = new HistoryRig({ policy, memoryLimitBytes: 8 * MIB }, 1);
    const atMs = loseHashes(rig, 'h');
    let keys = 0;
    const fill = (): void => {
      const names = words(100, () => [`k${keys++}`]);
      const replies = rig.run(names.map((name) => ['set', name, 'x'.repeat(4_000), 'ex', '5000']));
      expect(new Set(replies)).toEqual(new Set(['+OK\r\n']));
      rig.run(names.map((name) => ['strlen', name]));
      rig.bench.time.advance(100);
    };
    for (let i = 0; i < 25; i++) fill();
    expect(rig.restore(atMs, { pattern: 'h', onStep: fill })).toEqual([1, 0, 0, 0]);
  });

  it('does not trim the time that it restores', () => {
    const rig = new HistoryRig({ maxHistoryBytes: 1.25 * MIB }, 1);
    const atMs = loseHashes(rig, 'a', 'b', 'c', 'd');
    expect(rig.restore(atMs, { onStep: () => rig.bench.time.advance(1_000) })).toEqual([4, 0, 0, 0]);
    rig.bench.time.advance(65_000);
    expect(rig.kept.bytes).toBeLessThan(1.25 * MIB);
  });
});
