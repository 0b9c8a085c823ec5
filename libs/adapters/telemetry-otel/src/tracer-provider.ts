/** Builds the OpenTelemetry SDK: the resource, and one bounded queue per collector. */
import { unescape } from 'node:querystring';
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { ZipkinExporter } from '@opentelemetry/exporter-zipkin';
import { defaultResource, resourceFromAttributes, type Resource } from '@opentelemetry/resources';
import {
  AlwaysOnSampler,
  BasicTracerProvider,
  BatchSpanProcessor,
  type IdGenerator,
  type SpanExporter,
  type SpanProcessor,
} from '@opentelemetry/sdk-trace-node';
import type { ExportTarget } from './export-targets.js';
import type { TelemetryOptions } from './managed-telemetry.js';
import { WatchedExporter } from './watched-exporter.js';

/** Spans that wait to be sent; more are dropped. */
const MAX_WAITING_SPANS = 4_096;
const MAX_BATCH_SPANS = 512;
const SEND_INTERVAL_MS = 1_000;
const SEND_TIMEOUT_MS = 5_000;

export function createProvider(
  targets: readonly ExportTarget[],
  options: TelemetryOptions,
  idGenerator: IdGenerator,
): BasicTracerProvider {
  return new BasicTracerProvider({
    resource: resourceOf(options),
    idGenerator,
    sampler: new AlwaysOnSampler(),
    spanProcessors: targets.map((target) => createProcessor(target, options)),
  });
}

function createProcessor(target: ExportTarget, options: TelemetryOptions): SpanProcessor {
  const { logger, sendTimeoutMs: timeoutMs = SEND_TIMEOUT_MS } = options;
  const exporter = new WatchedExporter(createExporter(target, timeoutMs), { url: target.url, timeoutMs, logger });
  return new BatchSpanProcessor(exporter, {
    maxQueueSize: MAX_WAITING_SPANS,
    maxExportBatchSize: MAX_BATCH_SPANS,
    scheduledDelayMillis: SEND_INTERVAL_MS,
    // The exporter's own timeout must come first, because only that one is logged.
    exportTimeoutMillis: 2 * timeoutMs,
  });
}

/**
 * The OTLP exporters read their headers, compression and certificates from the standard variables themselves. Each
 * package is imported through a module of ours, because a bundled dynamic import of CommonJS has no named exports.
 */
function createExporter({ format, url }: ExportTarget, timeoutMillis: number): SpanExporter {
  switch (format) {
    case 'http/json':
      return new JsonExporter({ url, timeoutMillis });
    case 'http/protobuf':
      return new ProtobufExporter({ url, timeoutMillis });
    case 'zipkin':
      return new ZipkinExporter({ url });
  }
}

function resourceOf(options: TelemetryOptions): Resource {
  const given = (options.resourceAttributes ?? []).map((pair) => {
    const separator = pair.indexOf('=');
    return [pair.slice(0, separator), pair.slice(separator + 1)].map((text) => unescape(text.trim()));
  });
  return defaultResource().merge(
    resourceFromAttributes({
      'service.name': options.serviceName,
      'service.instance.id': options.nodeId,
      ...(options.serviceVersion !== undefined && { 'service.version': options.serviceVersion }),
      ...Object.fromEntries(given),
      ...(options.serviceNameOverride && { 'service.name': options.serviceNameOverride }),
    }),
  );
}
