/** A node that starts with less memory than the data in its log needs. */
import { MemoryDisk } from '#libs/testing/disk-memory';
import type { StorageOptions } from '../context/options.js';
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const VALUE = 'x'.repeat(1_000);
const KEYS = Array.from({ length: 4_000 }, (_, i) => `key${i}`);

/** A checkpoint is due with the first record. */
const EAGER = { ...PERSISTENCE, checkpointBytes: 1 };

/** Restarts the second of three owners with half the memory. */
function restarted(policy: 'noeviction' | 'sieve'): ReplicatedBench {
  const rig = new ReplicatedBench({ persistence: PERSISTENCE }, { memoryLimitBytes: 0, policy });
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

describe('a node that starts with too little memory for the data in its log', () => {
  it('resyncs the partitions that it could not load completely, once it has memory', () => {
    const rig = restarted('noeviction');
    expect(errors(rig.bench)).toEqual([expect.stringMatching(/found no room.*memory\.node_limit.*copied anew/)]);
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

  it('leaves leadership to the other of two owners, which continues alone', () => {
    const rig = new ReplicatedBench({ persistence: PERSISTENCE }, { memoryLimitBytes: 0, policy: 'noeviction' });
    rig.own(['s1', 's2']);
    rig.bench.gateway('s1', 3, 'first').post(...KEYS.map((key) => ['set', key, VALUE]));
    rig.wait(1_000);
    rig.bench.kill('s2');
    rig.bench.onProcess = (host) => host.nodeStores.memory.configure(2 * MIB, PRESSURE_LEVELS);
    rig.start('s2');
    rig.own(['s1', 's2']);
    rig.wait(5_000);
    expect(rig.bench.gateway('s1', 4, 'then').call(['get', KEYS[0]])).toEqual([`$1000\r\n${VALUE}\r\n`]);
  });

  it('leads nothing if no owner has enough memory, and all data returns once they do', () => {
    const options: { persistence: typeof PERSISTENCE | typeof EAGER } = { persistence: PERSISTENCE };
    const rig = new ReplicatedBench(options, { memoryLimitBytes: 0, policy: 'noeviction' });
    rig.bench.gateway('s1', 3, 'first').post(...KEYS.map((key) => ['set', key, VALUE]));
    rig.wait(1_000);
    options.persistence = EAGER;
    const restartAll = (limitBytes: number): void => {
      for (const node of NODES) rig.bench.kill(node);
      rig.bench.onProcess = (host) => host.nodeStores.memory.configure(limitBytes, PRESSURE_LEVELS);
      for (const node of NODES) rig.start(node);
      rig.lead('s1');
      rig.wait(5_000);
    };
    restartAll(2 * MIB);
    expect(rig.bench.gateway('s1', 4, 'short').call(['get', KEYS[0]])).not.toEqual([`$1000\r\n${VALUE}\r\n`]);
    restartAll(64 * MIB);
    expect(NODES.map((node) => rig.entries(node))).toEqual([KEYS.length, KEYS.length, KEYS.length]);
    expect(rig.bench.gateway('s1', 5, 'then').call(['get', KEYS[0]])).toEqual([`$1000\r\n${VALUE}\r\n`]);
  });

  describe('and is the only node', () => {
    interface Alone {
      readonly bench: StorageBench;
      /** Starts another process with this much memory. */
      restart(nodeMemoryBytes: number, persistence?: StorageOptions['persistence']): void;
    }

    function alone(policy: 'noeviction' | 'sieve', replicas = 1): Alone {
      const bench = new StorageBench();
      const disk = new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
      const restart = (nodeMemoryBytes: number, persistence: StorageOptions['persistence'] = PERSISTENCE): void => {
        bench.kill('s1');
        bench.node('s1', { persistence, nodeMemoryBytes }, disk);
        bench.partitions.forEach((each) => each.epoch++);
        bench.publishTable();
      };
      bench.stores = [{ ...DEFAULT_STORE, memoryLimitBytes: 0, policy, replicas }];
      restart(64 * MIB);
      bench.gateway().call(...KEYS.map((key) => ['set', key, VALUE]));
      restart(2 * MIB, EAGER);
      return { bench, restart };
    }

    const entries = (bench: StorageBench): number | undefined =>
      bench.hosts.get('s1')?.stores.get(0)?.engine.stats().entries;

    it('names the setting if data did not fit, and has the data again with enough memory', () => {
      const { bench, restart } = alone('noeviction');
      expect(errors(bench)).toEqual([expect.stringMatching(/found no room.*memory\.node_limit/)]);
      expect(entries(bench)).toBeLessThan(KEYS.length);
      expect(bench.hosts.get('s1')?.notices()).toContainEqual(
        expect.stringMatching(/only in the log.*memory\.node_limit/),
      );
      expect(bench.gateway('s1', 2, 'g2').call(['hc.checkpoint'])).toEqual([
        expect.stringMatching(/^-ERR .*would lose/),
      ]);
      for (let passed = 0; passed < 5_000; passed += 50) bench.time.advance(50);
      restart(64 * MIB);
      expect(entries(bench)).toBe(KEYS.length);
    });

    it('continues with the data that fit if the loss is accepted', () => {
      const { bench, restart } = alone('noeviction');
      restart(2 * MIB, { ...EAGER, acceptsLoss: true });
      const left = entries(bench);
      expect(bench.gateway('s1', 2, 'g2').call(['hc.checkpoint'])).toEqual([expect.stringMatching(/^:[01]/)]);
      for (let passed = 0; passed < 5_000; passed += 50) bench.time.advance(50);
      restart(64 * MIB);
      expect(entries(bench)).toBe(left);
    });

    it('serves the data that fit of a store configured with replicas, and has the rest again with enough memory', () => {
      const { bench, restart } = alone('noeviction', 2);
      const replies = bench.gateway('s1', 2, 'g2').call(['del', ...KEYS.slice(0, 2_000)], ['set', 'new', '1']);
      expect(replies).toEqual([expect.stringMatching(/^:[1-9]/), '+OK\r\n']);
      for (let passed = 0; passed < 5_000; passed += 50) bench.time.advance(50);
      restart(64 * MIB);
      expect(entries(bench)).toBe(KEYS.length - Number(replies[0].slice(1)) + 1);
    });

    it('serves the remaining data if the rest could be evicted, and evicted entries do not return', () => {
      const { bench, restart } = alone('sieve');
      expect(errors(bench)).toEqual([]);
      const left = entries(bench);
      expect(bench.gateway('s1', 2, 'g2').call(['set', 'a', '1'], ['get', 'a'])).toEqual(['+OK\r\n', '$1\r\n1\r\n']);
      bench.time.advance(1_000);
      restart(64 * MIB);
      expect(entries(bench)).toBeLessThanOrEqual((left ?? 0) + 1);
    });
  });
});
