import { definitionOf } from '#libs/commands';
import { storeFromPreset } from '#libs/control/cluster';
import { VALUE_TYPE } from '#libs/data/engine';
import type { NodeMemory } from '../memory/node-memory.js';
import { StoreShards } from '../stores/store-shards.js';
import { LiveIndex } from './live-index.js';

const LIMIT_BYTES = 1 << 20;

it('reserves memory for noted keys up to the limit, and leaves free what is then evicted', () => {
  const store = new StoreShards(
    { id: 1, ...storeFromPreset('general', { name: 's', memoryLimitBytes: LIMIT_BYTES }) },
    1,
    1,
    LIMIT_BYTES,
  );
  store.share.targetBytes = LIMIT_BYTES;
  const definition = definitionOf({ name: 'i', aliases: [], definition: ['SCHEMA', 't', 'TAG'] });
  const index = new LiveIndex(definition, store, { limitBytes: Infinity, usedBytes: 0 } as NodeMemory);
  const emptyBytes = store.engine.usedBytes;
  for (let i = 0; i < 20_000; i++) index.onChanged(0, `k${i}`, VALUE_TYPE.HASH);
  const fullBytes = store.engine.usedBytes;
  expect(fullBytes).toBeLessThan(LIMIT_BYTES);
  index.onChanged(0, 'k0', undefined);
  expect(store.engine.usedBytes).toBeLessThan(fullBytes);
  index.onCleared(0);
  expect(store.engine.usedBytes).toBe(emptyBytes);
});
