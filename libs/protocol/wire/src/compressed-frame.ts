import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, FRAME_TYPES, writeFrameHeader } from './frame.js';

/**
 * A COMPRESSED frame wraps another frame, including its envelope. It is sent only to members whose capabilities include
 * the codec.
 *
 * | payload field | type |
 * |---|---|
 * | codec | u8 |
 * | length of the uncompressed frame | u32 |
 * | compressed frame | bytes |
 */
export const FRAME_CODECS = { zstd: 1 } as const;

export const COMPRESSED_HEADER_BYTES = FRAME_HEADER_BYTES + 5;

export interface CompressedFrame {
  readonly codec: number;
  /** The length of the uncompressed frame, at most {@link BOUNDS.maxFrameBytes}. */
  readonly frameBytes: number;
  readonly compressed: Uint8Array;
}

export function encodeCompressed({ codec, frameBytes, compressed }: CompressedFrame): Uint8Array {
  const message = new Uint8Array(COMPRESSED_HEADER_BYTES + compressed.length);
  writeFrameHeader(message, FRAME_TYPES.COMPRESSED, message.length);
  message[FRAME_HEADER_BYTES] = codec;
  new DataView(message.buffer).setUint32(FRAME_HEADER_BYTES + 1, frameBytes, true);
  message.set(compressed, COMPRESSED_HEADER_BYTES);
  return message;
}

/** Decodes a COMPRESSED frame whose envelope has been validated. Does not copy the compressed bytes. */
export function decodeCompressed(message: Uint8Array): CompressedFrame {
  if (message.length <= COMPRESSED_HEADER_BYTES) throw new DecodeError('compressed frame is truncated');
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength);
  const frameBytes = view.getUint32(FRAME_HEADER_BYTES + 1, true);
  if (frameBytes < FRAME_HEADER_BYTES || frameBytes > BOUNDS.maxFrameBytes) {
    throw new DecodeError(`compressed frame of ${frameBytes} bytes`);
  }
  return { codec: message[FRAME_HEADER_BYTES], frameBytes, compressed: message.subarray(COMPRESSED_HEADER_BYTES) };
}
