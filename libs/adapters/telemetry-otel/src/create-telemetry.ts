import { exportTargets } from './export-targets.js';
import { ExportThread } from './export-thread.js';
import type { ManagedTelemetry, TelemetryOptions } from './managed-telemetry.js';
import { NoTelemetry } from './no-telemetry.js';
import { OtelTelemetry } from './otel-telemetry.js';

/**
 * Creates the telemetry. OpenTelemetry costs 80 ms and 17 MB, so it is loaded only if tracing is on. With `exporter`, a
 * program that calls `serveExports`, it runs on a worker thread.
 */
export async function createTelemetry(options: TelemetryOptions, exporter?: URL): Promise<ManagedTelemetry> {
  const targets = exportTargets(options);
  if (targets.length === 0) return new NoTelemetry();
  if (exporter !== undefined) return new OtelTelemetry(new ExportThread(exporter, targets, options), options);
  const { SdkSink } = await import('./sdk-sink.js');
  return new OtelTelemetry(new SdkSink(targets, options), options);
}
