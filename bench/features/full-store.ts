/** A program that measures full stores with short entries, which are the worst case for cleaning. */
import { percentile } from '../lib/statistics.js';
import { FullNode } from '../memory-pauses/full-node.js';
import { KEY_BYTES, VALUE_BYTES } from '../memory/load-template.js';
import { MixedStore } from '../memory/mixed-store.js';
import type { Figures } from './round.js';

const LIMIT_BYTES = 64 * 2 ** 20;
const NOW_MS = 1_800_000_000_000;
const SETS = 200_000;
const MAX_KEYS = 1_000_000;
const [SHORTEST_VALUE_BYTES, LONGEST_VALUE_BYTES] = [16, 400];

function measureEvictingSets(name: string, node: FullNode): Figures {
  node.fill();
  const timesUs = Array.from({ length: SETS }, () => {
    node.draw();
    const startMs = performance.now();
    node.set();
    return 1_000 * (performance.now() - startMs);
  });
  return { [`${name}: p99 of a set, µs`]: percentile(timesUs, 99), [`${name}: live share`]: node.liveShare };
}

function measureOverwrites(fill: number): Figures {
  const store = new MixedStore(MAX_KEYS, { limitBytes: LIMIT_BYTES });
  const { engine, rng } = store;
  const set = (number: number): number => {
    const valueBytes = SHORTEST_VALUE_BYTES + rng.below(LONGEST_VALUE_BYTES - SHORTEST_VALUE_BYTES + 1);
    if (!store.set(number, valueBytes)) throw new Error('the engine is out of memory');
    return KEY_BYTES + valueBytes;
  };
  const movedPerWritten = (): number => {
    const before = engine.stats().movedBytes;
    for (let written = 0; written < LIMIT_BYTES;) written += set(store.randomStored());
    return (engine.stats().movedBytes - before) / LIMIT_BYTES;
  };
  while (engine.usedBytes < fill * LIMIT_BYTES) set(store.count);
  // The first run uses up the free memory.
  movedPerWritten();
  return {
    [`overwrites at a fill of ${fill}: bytes moved per byte`]: movedPerWritten(),
    [`overwrites at a fill of ${fill}: segments per limit`]: engine.stats().segmentBytes / LIMIT_BYTES,
  };
}

process.send?.({
  ...measureEvictingSets('short entries', new FullNode(LIMIT_BYTES, NOW_MS, () => VALUE_BYTES, VALUE_BYTES)),
  ...measureEvictingSets('mixed entries', new FullNode(LIMIT_BYTES, NOW_MS)),
  ...measureOverwrites(0.7),
  ...measureOverwrites(0.9),
  ...measureOverwrites(0.95),
});
process.disconnect();
