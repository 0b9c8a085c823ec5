/** A node that starts with less memory than the data in its log needs. */
import type { TableStore } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import type { PersistenceOptions } from '../context/options.js';
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const VALUE = 'x'.repeat(10_000);
const KEYS = Array.from({ length: 400 }, (_, i) => `key${i}`);

/** A checkpoint is due with the first record. */
const EAGER = { ...PERSISTENCE, checkpointBytes: 1 };

/** Restarts the second of three owners with half the memory. */
function restarted(policy: 'noeviction' | 'sieve', acceptsLoss = false): ReplicatedBench {
  const rig = new ReplicatedBench({ persistence: { ...PERSISTENCE, acceptsLoss } }, { memoryLimitBytes: 0, policy });
  rig.bench.gateway('s1', 3, 'first').post(...KEYS.map((key) => ['set', key, VALUE]));
  rig.wait(1_000);
  expect(NODES.map((node) => rig.entries(node))).toEqual([KEYS.length, KEYS.length, KEYS.length]);
  rig.bench.kill('s2');
  rig.bench.down.add('s2');
  rig.bench.publishTable();
  rig.bench.down.clear();
  rig.bench.onProcess = (host) => host.nodeStores.memory.configure(2 * MIB, PRESSURE_LEVELS);
  rig.start('s2');
  return rig;
}

const errors = (bench: StorageBench): string[] =>
  bench.logger.lines.filter(({ level }) => level === 'ERROR').map(({ message }) => message);

const sequences = (rig: ReplicatedBench, node: string): readonly number[] => [
  ...(rig.bench.hosts.get(node)?.nodeStores.positions.sequences ?? []),
];

/** Takes the error of the last start, and returns the limit that it names. */
function neededBytes(bench: StorageBench): number {
  const message = bench.startErrors.pop()?.message ?? '';
  expect(message).toMatch(/"default" does not fit.*memory\.node_limit to at least \d+mb/);
  return Number(/(\d+)mb/.exec(message)?.[1]) * MIB;
}

