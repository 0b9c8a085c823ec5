// The Prometheus metrics registry of a process, and the names and help texts of all metrics.

export type { ArrayHistogramOptions } from './array-histogram.js';
export { MetricsRegistry, type ArrayCounterOptions, type MetricsRegistryOptions } from './metrics-registry.js';
export type { MetricText } from './metric-text.js';
export { METRICS } from './names.js';
export type { MetricSample, SampledOptions } from './sampled-counter.js';
