import type { Span, SpanKind, TraceContext } from '#libs/foundation/ports';
import type { ManagedTelemetry } from './managed-telemetry.js';

/** Disabled tracing: samples, loads and sends nothing. */
export class NoTelemetry implements ManagedTelemetry {
  readonly enabled = false;

  shouldSample(): boolean {
    return false;
  }

  /** Returns a no-op span with the parent's context. Hosts do not call this while `enabled` is false. */
  startSpan(_name: string, _kind: SpanKind, parent: TraceContext | undefined): Span {
    return { ...NO_SPAN, context: parent ?? NO_SPAN.context };
  }

  setSamplesPerSecond(): void {}

  async flush(): Promise<void> {}

  async shutdown(): Promise<void> {}
}

const NO_SPAN: Span = {
  context: { traceId: new Uint8Array(16), spanId: new Uint8Array(8) },
  setAttribute: () => undefined,
  end: () => undefined,
};
