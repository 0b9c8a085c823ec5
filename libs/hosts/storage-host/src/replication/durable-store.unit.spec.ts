/** A durable store on a storage node: what it refuses, so that no acknowledged write is lost. */
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { MIB } from '../storage-bench.support.spec.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const DURABLE = {
  durable: true,
  policy: 'noeviction',
  consistency: 'quorum',
  failover: 'safe',
  memoryLimitBytes: 0,
} as const;
const REFUSED = expect.stringMatching(/^-NOREPLICAS A durable store/);
const KEYS = 4_000;

let gateways = 0;

function run(rig: ReplicatedBench, ...commands: string[][]): string[] {
  const gateway = rig.bench.gateway('s1', ++gateways, `g${gateways}`);
  gateway.post(...commands);
  rig.wait(1_000);
  return gateway.replies.map(({ text }) => text);
}

describe('a durable store', () => {
  it('serves reads but no writes while it has one owner', () => {
    const rig = new ReplicatedBench({}, DURABLE);
    expect(run(rig, ['set', 'k', '1'])).toEqual(['+OK\r\n']);
    rig.own(['s1']);
    expect(run(rig, ['set', 'k', '2'], ['del', 'k'], ['get', 'k'])).toEqual([REFUSED, REFUSED, '$1\r\n1\r\n']);
    rig.own(['s1', 's2']);
    expect(run(rig, ['set', 'k', '3'])).toEqual(['+OK\r\n']);
  });

  it('refuses writes while its factor is still 1', () => {
    const rig = new ReplicatedBench({}, { ...DURABLE, replicas: 1, raisingTo: 3 });
    expect(run(rig, ['set', 'k', '1'])).toEqual([REFUSED]);
  });

  it('does not acknowledge a waiting write when the other owners are forgotten', () => {
    const rig = new ReplicatedBench({}, DURABLE);
    const { bench } = rig;
    for (const node of NODES.slice(1)) bench.kill(node);
    const gateway = bench.gateway('s1', 3, 'waiting');
    expect(gateway.call(['set', 'k', '1'])).toEqual([]);
    bench.partitions.forEach((_, partition) => bench.plan(partition, { owner: 's1', owners: ['s1'], epoch: 9 }));
    bench.publishTable();
    rig.wait(5_000);
    expect(gateway.replies.map(({ text }) => text)).toEqual([expect.stringMatching(/^-NOREPLICAS/)]);
  });

  it('stops a start with too little memory, and keeps its log', () => {
    const rig = new ReplicatedBench({ persistence: PERSISTENCE }, DURABLE);
    run(rig, ...Array.from({ length: KEYS }, (_, i) => ['set', `key${i}`, 'x'.repeat(1_000)]));
    const restart = (limitBytes: number): void => {
      for (const node of NODES) rig.bench.kill(node);
      rig.bench.onProcess = (host) => host.nodeStores.memory.configure(limitBytes, PRESSURE_LEVELS);
      rig.start('s2');
      rig.wait(1_000);
    };
    restart(2 * MIB);
    restart(64 * MIB);
    expect(rig.bench.startErrors.map(({ message }) => message)).toEqual([
      expect.stringMatching(/"default" does not fit/),
    ]);
    expect(rig.entries('s2')).toBe(KEYS);
  });
});