describe('a node that starts with too little memory for the data in its log', () => {
  it('exits although other owners have the data, and starts with the limit that it names', () => {
    const rig = restarted('noeviction');
    const limitBytes = neededBytes(rig.bench);
    for (const node of NODES) rig.bench.kill(node);
    rig.bench.onProcess = (host) => host.nodeStores.memory.configure(limitBytes, PRESSURE_LEVELS);
    rig.start('s2');
    expect([rig.bench.startErrors, rig.entries('s2')]).toEqual([[], KEYS.length]);
  });

  it('resyncs the partitions that it could not load if the loss is accepted, once it has memory', () => {
    const rig = restarted('noeviction', true);
    expect(errors(rig.bench)).toEqual([expect.stringMatching(/did not fit.*accept_loss/)]);
    rig.wait(3_000);
    expect(rig.entries('s2')).toBeLessThan(KEYS.length);
    rig.bench.hosts.get('s2')?.nodeStores.memory.configure(64 * MIB, PRESSURE_LEVELS);
    rig.wait(20_000);
    expect(rig.entries('s2')).toBe(KEYS.length);
  });

  it('accepts further records from its primary, even if replay evicted entries', () => {
    const rig = restarted('sieve');
    expect(errors(rig.bench)).toEqual([]);
    expect(rig.entries('s2')).toBeLessThan(KEYS.length);
    expect(sequences(rig, 's2')).toEqual(sequences(rig, 's1'));
    rig.bench.hosts.get('s2')?.nodeStores.memory.configure(64 * MIB, PRESSURE_LEVELS);
    const before = rig.entries('s2');
    rig.bench.gateway('s1', 4, 'then').post(...KEYS.slice(0, 100).map((key) => ['set', `new${key}`, VALUE]));
    rig.wait(1_000);
    expect(rig.entries('s2')).toBe(before + 100);
  });

  describe('and is the only node', () => {
    const SETS = KEYS.map((key) => ['set', key, VALUE]);
    const EXPIRING = SETS.map((set) => [...set, 'ex', '9000']);
    const VOLATILE = { policy: 'lru', evictionScope: 'volatile' } as const;

    class Alone {
      readonly bench = new StorageBench();
      private readonly disk = new MemoryDisk({ runLater: (turn) => this.bench.time.endOfTurn(turn) });
      private gateways = 0;

      constructor(store: Partial<TableStore>, commands: readonly string[][], nodeMemoryBytes = 64 * MIB) {
        const first = { ...DEFAULT_STORE, memoryLimitBytes: 0, policy: 'noeviction', ...store } as const;
        this.bench.stores = [first, { ...first, id: 1, name: 'cache', policy: 'sieve', evictionScope: 'all' }];
        this.restart(nodeMemoryBytes, PERSISTENCE);
        this.call(...commands);
      }

      get entries(): number {
        return this.bench.hosts.get('s1')?.stores.get(0)?.engine.stats().entries ?? -1;
      }

      call(...commands: Parameters<ReturnType<StorageBench['gateway']>['call']>): string[] {
        return this.bench.gateway('s1', ++this.gateways, `g${this.gateways}`).call(...commands);
      }

      restart(nodeMemoryBytes: number, persistence: PersistenceOptions = EAGER): void {
        const { bench } = this;
        bench.kill('s1');
        bench.node('s1', { persistence, nodeMemoryBytes }, this.disk);
        bench.partitions.forEach((each) => each.epoch++);
        bench.publishTable();
      }

      expectStart(nodeMemoryBytes: number, persistence?: PersistenceOptions): void {
        this.restart(nodeMemoryBytes, persistence);
        expect([this.bench.startErrors, errors(this.bench)]).toEqual([[], []]);
      }
    }

    describe.each([
      ['can hold all data', { ...EAGER, replayBytes: 64 * MIB }, 6],
      ['cannot hold all data', EAGER, 12],
    ])('on a machine that %s', (_, persistence, mostMib) => {
      it.each([
        ['strings', {}, SETS, KEYS.length],
        ['keys without a lifetime under a volatile policy', VOLATILE, SETS, KEYS.length],
        ['a single list', {}, KEYS.map(() => ['rpush', 'list', VALUE]), 1],
        ['overwritten keys', {}, [...SETS, ...SETS, ...SETS], KEYS.length],
      ])('exits, and names a limit that is enough for %s', (_name, store, commands, entries) => {
        const node = new Alone(store, commands);
        node.call(...SETS.map((command) => ({ command, store: 1 })));
        node.restart(MIB, persistence);
        const limitBytes = neededBytes(node.bench);
        expect(limitBytes).toBeLessThanOrEqual(mostMib * MIB);
        node.expectStart(limitBytes, persistence);
        expect(node.entries).toBe(entries);
        expect(node.call(['llen', 'list'])).toEqual([`:${entries === 1 ? KEYS.length : 0}\r\n`]);
      });
    });

    it.each([{}, VOLATILE])('keeps all entries if only the limit of the store was lowered: %j', (store) => {
      const node = new Alone(store, [...EXPIRING, ...KEYS.map((key) => ['persist', key])]);
      node.bench.stores = node.bench.stores.map((each) => ({ ...each, memoryLimitBytes: MIB }));
      node.bench.publishTable();
      node.expectStart(64 * MIB);
      expect(node.entries).toBe(KEYS.length);
    });

    it('evicts keys with a lifetime, but none that lost it later', () => {
      const kept = KEYS.slice(0, 50);
      const node = new Alone(VOLATILE, [...EXPIRING, ...kept.map((key) => ['persist', key])]);
      node.expectStart(2 * MIB, { ...EAGER, replayBytes: 64 * MIB });
      expect(node.entries * VALUE.length).toBeLessThan(2 * MIB);
      expect(node.call(...kept.map((key) => ['exists', key]))).toEqual(kept.map(() => ':1\r\n'));
    });

    it('starts if the data fits at the end of the log', () => {
      const node = new Alone({}, [...SETS, ...KEYS.slice(10).map((key) => ['del', key])]);
      node.expectStart(MIB, { ...EAGER, replayBytes: 64 * MIB });
      expect([node.entries, node.bench.hosts.get('s1')?.notices()]).toEqual([10, []]);
    });

    it('starts again with the limit at which it was full', () => {
      const small = Array.from({ length: 5_000 }, (_, i) => `k${i}`);
      const commands = [...small.map((key) => ['set', key, 'v']), ...small.map((key) => ['expire', key, '9000'])];
      const node = new Alone({}, commands, MIB / 16);
      const { entries } = node;
      expect(entries).toBeLessThan(small.length);
      node.expectStart(MIB / 16);
      expect(node.entries).toBe(entries);
    });

    it('continues with the data that fit if the loss is accepted', () => {
      const node = new Alone({}, SETS);
      node.restart(2 * MIB, { ...EAGER, acceptsLoss: true });
      const left = node.entries;
      expect(left).toBeLessThan(KEYS.length);
      node.bench.time.advance(5_000);
      node.restart(2 * MIB);
      expect([node.bench.startErrors, node.entries]).toEqual([[], left]);
    });

    it('serves the remaining data if the rest could be evicted, and evicted entries do not return', () => {
      const node = new Alone({ policy: 'sieve' }, SETS);
      node.expectStart(2 * MIB);
      const left = node.entries;
      expect(node.call(['set', 'a', '1'], ['get', 'a'])).toEqual(['+OK\r\n', '$1\r\n1\r\n']);
      node.bench.time.advance(1_000);
      node.restart(64 * MIB);
      expect(node.entries).toBeLessThanOrEqual(left + 1);
    });

    it('does not bring back the old value of a cached key whose new value does not fit', () => {
      const node = new Alone({ policy: 'sieve' }, [['set', 'a', 'old']]);
      node.call(['set', 'a', 'x'.repeat(900_000)]);
      node.expectStart(MIB / 2);
      expect(node.call(['get', 'a'])).toEqual(['$-1\r\n']);
    });
  });
});
