import type {
  Clock,
  Span,
  SpanAttributes,
  SpanKind,
  Telemetry,
  TraceContext,
  Traceparent,
} from '#libs/foundation/ports';

export interface CollectedSpan extends Span {
  readonly name: string;
  readonly kind: SpanKind;
  readonly parent: TraceContext | undefined;
  readonly attributes: Record<string, string | number | boolean>;
  readonly startMs: number;
  endMs: number | undefined;
  isEnded: boolean;
  error: string | undefined;
}

/** Telemetry that records every span. It is disabled and samples nothing until a test enables it. */
export class CollectingTelemetry implements Telemetry {
  enabled = false;
  isSampling = false;
  readonly spans: CollectedSpan[] = [];
  private started = 0;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'> = { monotonicMs: () => 0 }) {}

  shouldSample(_nowMs?: number, parent?: Traceparent): boolean {
    return parent?.sampled ?? this.isSampling;
  }

  startSpan(
    name: string,
    kind: SpanKind,
    parent: TraceContext | undefined,
    attributes?: SpanAttributes,
    startMs = this.clock.monotonicMs(),
  ): Span {
    const number = ++this.started;
    const context: TraceContext = {
      traceId: parent?.traceId ?? idOf(number, 16),
      spanId: idOf(number, 8),
    };
    const span: CollectedSpan = {
      name,
      kind,
      parent,
      context,
      attributes: { ...attributes },
      startMs,
      endMs: undefined,
      isEnded: false,
      error: undefined,
      setAttribute: (key, value) => void (span.attributes[key] = value),
      end: (error, endMs = this.clock.monotonicMs()) => {
        span.endMs = endMs;
        span.isEnded = true;
        span.error = error;
      },
    };
    this.spans.push(span);
    return span;
  }
}

/** Every byte holds the low byte of the span's number. The first also counts its multiples of 256. */
function idOf(number: number, bytes: number): Uint8Array {
  const id = new Uint8Array(bytes).fill(number);
  id[0] += number >>> 8;
  return id;
}
