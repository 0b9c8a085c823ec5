/** Ended spans in columns, which are cheap to keep and to pass to another thread. */
import { copyBytes, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import type { SpanAttributes, SpanKind } from '#libs/foundation/ports';
import { type RecordedSpan, SPAN_ID_BYTES } from './recorded-span.js';

export const MAX_BATCH_SPANS = 128;

const PARENT_ID_AT = TRACE_ID_BYTES + SPAN_ID_BYTES;
const IDS_BYTES = PARENT_ID_AT + SPAN_ID_BYTES;
const NO_PARENT = '00'.repeat(SPAN_ID_BYTES);

export interface SpanBatch {
  /** The Unix time at which the monotonic clock was 0. */
  readonly originMs: number;
  /** For each span: the trace id, its own id, and its parent's id or zeros. */
  readonly ids: Uint8Array;
  /** For each span: its monotonic start and end. */
  readonly timesMs: Float64Array;
  readonly names: string[];
  readonly kinds: SpanKind[];
  readonly attributes: (SpanAttributes | undefined)[];
  readonly errors: (string | undefined)[];
  readonly traceStates: (string | undefined)[];
}

/** Exports batches. No method throws or rejects, because a lost trace is not a failure. */
export interface SpanSink {
  add(batch: SpanBatch): void;
  flush(): Promise<void>;
  shutdown(): Promise<void>;
}

/** In hex. */
export interface SpanIds {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentId: string | undefined;
}

export function createBatch(originMs: number): SpanBatch {
  const ids = new Uint8Array(MAX_BATCH_SPANS * IDS_BYTES);
  const timesMs = new Float64Array(2 * MAX_BATCH_SPANS);
  return { originMs, ids, timesMs, names: [], kinds: [], attributes: [], errors: [], traceStates: [] };
}

/** Returns the number of spans in the batch. */
export function appendSpan(batch: SpanBatch, span: RecordedSpan): number {
  const index = batch.names.length;
  const at = index * IDS_BYTES;
  copyBytes(span.traceId, 0, batch.ids, at, TRACE_ID_BYTES);
  copyBytes(span.spanId, 0, batch.ids, at + TRACE_ID_BYTES, SPAN_ID_BYTES);
  if (span.parentId !== undefined) copyBytes(span.parentId, 0, batch.ids, at + PARENT_ID_AT, SPAN_ID_BYTES);
  batch.timesMs[2 * index] = span.startMs;
  batch.timesMs[2 * index + 1] = span.endMs as number;
  batch.kinds.push(span.kind);
  batch.attributes.push(span.attributes);
  batch.errors.push(span.error);
  batch.traceStates.push(span.traceState);
  return batch.names.push(span.name);
}

export function idsAt({ ids }: SpanBatch, index: number): SpanIds {
  const text = Buffer.from(ids.buffer, index * IDS_BYTES, IDS_BYTES).toString('hex');
  const parentId = text.slice(2 * PARENT_ID_AT);
  return {
    traceId: text.slice(0, 2 * TRACE_ID_BYTES),
    spanId: text.slice(2 * TRACE_ID_BYTES, 2 * PARENT_ID_AT),
    parentId: parentId === NO_PARENT ? undefined : parentId,
  };
}
