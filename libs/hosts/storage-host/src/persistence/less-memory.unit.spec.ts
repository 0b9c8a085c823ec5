/** A node that starts with less memory than what its log holds needs. */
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

/** Of three owners, the second one comes back with half the memory. */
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

describe('a node that starts with too little memory for what its log holds', () => {
  it('gets the partitions anew that it could not read whole, once there is room', () => {
    const rig = restarted('noeviction');
    expect(errors(rig.bench)).toEqual([expect.stringMatching(/found no room.*memory\.node_limit.*copied anew/)]);
    rig.wait(3_000);
    expect(rig.entries('s2')).toBeLessThan(KEYS.length);
    rig.bench.hosts.get('s2')?.nodeStores.memory.configure(64 * MIB, PRESSURE_LEVELS);
    rig.wait(20_000);
    expect(rig.entries('s2')).toBe(KEYS.length);
  });

  it('takes what its primary writes next, whatever had to make way as the log was read', () => {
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

  it('leaves the lead to the other one of two owners, which goes on alone', () => {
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

  it('leads nothing where no owner has room, and everything is there again once they have', () => {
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

  describe('and is the only one', () => {
    interface Alone {
      readonly bench: StorageBench;
      /** Another process, with so much memory. */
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

    it('names the setting where something found no room, and has it once there is', () => {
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

    it('goes on with what found room where a loss is accepted', () => {
      const { bench, restart } = alone('noeviction');
      restart(2 * MIB, { ...EAGER, acceptsLoss: true });
      const left = entries(bench);
      expect(bench.gateway('s1', 2, 'g2').call(['hc.checkpoint'])).toEqual([expect.stringMatching(/^:[01]/)]);
      for (let passed = 0; passed < 5_000; passed += 50) bench.time.advance(50);
      restart(64 * MIB);
      expect(entries(bench)).toBe(left);
    });

    it('serves what found room of a store that would have copies, and has the rest again once there is room', () => {
      const { bench, restart } = alone('noeviction', 2);
      const replies = bench.gateway('s1', 2, 'g2').call(['del', ...KEYS.slice(0, 100)], ['set', 'new', '1']);
      expect(replies).toEqual([expect.stringMatching(/^:[1-9]/), '+OK\r\n']);
      for (let passed = 0; passed < 5_000; passed += 50) bench.time.advance(50);
      restart(64 * MIB);
      expect(entries(bench)).toBe(KEYS.length - Number(replies[0].slice(1)) + 1);
    });

    it('serves what is left where the rest could make way, which does not come back', () => {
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
