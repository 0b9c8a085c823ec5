// The telemetry port over OpenTelemetry, with rate-limited sampling and W3C trace context.

export { createTelemetry } from './create-telemetry.js';
export { type ExportThreadData, serveExports } from './export-thread.js';
export type { ManagedTelemetry, TelemetryOptions } from './managed-telemetry.js';
export { SampleLimiter } from './sample-limiter.js';
export { formatTraceparent, parseTraceparent, type Traceparent } from '#libs/foundation/ports';
