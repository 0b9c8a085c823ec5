/** Runs the gateway's specs again with a storage node in its process, which takes runs of commands. */
import { rotated } from '../../../../test/support/rotation.js';
import { formed, useSharedCalls } from './whole-stack.support.spec.js';

const SPECS = [
  'blocking/blocking-commands',
  'change-feed/change-feeds',
  'diagnostics/hot-keys',
  'diagnostics/monitors',
  'dispatch/large-commands',
  'flow-control',
  'full-disk',
  'pubsub/keyspace-events',
  'scripts/running-scripts',
  'sessions/acl-rules',
  'together',
  'tracing/request-traces',
  'tracking/tracking',
  'transactions/commit-faults',
  'transactions/cross-partition',
  'whole-stack',
];

useSharedCalls();
for (const name of rotated('gateway specs with shared calls', SPECS, { turns: 8 }))
  await import(`./${name}.unit.spec.js`);

it('passes the commands of these specs by reference', () => {
  const cluster = formed({ nodes: 1 });
  cluster.client().call('get k');
  expect(cluster.gateways.get('g1')!.statistics.localCalls).toBe(1);
});
