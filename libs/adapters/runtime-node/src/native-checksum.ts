import { crc32 } from 'node:zlib';
import { useCrc32 } from '#libs/foundation/kernel';

/** Installs zlib's CRC-32 for long ranges, five times as fast as the JavaScript tables. Call once at startup. */
export function useNativeChecksum(): void {
  useCrc32((buffer, offset, length, previous) => crc32(buffer.subarray(offset, offset + length), previous));
}
