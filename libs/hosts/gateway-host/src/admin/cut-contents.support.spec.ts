import { Cluster, manyKeys } from '../whole-stack.support.spec.js';
import { beginCut, connect, contentOf, heldBy } from './cuts-rig.support.spec.js';

const LATER_MS = 4_000_000_000_000;
/** Packed, large but copied, frozen, and longer than a chunk. */
const SIZES = [3, 300, 1_500, 4_000];
export const element = (i: number): string => `${i}${'e'.repeat(90)}`;

export function standalone(options = {}): Cluster {
  const cluster = new Cluster({ nodes: 1, partitionCount: 16, isStandalone: true, directPath: true, ...options });
  cluster.addGateway('g1', { mode: 'standalone' });
  cluster.advance(2_000);
  return cluster;
}

export function fill(cluster: Cluster): void {
  const { ask } = connect(cluster);
  for (const [i, size] of SIZES.entries()) {
    const elements = Array.from({ length: size }, (_, n) => element(n));
    ask(['RPUSH', `list${i}`, ...elements], ['SADD', `set${i}`, ...elements]);
    ask(['HSET', `hash${i}`, ...elements.flatMap((each, n) => [`f${n}`, each])]);
    ask(['ZADD', `zset${i}`, ...elements.flatMap((each, n) => [`${n / 3}`, each])]);
    ask(...elements.map((each, n) => `XADD stream${i} ${n + 1}-1 field ${each}`));
    ask(`XGROUP CREATE stream${i} readers 0`, `XREADGROUP GROUP readers first COUNT 2 STREAMS stream${i} >`);
    ask(['BF.INSERT', `filter${i}`, 'CAPACITY', `${size * 100}`, 'ITEMS', ...elements]);
    ask(`HPEXPIREAT hash${i} ${LATER_MS} FIELDS 1 f1`, `PEXPIREAT list${i} ${LATER_MS}`);
    ask(['SET', `string${i}`, 's'.repeat([1, 9_000, 400_000, 5_000_000][i])]);
  }
  ask(...manyKeys(200).map((key) => `SET ${key} 1`));
  ask(...[1, 2, 3].map((i) => ['SET', `{same}long${i}`, String(i).repeat(300_000)]));
  ask('SELECT 1', 'SET key:1 other', 'RPUSH list0 other', 'SET only 1');
}

export function expectCutOutlasts(cluster: Cluster, command: string): void {
  fill(cluster);
  const expected = contentOf(cluster);
  const reading = beginCut(cluster).reading();
  reading.step();
  expect(connect(cluster).ask(command)).toEqual(['OK']);
  expect(reading.finish().content).toEqual(expected);
  expect(heldBy(cluster).frozen).toBe(0);
}
