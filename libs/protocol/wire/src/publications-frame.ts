import { type ByteWriter, DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, FRAME_TYPES, writeFrameHeader } from './frame.js';

/**
 * A PUBLICATIONS frame carries Pub/Sub messages in publish order. A frame without messages only confirms that the
 * subscription to its subject works.
 *
 * | payload field | type |
 * |---|---|
 * | sender's incarnation | u64, below 2^53 |
 * | per message: channel length | u32 |
 * | per message: message length | u32 |
 * | per message: channel, then message | bytes |
 */
export const PUBLICATIONS_HEADER_BYTES = FRAME_HEADER_BYTES + 8;
export const PUBLICATION_HEADER_BYTES = 8;

export function beginPublicationsFrame(writer: ByteWriter, incarnation: number): void {
  writer.reset();
  writer.reserve(FRAME_HEADER_BYTES);
  writer.length = FRAME_HEADER_BYTES;
  writer.u53(incarnation);
}

export function finishPublicationsFrame(writer: ByteWriter): Uint8Array {
  writeFrameHeader(writer.buffer, FRAME_TYPES.PUBLICATIONS, writer.length);
  return writer.toBytes();
}

/** Walks the messages of a received frame without allocating. */
export class PublicationsReader {
  buffer: Uint8Array = NO_BYTES;
  incarnation = 0;
  channelOffset = 0;
  channelLength = 0;
  messageOffset = 0;
  messageLength = 0;
  private view: DataView = new DataView(NO_BYTES.buffer);
  private next = 0;

  open(frame: Uint8Array): void {
    if (frame.length < PUBLICATIONS_HEADER_BYTES) throw new DecodeError('publications frame is truncated');
    this.buffer = frame;
    this.view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
    const high = this.view.getUint32(FRAME_HEADER_BYTES + 4, true);
    this.incarnation = high * 0x100000000 + this.view.getUint32(FRAME_HEADER_BYTES, true);
    this.next = PUBLICATIONS_HEADER_BYTES;
  }

  /** Moves to the next message; false at the end. */
  advance(): boolean {
    const { buffer, view, next } = this;
    if (next === buffer.length) return false;
    if (next + PUBLICATION_HEADER_BYTES > buffer.length) throw new DecodeError('publication is truncated');
    this.channelLength = view.getUint32(next, true);
    this.messageLength = view.getUint32(next + 4, true);
    this.channelOffset = next + PUBLICATION_HEADER_BYTES;
    this.messageOffset = this.channelOffset + this.channelLength;
    this.next = this.messageOffset + this.messageLength;
    if (this.next > buffer.length) throw new DecodeError('publication length is wrong');
    return true;
  }
}
