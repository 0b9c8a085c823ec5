/**
 * Replays ended spans through the OpenTelemetry SDK, which applies its limits and exports them. The provider is not
 * registered globally and samples everything, because only sampled operations have spans.
 */
import {
  createTraceState,
  ROOT_CONTEXT,
  SpanKind as OtelKind,
  SpanStatusCode,
  trace,
  TraceFlags,
  type Context,
  type Tracer,
} from '@opentelemetry/api';
import type { BasicTracerProvider } from '@opentelemetry/sdk-trace-node';
import type { SpanKind } from '#libs/foundation/ports';
import type { ExportTarget } from './export-targets.js';
import type { TelemetryOptions } from './managed-telemetry.js';
import { idsAt, type SpanBatch, type SpanIds, type SpanSink } from './span-batch.js';
import { wholeMicroseconds } from './span-clock.js';
import { createProvider } from './tracer-provider.js';

const KINDS: Readonly<Record<SpanKind, OtelKind>> = {
  server: OtelKind.SERVER,
  client: OtelKind.CLIENT,
  producer: OtelKind.PRODUCER,
  consumer: OtelKind.CONSUMER,
  internal: OtelKind.INTERNAL,
};

export class SdkSink implements SpanSink {
  private readonly provider: BasicTracerProvider;
  private readonly tracer: Tracer;
  /** The ids of the span that the SDK is creating. */
  private ids: SpanIds = { traceId: '', spanId: '', parentId: undefined };

  constructor(targets: readonly ExportTarget[], options: TelemetryOptions) {
    this.provider = createProvider(targets, options, {
      generateTraceId: () => this.ids.traceId,
      generateSpanId: () => this.ids.spanId,
    });
    this.tracer = this.provider.getTracer('hypercache');
  }

  add(batch: SpanBatch): void {
    const { originMs, timesMs, names, kinds, attributes, errors, traceStates } = batch;
    for (let i = 0; i < names.length; i++) {
      this.ids = idsAt(batch, i);
      const startTime = wholeMicroseconds(originMs + timesMs[2 * i]);
      const options = { kind: KINDS[kinds[i]], startTime, attributes: attributes[i] ?? {} };
      const span = this.tracer.startSpan(names[i], options, parentContextOf(this.ids, traceStates[i]));
      const message = errors[i];
      if (message !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message });
      span.end(wholeMicroseconds(originMs + timesMs[2 * i + 1]));
    }
  }

  async flush(): Promise<void> {
    await this.provider.forceFlush().catch(() => undefined);
  }

  async shutdown(): Promise<void> {
    await this.provider.shutdown().catch(() => undefined);
  }
}

function parentContextOf({ traceId, parentId }: SpanIds, traceState: string | undefined): Context {
  if (parentId === undefined) return ROOT_CONTEXT;
  return trace.setSpanContext(ROOT_CONTEXT, {
    traceId,
    spanId: parentId,
    traceFlags: TraceFlags.SAMPLED,
    isRemote: true,
    ...(traceState && { traceState: createTraceState(traceState) }),
  });
}
