import type { ByteCursor } from './byte-cursor.js';
import type { RdbReader } from './rdb-reader.js';
import type { RdbId } from './value.js';

export const ZERO_ID: RdbId = { ms: 0, sequence: 0 };
export const RAW_ID_BYTES = 16;

export function compareIds(a: RdbId, b: RdbId): number {
  if (a.ms !== b.ms) return a.ms < b.ms ? -1 : 1;
  if (a.sequence !== b.sequence) return a.sequence < b.sequence ? -1 : 1;
  return 0;
}

/** Reads an id as two variable-length integers. */
export function readId(input: RdbReader): RdbId {
  return { ms: input.unsigned(), sequence: input.unsigned() };
}

/** Reads an id as 16 big-endian bytes. */
export function readRawId(input: ByteCursor): RdbId {
  return { ms: input.u64BigEndian(), sequence: input.u64BigEndian() };
}
