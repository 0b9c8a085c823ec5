/** A program that measures the memory and speed of the engine with the eviction policy that its argument names. */
import { ABSENT, type PolicyName } from '#libs/data/engine';
import { KEY_BYTES, makeStream, shuffled, VALUE_BYTES } from '../engine/workload.js';
import { MixedStore } from '../memory/mixed-store.js';
import type { Figures } from './round.js';

const KEYS = 1_000_000;
const NOW_MS = 1_800_000_000_000;
const TTL_MS = 3_600_000;
/** The share of the limit that the entries and their index use. */
const FILL = 0.85;
/** More than one per set, because a policy's own memory can grow while it evicts. */
const VICTIMS = 4;

const policy = process.argv[2] as PolicyName;

function insert(store: MixedStore, number: number): void {
  const expiresAtMs = policy === 'ttl-only' ? NOW_MS + TTL_MS + number : 0;
  if (!store.set(number, VALUE_BYTES, expiresAtMs)) throw new Error('the engine is out of memory');
}

function filledStore(limitBytes: number): MixedStore {
  const store = new MixedStore(2 * KEYS, { limitBytes, policy: { name: policy } });
  for (let number = 0; number < KEYS; number++) insert(store, number);
  return store;
}

function millionsPerSecond(operation: (i: number) => void): number {
  const startMs = performance.now();
  for (let i = 0; i < KEYS; i++) operation(i);
  return KEYS / (1_000 * (performance.now() - startMs));
}

const store = filledStore(Math.ceil(filledStore(2 ** 28).engine.usedBytes / FILL));
const { engine } = store;
const { keys, partitions } = makeStream('key:', shuffled(KEYS));
const figures: Figures = {
  [`${policy}: bytes per key`]: (engine.usedBytes - store.payloadBytes) / KEYS,
  [`${policy}: hits, M/s`]: millionsPerSecond((i) => {
    const ref = engine.find(partitions[i], 0, keys, i * KEY_BYTES, KEY_BYTES);
    if (ref === ABSENT) throw new Error('the engine has lost a key');
    engine.touch(partitions[i], ref, NOW_MS);
  }),
};
if (policy !== 'noeviction') {
  const remove = (partition: number, ref: number): void => store.removeAt(partition, ref);
  figures[`${policy}: sets with eviction, M/s`] = millionsPerSecond((i) => {
    if (engine.usedBytes - engine.reclaimableBytes > FILL * engine.limitBytes) engine.evict(VICTIMS, NOW_MS, remove);
    insert(store, KEYS + i);
  });
}
process.send?.(figures);
process.disconnect();
