/**
 * Replaces a key with a collection that a command has computed. If the key is in another partition, the command replies
 * with the encoded collection instead, and that partition stores it. The encoding is the key's argument index u32 and the
 * type u8, and then for each element a length u32, its bytes and, in a sorted set, its score f64.
 */
import { ByteReader, ByteWriter } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { type CollectionType, LIST_TYPE, ZSET_TYPE } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';

const SCORE_BYTES = 8;

type AddElement = (buffer: Uint8Array, offset: number, length: number, score?: number) => void;

/** A list, a set or a sorted set without repeated members. */
export interface ComputedResult {
  readonly keyIndex: number;
  readonly type: CollectionType;
  forEach(add: AddElement): void;
}

/** Replies with the number of elements. */
export function storeResult({ keyspace, reply, sendsResult }: StorageContext, result: ComputedResult): Outcome {
  if (sendsResult === true) return sendResult(reply, result);
  const mutation = keyspace.replacement(result.keyIndex, result.type);
  let count = 0;
  result.forEach((buffer, offset, length, score) => {
    count++;
    if (result.type === LIST_TYPE) mutation.append(buffer, offset, length);
    else mutation.putMember(buffer, offset, length, score);
  });
  if (keyspace.mutate(mutation)) reply.integer(count);
  return 'done';
}

export function sendResult(reply: ReplyWriter, result: ComputedResult): Outcome {
  const out = new ByteWriter();
  out.u32(result.keyIndex);
  out.u8(result.type);
  result.forEach((buffer, offset, length, score = 0) => {
    out.u32(length);
    out.bytes(buffer, offset, length);
    if (result.type !== ZSET_TYPE) return;
    out.reserve(SCORE_BYTES);
    out.view.setFloat64(out.length, score, true);
    out.length += SCORE_BYTES;
  });
  reply.bulk(out.buffer, 0, out.length);
  return 'done';
}

/** Stores what {@link sendResult} has encoded. Throws DecodeError. */
export function storeSentResult(context: StorageContext, encoded: Uint8Array): Outcome {
  const reader = new ByteReader(encoded);
  const view = new DataView(encoded.buffer, encoded.byteOffset);
  const keyIndex = reader.u32();
  const type = reader.u8() as CollectionType;
  const forEach = (add: AddElement): void => {
    while (reader.remaining > 0) {
      const length = reader.u32();
      const offset = reader.skip(length);
      add(encoded, offset, length, type === ZSET_TYPE ? view.getFloat64(reader.skip(SCORE_BYTES), true) : 0);
    }
  };
  return storeResult(context, { keyIndex, type, forEach });
}
