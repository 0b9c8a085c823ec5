/** A span as the request path records it. The SDK sees it only after it has ended. */
import { randomFillSync } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { TRACE_ID_BYTES } from '#libs/foundation/kernel';
import type { Span, SpanAttributes, SpanKind, TraceContext } from '#libs/foundation/ports';

export const SPAN_ID_BYTES = 8;

const randomBytes = new Uint8Array(4_096);
let usedRandomBytes = randomBytes.length;

export class RecordedSpan implements Span {
  readonly traceId: Uint8Array;
  readonly spanId = randomId(SPAN_ID_BYTES);
  readonly traceState: string | undefined;
  readonly parentId: Uint8Array | undefined;
  /** Monotonic. Undefined until the span has ended. */
  endMs: number | undefined = undefined;
  error: string | undefined = undefined;

  constructor(
    readonly name: string,
    readonly kind: SpanKind,
    parent: TraceContext | undefined,
    public attributes: SpanAttributes | undefined,
    readonly startMs: number,
    private readonly onEnd: (span: RecordedSpan) => void,
  ) {
    this.traceId = parent?.traceId ?? randomId(TRACE_ID_BYTES);
    this.traceState = parent?.traceState;
    this.parentId = parent?.spanId;
  }

  get context(): TraceContext {
    const { traceId, spanId, traceState } = this;
    return { traceId, spanId, traceState };
  }

  setAttribute(name: string, value: string | number | boolean): void {
    if (this.endMs === undefined) this.attributes = { ...this.attributes, [name]: value };
  }

  /** Only the first call has an effect. */
  end(error?: string, endMs = performance.now()): void {
    if (this.endMs !== undefined) return;
    this.endMs = endMs;
    this.error = error;
    this.onEnd(this);
  }
}

function randomId(length: number): Uint8Array {
  if (usedRandomBytes + length > randomBytes.length) {
    randomFillSync(randomBytes);
    usedRandomBytes = 0;
  }
  const id = new Uint8Array(length);
  for (let i = 0; i < length; i++) id[i] = randomBytes[usedRandomBytes++];
  return id;
}
