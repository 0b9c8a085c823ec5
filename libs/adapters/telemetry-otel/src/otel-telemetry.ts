import { performance } from 'node:perf_hooks';
import {
  createTraceState,
  ROOT_CONTEXT,
  SpanKind as OtelKind,
  SpanStatusCode,
  trace,
  TraceFlags,
  type Context,
  type Span as OtelSpan,
  type Tracer,
} from '@opentelemetry/api';
import type { BasicTracerProvider } from '@opentelemetry/sdk-trace-node';
import { equalBytes, hexBytes, hexText, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import type { Span, SpanAttributes, SpanKind, TraceContext, Traceparent } from '#libs/foundation/ports';
import type { ManagedTelemetry, TelemetryOptions } from './managed-telemetry.js';
import { Sampler } from './sampler.js';
import { monotonicOriginMs, wholeMicroseconds } from './span-clock.js';

const KINDS: Readonly<Record<SpanKind, OtelKind>> = {
  server: OtelKind.SERVER,
  client: OtelKind.CLIENT,
  producer: OtelKind.PRODUCER,
  consumer: OtelKind.CONSUMER,
  internal: OtelKind.INTERNAL,
};

/**
 * The telemetry port over OpenTelemetry. The provider is not registered globally and samples everything, because {@link
 * shouldSample} has already decided where the operation began. A parent context exists only if that decision was to
 * trace.
 */
export class OtelTelemetry implements ManagedTelemetry {
  readonly enabled = true;
  private readonly tracer: Tracer;
  private readonly sampler: Sampler;

  constructor(
    private readonly provider: BasicTracerProvider,
    options: TelemetryOptions,
  ) {
    this.tracer = provider.getTracer('hypercache');
    this.sampler = new Sampler(options);
  }

  shouldSample(nowMs: number, parent?: Traceparent): boolean {
    return this.sampler.shouldSample(nowMs, parent);
  }

  setSamplesPerSecond(samplesPerSecond: number): void {
    this.sampler.setRate(samplesPerSecond);
  }

  startSpan(
    name: string,
    kind: SpanKind,
    parent: TraceContext | undefined,
    attributes?: SpanAttributes,
    startMs = performance.now(),
  ): Span {
    const originMs = monotonicOriginMs();
    const options = {
      kind: KINDS[kind],
      startTime: wholeMicroseconds(originMs + startMs),
      ...(attributes && { attributes }),
    };
    return new SpanOfOtel(this.tracer.startSpan(name, options, parent ? contextOf(parent) : ROOT_CONTEXT), originMs);
  }

  async flush(): Promise<void> {
    await this.provider.forceFlush().catch(() => undefined);
  }

  async shutdown(): Promise<void> {
    await this.provider.shutdown().catch(() => undefined);
  }
}

/** The last trace id that was converted to text. Consecutive spans usually have the same one. */
const lastTrace = { id: new Uint8Array(TRACE_ID_BYTES), text: hexText(new Uint8Array(TRACE_ID_BYTES)) };

function traceIdText(id: Uint8Array): string {
  if (!equalBytes(id, 0, lastTrace.id, 0, TRACE_ID_BYTES)) {
    lastTrace.id.set(id);
    lastTrace.text = hexText(id);
  }
  return lastTrace.text;
}

function contextOf(parent: TraceContext): Context {
  return trace.setSpanContext(ROOT_CONTEXT, {
    traceId: traceIdText(parent.traceId),
    spanId: hexText(parent.spanId),
    traceFlags: TraceFlags.SAMPLED,
    isRemote: true,
    ...(parent.traceState && { traceState: createTraceState(parent.traceState) }),
  });
}

class SpanOfOtel implements Span {
  private ids: TraceContext | undefined = undefined;

  constructor(
    private readonly span: OtelSpan,
    private readonly originMs: number,
  ) {}

  /** The ids are decoded on first use, because many spans have no children. */
  get context(): TraceContext {
    const { traceId, spanId, traceState } = this.span.spanContext();
    return (this.ids ??= { traceId: hexBytes(traceId), spanId: hexBytes(spanId), traceState: traceState?.serialize() });
  }

  setAttribute(name: string, value: string | number | boolean): void {
    this.span.setAttribute(name, value);
  }

  end(error?: string, endMs = performance.now()): void {
    if (error !== undefined) this.span.setStatus({ code: SpanStatusCode.ERROR, message: error });
    this.span.end(wholeMicroseconds(this.originMs + endMs));
  }
}
