/** The OpenAPI description of the slow log, latency and statistics routes. */
import { StoreSummary } from '#libs/commands';
import { storeFromPreset } from '#libs/control/cluster';
import { DEFAULT_SLOW_LOG_ENTRIES, DiagnosticsController } from '../diagnostics/diagnostics-controller.js';
import { statisticsReply } from '../stores/store-replies.js';
import { countQuery, describe, jsonResponse, operation, problemResponses } from './describe.js';

const SLOW_REQUEST = {
  id: 7,
  time: '2026-01-05T10:00:00.000Z',
  duration_us: 468_437,
  arguments: ['set', 'user:7', 'ada'],
  encoding: 'utf8',
  client_address: '10.0.0.9:51234',
  client_name: 'checkout',
  gateway: 'gateway-1',
  node: 'storage-3',
  store: 'default',
  trace_id: '2018962c31dd54599bdbd51490835075',
  error: null,
};
const LATENCY = { command: 'get', calls: 12, buckets: [{ le_us: 256, count: 12 }] };
const STORE = storeFromPreset('general', { name: 'default', memoryLimitBytes: 268_435_456 });

export function describeDiagnostics(): void {
  describe(
    DiagnosticsController,
    'slowLog',
    ...operation('cluster', 'listSlowRequests', 'List the latest slow requests'),
    countQuery('count', 'The maximum number of entries.', 1000, DEFAULT_SLOW_LOG_ENTRIES),
    jsonResponse(200, 'The entries', 'SlowLog', { entries: [SLOW_REQUEST], trace_url: null }),
    ...problemResponses(['INVALID_REQUEST', 'count is "0"; allowed: an integer from 1 to 1000']),
  );
  describe(
    DiagnosticsController,
    'latency',
    ...operation('cluster', 'listLatencies', 'Show the calls and the latency histogram of each command'),
    jsonResponse(200, 'The histograms', 'Latencies', { commands: [LATENCY] }),
    ...problemResponses(),
  );
  describe(
    DiagnosticsController,
    'stats',
    ...operation('cluster', 'listStatistics', 'Show the statistics of all stores'),
    jsonResponse(200, 'The statistics', 'AllStatistics', { stores: [statisticsReply(STORE, new StoreSummary())] }),
    ...problemResponses(['CLUSTER_DOWN', 'The cluster is down']),
  );
}
