/** Runs the specs of commands again with every value compressed. */
import { forceCompression } from '../../../test/support/forced-compression.js';
import { rotated } from '../../../test/support/rotation.js';
import { StorageBench } from './testing/storage-bench.support.spec.js';

const SPECS = [
  'bitmap/bitmap-commands',
  'bloom/bloom-commands',
  'collection/collection-commands',
  'diagnostics/object-encoding',
  'dump/dump-commands',
  'generic/generic-commands',
  'hash/field-expiry',
  'hash/hash-commands',
  'hypercache/hypercache-commands',
  'hyperloglog/hyperloglog-commands',
  'json/json-commands',
  'json/json-commands.property',
  'sorted-set/sorted-set-forms',
  'stream/stream-commands',
  'string/string-commands',
];

forceCompression();
for (const name of rotated('specs of commands with every value compressed', SPECS, { turns: SPECS.length }))
  await import(`./${name}.unit.spec.js`);

it('compresses the values of these specs', () => {
  const bench = new StorageBench();
  bench.run('SET k v');
  const { host } = bench['node'];
  expect(host.stores.get(0)!.engine.stats().compressedEntries).toBe(1);
});
