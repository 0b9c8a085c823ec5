/** Checkpoints, snapshots and moves deliver a partition's entries in hash order, so all new keys meet in one index page. */
import { ByteWriter, latin1Bytes } from '#libs/foundation/kernel';
import { ABSENT } from '../records/entry-ref.js';
import { encodeEntryBody } from '../records/record.js';
import { StoreEngine } from '../store-engine.js';

const COUNT = 200_000;

it.each([undefined, 64])('finds all entries that were stored in hash order (%s pages per shard)', (shardPages) => {
  const engine = new StoreEngine({ partitionCount: 1, hashSeed: 7, limitBytes: 2 ** 26, shardPages });
  const keys = Array.from({ length: COUNT }, (_, i) => latin1Bytes(`key:${i}`))
    .map((key) => ({ key, hash: engine.hashOf(0, key, 0, key.length) >>> 0 }))
    .sort((a, b) => a.hash - b.hash)
    .map(({ key }) => key);
  const find = (key: Uint8Array): number => engine.find(0, 0, key, 0, key.length);
  const body = new ByteWriter();
  let refused = 0;
  for (const [i, key] of keys.entries()) {
    body.reset();
    encodeEntryBody(body, 0, 0, 0, key, 0, key.length, key, 0, 0);
    if (!engine.applySet(0, 0, body.buffer, 0, body.length)) refused++;
    // Removals arrive meanwhile, and merge the pages that are still empty.
    else if (i % 10 === 9) engine.applyRemove(0, find(key));
  }
  expect(refused).toBe(0);
  expect(keys.filter((key, i) => (find(key) === ABSENT) !== (i % 10 === 9))).toHaveLength(0);
  expect(engine.stats().indexBytes / COUNT).toBeLessThan(6);
});
