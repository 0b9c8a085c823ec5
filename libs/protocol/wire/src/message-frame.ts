/** Frames that hold one message: behind the header the version of its format, and then what it says. */
import { ByteReader, ByteWriter, DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import { FRAME_HEADER_BYTES, readFrameType, writeFrameHeader } from './frame.js';

const OLDEST_VERSION = 1;

/** `bytes`: about as long as the frame will be. */
export function beginMessage(version = OLDEST_VERSION, bytes?: number): ByteWriter {
  const writer = new ByteWriter(bytes);
  writer.length = FRAME_HEADER_BYTES;
  writer.u8(version);
  return writer;
}

/** The frame, which is the writer's own memory. */
export function endMessage(writer: ByteWriter, type: number): Uint8Array {
  writeFrameHeader(writer.buffer, type, writer.length);
  return writer.written();
}

/** Reads what follows the version; `what` names the message in errors. Throws DecodeError. */
export function openMessage(frame: Uint8Array, type: number, what: string, newest = OLDEST_VERSION): ByteReader {
  if (readFrameType(frame) !== type) throw new DecodeError(`not ${what}`);
  const reader = new ByteReader(frame, FRAME_HEADER_BYTES);
  const version = reader.u8();
  if (version < OLDEST_VERSION || version > newest) {
    throw new UnsupportedVersionError(what, version, newest, OLDEST_VERSION);
  }
  return reader;
}

/** Throws DecodeError where something follows what was read. */
export function expectEnd({ remaining }: ByteReader, what: string): void {
  if (remaining > 0) throw new DecodeError(`bytes behind ${what}`);
}
