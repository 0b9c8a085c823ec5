/** Frames that hold a single message. The payload is a format version (u8) followed by the message body. */
import { ByteReader, ByteWriter, DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, readFrameType, writeFrameHeader } from './frame.js';

const OLDEST_VERSION = 1;

/** Begins a message frame. `bytes` is the estimated frame size. */
export function beginMessage(version = OLDEST_VERSION, bytes?: number): ByteWriter {
  const writer = new ByteWriter(bytes);
  writer.length = FRAME_HEADER_BYTES;
  writer.u8(version);
  return writer;
}

/** Finishes the frame and returns it as a view of the writer's buffer. */
export function endMessage(writer: ByteWriter, type: number): Uint8Array {
  writeFrameHeader(writer.buffer, type, writer.length);
  return writer.written();
}

/** Returns a reader for the message body. `what` names the message in errors. Throws DecodeError. */
export function openMessage(frame: Uint8Array, type: number, what: string, newest = OLDEST_VERSION): ByteReader {
  if (readFrameType(frame) !== type) throw new DecodeError(`not ${what}`);
  const reader = new ByteReader(frame, FRAME_HEADER_BYTES);
  const version = reader.u8();
  if (version < OLDEST_VERSION || version > newest) {
    throw new UnsupportedVersionError(what, version, newest, OLDEST_VERSION);
  }
  return reader;
}

/** Throws DecodeError if unread bytes remain. */
export function expectEnd({ remaining }: ByteReader, what: string): void {
  if (remaining > 0) throw new DecodeError(`bytes behind ${what}`);
}
