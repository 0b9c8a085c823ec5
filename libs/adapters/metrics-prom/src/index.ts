// The Prometheus metrics registry of a process, and the names and help texts of all metrics.

export { MetricsRegistry } from './metrics-registry.js';
export type { MetricText } from './metric-text.js';
export { METRICS } from './names.js';
export type { MetricSample } from './sampled-counter.js';
