/**
 * One byte may follow the command in a share of a read such as MGET. It asks for the age of the
 * share's keys: for how long none of them has changed. Unless the reply is an error, the age follows it, in microseconds u32.
 */
import type { ByteWriter } from '#libs/foundation/kernel';

/** With `only`, the command does not run, and its reply is OK. */
export const AGE_REQUESTS = { withReply: 1, only: 2 } as const;
export type AgeRequest = (typeof AGE_REQUESTS)[keyof typeof AGE_REQUESTS];
export const AGE_BYTES = 4;
const MAX_MICROS = 0x3fff_ffff;

export function writeAge(out: ByteWriter, ageMs: number): void {
  out.u32(Math.max(0, Math.min(MAX_MICROS, Math.floor(ageMs * 1_000))));
}

export function readAgeMs(buffer: Uint8Array, at: number): number {
  return (buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24)) / 1_000;
}
