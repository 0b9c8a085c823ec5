import { ByteWriter, DecodeError, NO_BYTES, viewFor } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, FRAME_TYPES, writeFrameHeader } from './frame.js';

/**
 * A REPLIES frame carries a batch of encoded RESP replies from a storage node to a gateway.
 *
 * | payload field | type |
 * |---|---|
 * | the gateway's link incarnation, echoed | u32 |
 * | sender's table version | u32 |
 * | record count | u24 |
 * | the frame's number on its link: 1 to 255 in turn, or 0 if the frame is not numbered, as when it is sent in parts | u8 |
 * | records | see below |
 *
 * | offset | record field |
 * |---|---|
 * | 0 | record length u32, including this 9-byte header |
 * | 4 | operation id u32 |
 * | 8 | status u8 |
 * | 9 | RESP bytes |
 */
export const REPLY_STATUS = {
  /** The operation was executed; the reply is its outcome. */
  executed: 0,
  /** Not executed: this node is not the primary under that epoch, or the route generation was fenced. */
  stale: 1,
  /** Not executed: the partition is moving; the same route may serve it soon. */
  moving: 2,
  /** Not executed: too many reply bytes are in flight, or the operation's flow is fenced. */
  deferred: 3,
  /** A read whose reply exceeds the limit of its flow. The RESP bytes are an error. */
  tooLarge: 4,
  /** As `deferred`, for a read whose reply is huge. The gateway must send it again with a grant. */
  needsGrant: 5,
  /** As `executed`, with one reply for each call of a run. It is used only within a process; see scanned-calls.ts. */
  executedRun: 6,
  /** Not executed: the command needs keys that it does not name, and must run as a transaction. Its flow is fenced. */
  spans: 7,
} as const;

/** Returns the reason for a trace, or undefined if the status means that the operation was executed. */
export function whyNotExecuted(status: number): string | undefined {
  switch (status) {
    case REPLY_STATUS.executed:
    case REPLY_STATUS.executedRun:
      return undefined;
    case REPLY_STATUS.stale:
      return 'the node does not serve the partition under this route';
    case REPLY_STATUS.moving:
      return 'the partition is changing its primary or owners';
    case REPLY_STATUS.deferred:
      return 'too many reply bytes are in flight';
    case REPLY_STATUS.spans:
      return 'the command needs keys that it does not name';
    case REPLY_STATUS.tooLarge:
      return "the reply exceeds the client's output limit";
    case REPLY_STATUS.needsGrant:
      return 'the reply is huge and waits for memory at the gateway';
    default:
      return `status ${status}`;
  }
}

export const REPLIES_HEADER_BYTES = FRAME_HEADER_BYTES + 12;
export const REPLY_HEADER_BYTES = 9;
const NUMBER_AT = FRAME_HEADER_BYTES + 11;
const TYPE_AT = 5;

export function beginRepliesFrame(writer: ByteWriter): void {
  writer.reset();
  writer.reserve(REPLIES_HEADER_BYTES);
  writer.length = REPLIES_HEADER_BYTES;
}

/** Reserves a record's header; write the RESP bytes after it, then {@link endReply}. */
export function beginReply(writer: ByteWriter): number {
  const at = writer.length;
  writer.reserve(REPLY_HEADER_BYTES);
  writer.length = at + REPLY_HEADER_BYTES;
  return at;
}

/** Finishes the record at `at`. A record with a large zero-copy piece must be the last in its frame. */
export function endReply(writer: ByteWriter, at: number, operationId: number, status: number): void {
  writer.view.setUint32(at, writer.length + writer.zeroCopyBytes - at, true);
  writer.view.setUint32(at + 4, operationId, true);
  writer.buffer[at + 8] = status;
}

export function finishRepliesFrame(writer: ByteWriter, incarnation: number, tableVersion: number, count: number): void {
  writeFrameHeader(writer.buffer, FRAME_TYPES.REPLIES, writer.length + writer.zeroCopyBytes);
  writer.view.setUint32(FRAME_HEADER_BYTES, incarnation, true);
  writer.view.setUint32(FRAME_HEADER_BYTES + 4, tableVersion, true);
  writer.view.setUint32(FRAME_HEADER_BYTES + 8, count, true);
}

export function nextRepliesNumber(previous: number): number {
  return (previous % 255) + 1;
}

/** Numbers a finished frame, if it is one of replies. Returns the link's latest number. */
export function numberReplies(frame: Uint8Array, previous: number): number {
  return frame[TYPE_AT] === FRAME_TYPES.REPLIES ? (frame[NUMBER_AT] = nextRepliesNumber(previous)) : previous;
}

/** Walks the records of a received frame without allocating. */
export class RepliesReader {
  buffer: Uint8Array = NO_BYTES;
  incarnation = 0;
  tableVersion = 0;
  number = 0;
  remaining = 0;

  operationId = 0;
  status = 0;
  replyOffset = 0;
  replyLength = 0;

  view: DataView = new DataView(NO_BYTES.buffer);
  private next = 0;

  open(frame: Uint8Array): void {
    if (frame.length < REPLIES_HEADER_BYTES) throw new DecodeError('replies frame is truncated');
    this.buffer = frame;
    this.view = viewFor(frame);
    this.incarnation = this.view.getUint32(FRAME_HEADER_BYTES, true);
    this.tableVersion = this.view.getUint32(FRAME_HEADER_BYTES + 4, true);
    this.remaining = this.view.getUint32(FRAME_HEADER_BYTES + 8, true) & 0xff_ffff;
    this.number = frame[NUMBER_AT];
    this.next = REPLIES_HEADER_BYTES;
  }

  advance(): boolean {
    if (this.remaining === 0) {
      if (this.next !== this.buffer.length) throw new DecodeError('bytes after the last reply');
      return false;
    }
    this.remaining--;
    const at = this.next;
    if (at + REPLY_HEADER_BYTES > this.buffer.length) throw new DecodeError('reply is truncated');
    const length = this.view.getUint32(at, true);
    if (length < REPLY_HEADER_BYTES || at + length > this.buffer.length) throw new DecodeError('reply length is wrong');
    this.operationId = this.view.getUint32(at + 4, true);
    this.status = this.buffer[at + 8];
    this.replyOffset = at + REPLY_HEADER_BYTES;
    this.replyLength = length - REPLY_HEADER_BYTES;
    this.next = at + length;
    return true;
  }
}
