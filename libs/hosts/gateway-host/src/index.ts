export { GatewayClusterView } from './admin/gateway-cluster-view.js';
export type { ExecuteOptions } from './dispatch/nested/internal-client.js';
export { GatewayHost } from './gateway-host.js';
export type { SentinelServer } from './sentinel/sentinel-server.js';
export type { GatewaySession } from './sessions/gateway-session.js';
export { GATEWAY_DEFAULTS, type GatewayOptions, type GatewayTuning } from './context/options.js';
export { LATENCY_BUCKETS_SECONDS } from './context/statistics.js';
export {
  TRANSACTION_BUCKETS_SECONDS,
  TRANSACTION_KINDS,
  TRANSACTION_OUTCOMES,
  TRANSACTION_SCOPES,
} from './context/transaction-statistics.js';
export { type SettingsSource } from './context/settings-source.js';
