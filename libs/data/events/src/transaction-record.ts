/**
 * A transactionAdvanced record changes a shard's state in a two-phase commit. It changes no entry. The detail is the
 * stage, and the body begins with the transaction's id (a length u8 and the bytes).
 *
 * | detail | stage | rest of the body | meaning |
 * |---|---|---|---|
 * | 1 | prepared | home partition u16, count u32, keys (length u32 and bytes), event records | The keys are locked, and the records wait for the decision. |
 * | 2 | resolved | | The locks end. If the transaction has committed, its changes precede this record as ordinary events. |
 * | 3 | decided | count u16, participating partitions u16 each | The home has committed the transaction. |
 * | 4 | forgotten | | All participants have resolved the transaction, so the decision is removed. |
 */
import {
  assertNever,
  ByteReader,
  DecodeError,
  latin1Text,
  repeatedLatin1Text,
  shortLivedCopy,
} from '#libs/foundation/kernel';
import { EVENT_KINDS } from './event-kinds.js';
import type { EventBatch, EventRecord } from './event-record.js';

const STAGES = { prepared: 1, resolved: 2, decided: 3, forgotten: 4 } as const;

interface TransactionInShard {
  readonly partition: number;
  readonly id: string;
}

export interface PreparedTransaction extends TransactionInShard {
  readonly stage: 'prepared';
  readonly home: number;
  /** The locked keys as Latin-1 text. A lock covers the key in all databases. */
  readonly keys: readonly string[];
  /** The changes. Their sequences, epochs and stamps are replaced when they are applied. */
  readonly records: Uint8Array;
}

export interface DecidedTransaction extends TransactionInShard {
  readonly stage: 'decided';
  readonly participants: readonly number[];
}

export type TransactionRecord =
  | PreparedTransaction
  | DecidedTransaction
  | (TransactionInShard & { readonly stage: 'resolved' })
  | (TransactionInShard & { readonly stage: 'forgotten' });

export function writeTransactionRecord(
  batch: EventBatch,
  storeId: number,
  sequence: number,
  record: TransactionRecord,
): void {
  batch.begin(EVENT_KINDS.transactionAdvanced, STAGES[record.stage], storeId, record.partition, sequence);
  const { writer } = batch;
  writer.u8(record.id.length);
  writer.latin1(record.id);
  switch (record.stage) {
    case 'prepared':
      writer.u16(record.home);
      writer.u32(record.keys.length);
      for (const key of record.keys) {
        writer.u32(key.length);
        writer.latin1(key);
      }
      writer.bytes(record.records);
      break;
    case 'decided':
      writer.u16(record.participants.length);
      for (const partition of record.participants) writer.u16(partition);
      break;
    case 'resolved':
    case 'forgotten':
      break;
    default:
      assertNever(record);
  }
  batch.end();
}

/** Parses a transactionAdvanced record and copies its bytes. Throws DecodeError. */
export function readTransactionRecord(record: EventRecord): TransactionRecord {
  const { buffer, bodyOffset, bodyLength, partition, detail } = record;
  const reader = new ByteReader(buffer, bodyOffset, bodyLength);
  const idLength = reader.u8();
  const id = repeatedLatin1Text(buffer, reader.skip(idLength), idLength);
  switch (detail) {
    case STAGES.prepared: {
      const home = reader.u16();
      const keys: string[] = [];
      for (let left = reader.u32(); left > 0; left--) keys.push(readText(reader, reader.u32()));
      const records = shortLivedCopy(buffer, reader.offset, reader.remaining);
      return { stage: 'prepared', partition, id, home, keys, records };
    }
    case STAGES.decided:
      return {
        stage: 'decided',
        partition,
        id,
        participants: Array.from({ length: reader.u16() }, () => reader.u16()),
      };
    case STAGES.resolved:
      return { stage: 'resolved', partition, id };
    case STAGES.forgotten:
      return { stage: 'forgotten', partition, id };
    default:
      throw new DecodeError(`transaction record of unknown stage ${detail}`);
  }
}

function readText(reader: ByteReader, length: number): string {
  return latin1Text(reader.buffer, reader.skip(length), length);
}
