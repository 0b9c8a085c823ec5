import type { DiskCallback } from '#libs/foundation/ports';
import type { FileSystemCalls } from './file-system-calls.js';
import { readUpTo, writeAll } from './whole-buffers.js';

const PIECE_BYTES = 1024 * 1024;

/**
 * Writes the first `length` bytes of a file that was just opened over themselves, so that the kernel holds them for changed. Whatever a
 * crash leaves of that is what was there.
 */
export function rewriteAll(
  calls: FileSystemCalls,
  fd: number,
  path: string,
  length: number,
  done: DiskCallback,
  at = 0,
): void {
  const piece = new Uint8Array(Math.min(PIECE_BYTES, length - at));
  // Reads have places of their own; writes go on where the last one ended.
  readUpTo(calls, fd, path, piece, 0, at, (error, bytes) => {
    if (error || bytes.length === 0) return done(error);
    writeAll(calls, fd, path, bytes, 0, (writeError) => {
      if (writeError) done(writeError);
      else rewriteAll(calls, fd, path, length, done, at + bytes.length);
    });
  });
}
