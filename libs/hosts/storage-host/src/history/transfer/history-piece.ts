/**
 * One piece of a transferred history: the sender's latest time 64 bits, store u16, index u32 among the store's pieces, how far
 * back the history reaches 64 bits (0 if more pieces follow); then keys and values, each prefixed with its length u32.
 *
 * The last piece has the shard's key, with the code of its loss and the time of the last applied marker.
 */
import {
  type Cleared,
  decodeCleared,
  type LossCause,
  lossCauseOf,
  lossCode,
  rangeOf,
  readShard,
  readVersionKey,
  shardKey,
} from '#libs/data/history';
import { ByteReader, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import { numbers } from '../storage/store-history.js';

const [CLEARED] = rangeOf('cleared').from;
const [SHARD] = rangeOf('shard').from;

export interface PieceHead {
  readonly latestMs: number;
  readonly storeId: number;
  readonly index: number;
  readonly reachMs: number;
}

export interface SentState {
  readonly loss: LossCause | undefined;
  readonly forgottenMs: number;
}

export interface PieceEntries {
  readonly versions: readonly OrderedEntry[];
  readonly clears: readonly Cleared[];
  readonly state: SentState | undefined;
}

export function encodePiece(
  { latestMs, storeId, index, reachMs }: PieceHead,
  entries: readonly OrderedEntry[],
): Uint8Array {
  const writer = new ByteWriter();
  writer.u53(latestMs);
  writer.u16(storeId);
  writer.u32(index);
  writer.u53(reachMs);
  for (const { key, value } of entries) {
    for (const bytes of [key, value]) {
      writer.u32(bytes.length);
      writer.bytes(bytes, 0, bytes.length);
    }
  }
  return writer.toBytes();
}

export function stateEntry(storeId: number, partition: number, { loss, forgottenMs }: SentState): OrderedEntry {
  return { key: shardKey(storeId, partition), value: numbers(lossCode(loss), forgottenMs) };
}

/** Throws DecodeError. */
export function readPieceHead(reader: ByteReader): PieceHead {
  return { latestMs: reader.u53(), storeId: reader.u16(), index: reader.u32(), reachMs: reader.u53() };
}

/** Decodes the entries after a piece's header. The results are copies, because the frame must not be retained. Throws DecodeError. */
export function readPieceEntries(reader: ByteReader, storeId: number, partition: number): PieceEntries {
  const versions: OrderedEntry[] = [];
  const clears: Cleared[] = [];
  let state: SentState | undefined;
  const next = (): Uint8Array => reader.buffer.slice(reader.skip(reader.u32()), reader.offset);
  while (reader.remaining > 0) {
    const [key, value] = [next(), next()];
    const place = readShard(key);
    if (place.storeId !== storeId || place.partition !== partition)
      throw new DecodeError('a moved history is of another partition');
    if (key[0] === CLEARED) clears.push(decodeCleared(key, value));
    else if (key[0] === SHARD) {
      const fields = new ByteReader(value);
      state = { loss: lossCauseOf(fields.u53()), forgottenMs: fields.u53() };
    } else {
      // This rejects a malformed key.
      readVersionKey(key);
      versions.push({ key, value });
    }
  }
  return { versions, clears, state };
}
