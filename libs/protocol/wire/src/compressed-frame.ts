import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, FRAME_TYPES, writeFrameHeader } from './frame.js';

/**
 * COMPRESSED: another frame, envelope included, that was compressed as a whole. Sent only to members whose capabilities say that
 * they read the codec.
 *
 * Payload: codec u8, bytes of the frame before it was compressed u32, compressed bytes.
 */
export const FRAME_CODECS = { zstd: 1 } as const;

export const COMPRESSED_HEADER_BYTES = FRAME_HEADER_BYTES + 5;

export interface CompressedFrame {
  readonly codec: number;
  /** Of the frame within, at most {@link BOUNDS.maxFrameBytes}. */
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

/** Reads a checked frame of type COMPRESSED; its bytes are not copied. */
export function decodeCompressed(message: Uint8Array): CompressedFrame {
  if (message.length <= COMPRESSED_HEADER_BYTES) throw new DecodeError('compressed frame is truncated');
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength);
  const frameBytes = view.getUint32(FRAME_HEADER_BYTES + 1, true);
  if (frameBytes < FRAME_HEADER_BYTES || frameBytes > BOUNDS.maxFrameBytes) {
    throw new DecodeError(`compressed frame of ${frameBytes} bytes`);
  }
  return { codec: message[FRAME_HEADER_BYTES], frameBytes, compressed: message.subarray(COMPRESSED_HEADER_BYTES) };
}
