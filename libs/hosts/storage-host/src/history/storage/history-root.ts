/**
 * The row that vouches for a node's histories. It has a checksum of each store's row, which has one of each shard's row,
 * flushes and recent versions. Every batch that changes any of those also writes the root, so a batch that LevelDB has lost
 * or altered shows at the next start, in exactly the shards that it concerned.
 */
import { decodeChecked, encodeChecked, MARK_KEY } from '#libs/data/history';
import { ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';

/** An old history has only the mark in place of a root. */
export const MARK_BYTES = 24;

export interface HistoryRoot {
  /** How far the log has been read. */
  readonly mark: Uint8Array;
  /** Earlier runs have no checksums. */
  readonly firstCheckedRun: number;
  readonly nextRun: number;
  readonly nextBlock: number;
  /** By store id. */
  readonly checksums: ReadonlyMap<number, number>;
}

export function encodeRoot({ mark, firstCheckedRun, nextRun, nextBlock, checksums }: HistoryRoot): Uint8Array {
  const writer = new ByteWriter();
  writer.bytes(mark);
  for (const number of [firstCheckedRun, nextRun, nextBlock]) writer.u53(number);
  for (const [storeId, checksum] of checksums) {
    writer.u16(storeId);
    writer.u32(checksum);
  }
  return encodeChecked(MARK_KEY, writer.written());
}

/** Throws DecodeError. */
export function decodeRoot(value: Uint8Array): HistoryRoot {
  const bytes = decodeChecked(MARK_KEY, value);
  if (bytes === undefined) throw new DecodeError('the root of the histories has a wrong checksum');
  const reader = new ByteReader(bytes, MARK_BYTES);
  const counters = { firstCheckedRun: reader.u53(), nextRun: reader.u53(), nextBlock: reader.u53() };
  const checksums = new Map<number, number>();
  while (reader.remaining > 0) checksums.set(reader.u16(), reader.u32());
  return { mark: bytes.subarray(0, MARK_BYTES), ...counters, checksums };
}
