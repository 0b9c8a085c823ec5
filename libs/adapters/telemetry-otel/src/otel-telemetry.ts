import { performance } from 'node:perf_hooks';
import type { Span, SpanAttributes, SpanKind, TraceContext, Traceparent } from '#libs/foundation/ports';
import type { ManagedTelemetry, TelemetryOptions } from './managed-telemetry.js';
import { RecordedSpan } from './recorded-span.js';
import { Sampler } from './sampler.js';
import { appendSpan, createBatch, MAX_BATCH_SPANS, type SpanBatch, type SpanSink } from './span-batch.js';
import { monotonicOriginMs } from './span-clock.js';

/** A batch that is not full is passed on after this time. */
const MAX_BATCH_MS = 100;

/** The telemetry port. It samples operations and records their spans, and leaves all other work to the sink. */
export class OtelTelemetry implements ManagedTelemetry {
  readonly enabled = true;
  private readonly sampler: Sampler;
  private batch: SpanBatch | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly sink: SpanSink,
    options: TelemetryOptions,
  ) {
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
    return new RecordedSpan(name, kind, parent, attributes, startMs, this.onEnd);
  }

  flush(): Promise<void> {
    this.passBatch();
    return this.sink.flush();
  }

  shutdown(): Promise<void> {
    this.passBatch();
    return this.sink.shutdown();
  }

  private readonly onEnd = (span: RecordedSpan): void => {
    if (this.batch === undefined) {
      this.batch = createBatch(monotonicOriginMs());
      this.timer = setTimeout(this.passBatch, MAX_BATCH_MS).unref();
    }
    if (appendSpan(this.batch, span) === MAX_BATCH_SPANS) this.passBatch();
  };

  private readonly passBatch = (): void => {
    const { batch } = this;
    clearTimeout(this.timer);
    this.batch = undefined;
    if (batch !== undefined) this.sink.add(batch);
  };
}
