/** Runs the specs of types and drafts again with every value compressed. */
import { forceCompression } from '../../../../test/support/forced-compression.js';
import { rotated } from '../../../../test/support/rotation.js';
import { oneNode } from './storage-bench.support.spec.js';

const SPECS = [
  'keyspace/database-swapper',
  'keyspace/range-writer',
  'transactions/drafts.property',
  'types/type-contract',
];

forceCompression();
for (const name of rotated('specs of types and drafts with every value compressed', SPECS, { turns: SPECS.length }))
  await import(`./${name}.unit.spec.js`);

it('compresses the values of these specs', () => {
  const { host, gateway } = oneNode();
  gateway.call(['set', 'k', 'v']);
  expect(host.stores.get(0)!.engine.stats().compressedEntries).toBe(1);
});
