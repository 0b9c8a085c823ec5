import type { OrderedRange } from '#libs/foundation/ports';
import type { Table } from './files/manifest-file.js';
import { KEY_TAG_BYTES } from './files/table-file.js';

/** Writes wait for a purge, so it ends after tables of this size. */
const PURGED_BYTES = 32 * 1024 * 1024;

export interface PurgePlan {
  readonly to: Uint8Array;
  /** For each table, the first key of the range that it may hold. */
  readonly starts: readonly Uint8Array[];
  readonly bytes: number;
}

/** Chooses the first part of a range, up to the end of a table. */
export function planPurge(tables: readonly Table[], { from, to }: OrderedRange): PurgePlan {
  const spans = tables
    .map(({ smallest, largest, bytes }) => ({
      first: smallest.subarray(0, -KEY_TAG_BYTES),
      last: largest.subarray(0, -KEY_TAG_BYTES),
      bytes,
    }))
    .filter(({ last }) => last.compare(from) >= 0)
    .sort((a, b) => a.last.compare(b.last));
  let sum = 0;
  const limit = spans.find(({ bytes }) => (sum += bytes) >= PURGED_BYTES)?.last;
  const end = limit !== undefined && limit.compare(to) < 0 ? Buffer.concat([limit, Uint8Array.of(0)]) : to;
  const touched = spans.filter(({ first }) => first.compare(end) < 0);
  return {
    to: end,
    starts: touched.map(({ first }) => (first.compare(from) < 0 ? from : first)),
    bytes: touched.reduce((total, { bytes }) => total + bytes, 0),
  };
}
