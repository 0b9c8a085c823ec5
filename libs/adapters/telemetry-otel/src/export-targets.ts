import type { TelemetryOptions } from './managed-telemetry.js';

/** A collector and the format in which it receives spans. */
export interface ExportTarget {
  readonly format: 'http/json' | 'http/protobuf' | 'zipkin';
  readonly url: string;
}

const TRACES_PATH = '/v1/traces';
const DEFAULT_OTLP_ENDPOINT = 'http://localhost:4318';
const DEFAULT_ZIPKIN_ENDPOINT = 'http://localhost:9411/api/v2/spans';

/** Returns the collectors that receive spans. Tracing is off if there are none. */
export function exportTargets(options: TelemetryOptions): ExportTarget[] {
  if (options.disabled === true || options.sampler === 'always_off') return [];
  const environment = options.environment ?? process.env;
  const endpoint = (options.endpoint ?? environment['OTEL_EXPORTER_OTLP_ENDPOINT'] ?? '').trim();
  const exporters = (options.exporters ?? []).map((name) => name.toLowerCase());
  if (exporters.includes('none')) return [];
  const targets: ExportTarget[] = [];
  if (exporters.length === 0 ? endpoint !== '' : exporters.includes('otlp')) {
    // The specification says that the variable for traces is a complete URL, to which no path is added.
    const isComplete = endpoint !== '' && endpoint === environment['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'];
    const url = isComplete ? endpoint : tracesUrl(endpoint || DEFAULT_OTLP_ENDPOINT);
    targets.push({ format: options.protocol ?? 'http/json', url });
  }
  if (exporters.includes('zipkin')) {
    targets.push({ format: 'zipkin', url: options.zipkinEndpoint || DEFAULT_ZIPKIN_ENDPOINT });
  }
  return targets;
}

/** Appends the traces path to the base URL of a collector, unless the URL already ends with it. */
export function tracesUrl(endpoint: string): string {
  const url = new URL(endpoint);
  const base = url.pathname.replace(/\/+$/, '');
  url.pathname = base.endsWith(TRACES_PATH) ? base : base + TRACES_PATH;
  return url.href;
}
