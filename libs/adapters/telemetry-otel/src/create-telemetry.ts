import { exportTargets } from './export-targets.js';
import type { ManagedTelemetry, TelemetryOptions } from './managed-telemetry.js';
import { NoTelemetry } from './no-telemetry.js';

/** Creates the telemetry. OpenTelemetry costs 80 ms and 17 MB, so it is loaded only here and only if tracing is on. */
export async function createTelemetry(options: TelemetryOptions): Promise<ManagedTelemetry> {
  const targets = exportTargets(options);
  if (targets.length === 0) return new NoTelemetry();
  const { createProvider } = await import('./tracer-provider.js');
  const { OtelTelemetry } = await import('./otel-telemetry.js');
  return new OtelTelemetry(createProvider(targets, options), options);
}
