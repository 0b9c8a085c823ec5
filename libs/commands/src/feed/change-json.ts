/** The JSON form of a change, for people and for programs that do not read the binary format. */
import { CHANGE_FLAGS, type ChangeReader, idText, type TransactionMark } from '#libs/data/change-feed';
import { ALL_DATABASES, hexText, TRACE_ID_BYTES } from '#libs/foundation/kernel';
import { base64Text, type ChangeDetails, detailsOf, exactText } from './change-details.js';

export interface ReadableChange extends ChangeDetails {
  readonly id: string;
  readonly store: string;
  readonly cause: string;
  /** Absent if the cause is `cleared`. A key that is not valid UTF-8 is in `key_base64` instead; the same holds for values. */
  readonly key?: string;
  readonly key_base64?: string;
  readonly database?: number;
  readonly partition: number;
  readonly epoch: number;
  readonly sequence: number;
  /** The entry's version, as in its ETag. */
  readonly version: number;
  readonly expires_at_ms?: number;
  readonly value?: string;
  readonly value_base64?: string;
  readonly old_value?: string;
  readonly old_value_base64?: string;
  readonly trace_id?: string;
  /** Present if a transaction or script made the change. `ends` marks its last change in the partition. */
  readonly transaction?: TransactionMark;
}

/** Converts the reader's current change. `store` is the name of its store. */
export function readableChange(change: ChangeReader, store: string): ReadableChange {
  const { buffer, flags, database, position, expiresAtMs, traceOffset, transaction } = change;
  return {
    id: idText(change),
    store,
    cause: change.cause,
    ...(change.cause === 'cleared' ? {} : textOf('key', buffer, change.keyOffset, change.keyLength)),
    ...(database === ALL_DATABASES ? {} : { database }),
    partition: change.partition,
    epoch: change.epoch,
    sequence: position,
    version: change.version,
    ...(expiresAtMs === 0 ? {} : { expires_at_ms: expiresAtMs }),
    ...((flags & CHANGE_FLAGS.value) === 0 ? {} : textOf('value', buffer, change.valueOffset, change.valueLength)),
    ...((flags & CHANGE_FLAGS.oldValue) === 0 ? {} : textOf('old_value', buffer, change.oldOffset, change.oldLength)),
    ...detailsOf(change),
    ...(change.hasTrace ? { trace_id: hexText(buffer.subarray(traceOffset, traceOffset + TRACE_ID_BYTES)) } : {}),
    ...(transaction === undefined ? {} : { transaction }),
  };
}

function textOf(name: string, buffer: Uint8Array, offset: number, length: number): Record<string, string> {
  const bytes = buffer.subarray(offset, offset + length);
  const text = exactText(bytes);
  return text === undefined ? { [`${name}_base64`]: base64Text(bytes) } : { [name]: text };
}
