/** Removes erased values from changes. Each change keeps its id, cause and key, so a reader keeps its place. */
import { ErasedKeys, lastMarkerMs, type TableStore } from '#libs/control/cluster';
import { ByteWriter } from '#libs/foundation/kernel';
import { CHANGE_CAUSES, CHANGE_FLAGS, ChangeFields, ChangeReader, writeChange } from './change-record.js';
import { REPLAY_FORMS } from './replay-builder.js';

const CONTENTS = CHANGE_FLAGS.value | CHANGE_FLAGS.oldValue | CHANGE_FLAGS.context;

/** `changes` must be in id order. An erased value reads as one that was too long, so a client that needs it reads the key. */
export function withoutErased(changes: Uint8Array, store: TableStore, isReplay = false): Uint8Array {
  if (store.forgetMarkers === undefined) return changes;
  const reader = new ChangeReader();
  reader.open(changes);
  if (!reader.advance() || reader.ms > lastMarkerMs(store)) return changes;
  const erased = new ErasedKeys(store);
  const out = new ByteWriter(changes.length);
  do {
    const key = changes.subarray(reader.keyOffset, reader.valueOffset);
    const hasValues = reader.valueLength + reader.oldLength > 0;
    if (hasValues && erased.untilMs(reader.database, key, reader.ms) > 0)
      writeChange(out, withoutValues(reader, isReplay));
    else out.bytes(changes, reader.offset, reader.length);
  } while (reader.advance());
  return out.written();
}

function withoutValues(change: ChangeReader, isReplay: boolean): ChangeFields {
  const { buffer, flags, database, storeId, partition, epoch, expiresAtMs, keyOffset, keyLength, traceOffset } = change;
  const hasForm = isReplay ? change.cause === 'set' : (flags & CHANGE_FLAGS.described) !== 0;
  return Object.assign(new ChangeFields(), {
    buffer,
    database,
    storeId,
    partition,
    epoch,
    expiresAtMs,
    keyOffset,
    keyLength,
    traceOffset,
    cause: CHANGE_CAUSES[change.cause],
    flags: (flags & ~CONTENTS) | (isReplay ? 0 : CHANGE_FLAGS.leftOut),
    sequence: change.position,
    idMs: change.ms,
    idSequence: change.sequence,
    form: hasForm ? REPLAY_FORMS.omitted : 0,
    valueType: hasForm ? buffer[change.valueOffset + 1] : 0,
  });
}
