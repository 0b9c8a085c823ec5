/** Runs the gateway's specs again with the direct path. The specs that hold back or lose frames do not apply to it. */
import './direct-path.support.spec.js';
import '../blocking/blocking-commands.unit.spec.js';
import '../diagnostics/hot-keys.unit.spec.js';
import '../diagnostics/monitors.unit.spec.js';
import '../pubsub/keyspace-events.unit.spec.js';
import '../sessions/acl-rules.unit.spec.js';
import '../together.unit.spec.js';
import '../tracing/request-traces.unit.spec.js';
import '../tracking/tracking.unit.spec.js';
import '../transactions/cross-partition.unit.spec.js';
import { formed } from '../whole-stack.support.spec.js';

it('gives these specs the direct path', () => {
  const cluster = formed({ nodes: 1 });
  cluster.client().call('get k');
  expect(cluster.gateways.get('g1')!.statistics.directOperations).toBe(1);
});
