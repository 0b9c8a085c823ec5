import { repeatWithSharedCalls } from './shared-calls.support.spec.js';

await repeatWithSharedCalls([
  'blocking/blocking-commands',
  'change-feed/change-feeds.slow',
  'diagnostics/hot-keys',
  'diagnostics/monitors',
  'dispatch/large-commands',
  'flow-control.slow',
  'full-disk.slow',
  'pubsub/keyspace-events',
  'scripts/running-scripts.slow',
  'sessions/acl-rules.slow',
  'together',
  'tracing/request-traces.slow',
  'tracking/tracking.slow',
  'transactions/commit-faults.slow',
  'transactions/cross-partition.slow',
]);
