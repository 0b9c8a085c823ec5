/** Runs the specs of commands, types, transactions and scripts again with every value compressed. */
import { StorageBench } from '../../libs/commands/src/testing/storage-bench.support.spec.js';
import { formed } from '../../libs/hosts/gateway-host/src/whole-stack.support.spec.js';
import { oneNode } from '../../libs/hosts/storage-host/src/storage-bench.support.spec.js';
import { forceCompression } from '../support/forced-compression.js';
import { rotated } from '../support/rotation.js';

const SPECS = {
  'commands/src': [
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
  ],
  'hosts/storage-host/src': [
    'keyspace/database-swapper',
    'keyspace/range-writer',
    'transactions/drafts.property',
    'types/type-contract',
  ],
  'hosts/gateway-host/src': [
    'scripts/script-routes',
    'transactions/abort-on-error',
    'transactions/module-types',
    'transactions/multi',
    'transactions/multi-key/beside-standalone.property',
    'transactions/script-replay',
  ],
};
const PATHS = Object.entries(SPECS).flatMap(([folder, names]) => names.map((name) => `${folder}/${name}`));

forceCompression();
for (const path of rotated('specs with every value compressed', PATHS, { turns: 13 }))
  await import(`../../libs/${path}.unit.spec.js`);

it('compresses the values of these specs', () => {
  const bench = new StorageBench();
  bench.run('SET k v');
  const { host, gateway } = oneNode();
  gateway.call(['set', 'k', 'v']);
  const cluster = formed({ nodes: 1 });
  cluster.client().call('SET k v');
  const hosts = [bench['node'].host, host, cluster.storage.get('s1')!.host];
  expect(hosts.map(({ stores }) => stores.get(0)!.engine.stats().compressedEntries)).toEqual([1, 1, 1]);
});
