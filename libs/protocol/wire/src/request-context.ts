/**
 * The context of a request that is traced, explained or logged. It follows the header of each of the request's
 * operations, in one of two forms. The short form is a sampled trace: trace id (16 bytes) and parent span id (8 bytes).
 * The long form starts with the invalid trace id 0.
 *
 * | offset | field of the long form |
 * |---|---|
 * | 0 | 16 zero bytes |
 * | 16 | length u16 of the whole context |
 * | 18 | flags u8: 1 sampled, 2 the gateway wants the hop timings |
 * | 19 | request number u32 |
 * | 23 | trace id (16 bytes), parent span id (8 bytes) |
 * | 47 | correlation id and W3C `tracestate`, each as length u16 and UTF-8 |
 */
import {
  ByteReader,
  ByteWriter,
  copyBytes,
  DecodeError,
  hexText,
  TRACE_ID_BYTES,
  utf8Bytes,
  utf8Text,
} from '#libs/foundation/kernel';

export interface RequestContext {
  /** Identifies the request among those that its gateway follows. 0 in the short form. */
  readonly requestNumber: number;
  readonly correlationId: string;
  /** Whether nodes record spans. If not, the ids of the trace mean nothing. */
  readonly isSampled: boolean;
  /** Whether the storage node sends a TIMINGS frame before the reply. */
  readonly wantsTimings: boolean;
  readonly traceId: Uint8Array;
  readonly spanId: Uint8Array;
  readonly traceState?: string | undefined;
}

export const TRACE_BYTES = 24;
const SPAN_ID_BYTES = 8;
const LENGTH_AT = 16;
const SPAN_ID_AT = 39;
const SAMPLED = 1;
const WANTS_TIMINGS = 2;
/** A longer text is cut. W3C Trace Context asks for 512 characters of `tracestate`. */
const MAX_TEXT_BYTES = 512;

/** Encodes the short form. */
export function encodeTraceIds({ traceId, spanId }: Pick<RequestContext, 'traceId' | 'spanId'>): Uint8Array {
  const bytes = new Uint8Array(TRACE_BYTES);
  bytes.set(traceId);
  bytes.set(spanId, TRACE_ID_BYTES);
  return bytes;
}

/** Encodes the long form. */
export function encodeRequestContext(context: RequestContext): Uint8Array {
  const writer = new ByteWriter();
  writer.length = LENGTH_AT + 2;
  writer.u8((context.isSampled ? SAMPLED : 0) | (context.wantsTimings ? WANTS_TIMINGS : 0));
  writer.u32(context.requestNumber);
  writer.bytes(context.traceId);
  writer.bytes(context.spanId);
  writeText(writer, context.correlationId);
  writeText(writer, context.traceState ?? '');
  writer.view.setUint16(LENGTH_AT, writer.length, true);
  return writer.written();
}

/** Returns the length of the context at `offset`, in either form. The caller checks that it fits the record. */
export function requestContextBytes(buffer: Uint8Array, offset: number): number {
  if (!isLongForm(buffer, offset)) return TRACE_BYTES;
  return Math.max(TRACE_BYTES, buffer[offset + LENGTH_AT] | (buffer[offset + LENGTH_AT + 1] << 8));
}

/** Decodes either form. The result shares no memory with `buffer`. Throws DecodeError. */
export function decodeRequestContext(buffer: Uint8Array, offset: number): RequestContext {
  const reader = new ByteReader(buffer, offset);
  const copy = (length: number): Uint8Array => {
    const bytes = new Uint8Array(length);
    copyBytes(buffer, reader.skip(length), bytes, 0, length);
    return bytes;
  };
  if (!isLongForm(buffer, offset)) {
    const [traceId, spanId] = [copy(TRACE_ID_BYTES), copy(SPAN_ID_BYTES)];
    return { requestNumber: 0, correlationId: hexText(traceId), isSampled: true, wantsTimings: false, traceId, spanId };
  }
  reader.skip(LENGTH_AT + 2);
  const flags = reader.u8();
  return {
    isSampled: (flags & SAMPLED) !== 0,
    wantsTimings: (flags & WANTS_TIMINGS) !== 0,
    requestNumber: reader.u32(),
    traceId: copy(TRACE_ID_BYTES),
    spanId: copy(SPAN_ID_BYTES),
    correlationId: readText(reader),
    traceState: readText(reader) || undefined,
  };
}

/** Returns the request number of an encoded context without decoding it. */
export function requestNumberOf(buffer: Uint8Array, offset: number): number {
  return isLongForm(buffer, offset) ? new ByteReader(buffer, offset + LENGTH_AT + 3).u32() : 0;
}

/** Replaces the parent span id of a context in the long form. */
export function rewriteParentSpan(buffer: Uint8Array, offset: number, spanId: Uint8Array): void {
  buffer.set(spanId, offset + SPAN_ID_AT);
}

export function writeText(writer: ByteWriter, text: string): void {
  const bytes = utf8Bytes(text);
  const length = Math.min(bytes.length, MAX_TEXT_BYTES);
  writer.u16(length);
  writer.bytes(bytes, 0, length);
}

export function readText(reader: ByteReader): string {
  const length = reader.u16();
  if (length > MAX_TEXT_BYTES) throw new DecodeError('text of a request context is too long');
  const at = reader.skip(length);
  return length === 0 ? '' : utf8Text(reader.buffer.subarray(at, at + length));
}

function isLongForm(buffer: Uint8Array, offset: number): boolean {
  for (let i = 0; i < TRACE_ID_BYTES; i++) if (buffer[offset + i] !== 0) return false;
  return true;
}
