import { createRequire } from 'node:module';
import { crc32 } from 'node:zlib';
import { useCrc32 } from '#libs/foundation/kernel';

type Checksum = (bytes: Uint8Array, previous: number) => number;

/** Installs a native CRC-32 for long ranges. Call once at startup. */
export function useNativeChecksum(): void {
  const checksum = (usesSystemZlib() ? packagedChecksum() : undefined) ?? crc32;
  useCrc32((buffer, offset, length, previous) => checksum(buffer.subarray(offset, offset + length), previous));
}

/** Node's own zlib uses the processor's carry-less multiplication. The zlib of most distributions is five times slower. */
function usesSystemZlib(): boolean {
  return process.config.variables.node_shared_zlib;
}

/** Returns undefined if the package has no binary for this platform, or optional dependencies were not installed. */
function packagedChecksum(): Checksum | undefined {
  try {
    return (createRequire(import.meta.url)('@node-rs/crc32') as { crc32: Checksum }).crc32;
  } catch {
    return undefined;
  }
}
