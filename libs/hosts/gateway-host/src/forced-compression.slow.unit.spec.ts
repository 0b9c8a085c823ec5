/** Runs the specs of transactions and scripts again with every value compressed. */
import { forceCompression } from '../../../../test/support/forced-compression.js';
import { rotated } from '../../../../test/support/rotation.js';
import { formed } from './whole-stack.support.spec.js';

const SPECS = [
  'scripts/script-routes',
  'transactions/abort-on-error',
  'transactions/module-types',
  'transactions/multi',
  'transactions/multi-key/beside-standalone.property',
  'transactions/script-replay',
];

forceCompression();
for (const name of rotated('specs of transactions and scripts with every value compressed', SPECS, {
  turns: SPECS.length,
}))
  await import(`./${name}.unit.spec.js`);

it('compresses the values of these specs', () => {
  const cluster = formed({ nodes: 1 });
  cluster.client().call('SET k v');
  const { host } = cluster.storage.get('s1')!;
  expect(host.stores.get(0)!.engine.stats().compressedEntries).toBe(1);
});
