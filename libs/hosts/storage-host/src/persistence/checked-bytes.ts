/** Small files that are read as a whole: a checksum stands before what they say. */
import { ByteReader, ByteWriter, crc32, DecodeError } from '#libs/foundation/kernel';

const CHECKSUM_BYTES = 4;

export function withChecksum(bytes: Uint8Array): Uint8Array {
  const writer = new ByteWriter(CHECKSUM_BYTES + bytes.length);
  writer.u32(crc32(bytes));
  writer.bytes(bytes, 0, bytes.length);
  return writer.toBytes();
}

/** What follows the checksum. @throws {DecodeError} */
export function checked(bytes: Uint8Array): Uint8Array {
  const reader = new ByteReader(bytes);
  if (reader.u32() !== crc32(bytes, CHECKSUM_BYTES)) throw new DecodeError('its checksum differs');
  return bytes.subarray(CHECKSUM_BYTES);
}
