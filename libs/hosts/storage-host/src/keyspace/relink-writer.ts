/** Relinks a large collection on the primary, for RENAME and MOVE. */
import { argumentBytes, type EntryRef } from '#libs/commands';
import { encodeEntryBody, EntryHeader, isCollectionRoot, parseEntryBody, type ValueType } from '#libs/data/engine';
import { encodeRelinkSource, type EventBatch } from '#libs/data/events';
import type { ChangeNotes } from '../stores/change-notes.js';
import { relink } from '../types/relinker.js';
import { CreationTimes } from './creation-times.js';
import type { KeyWriterParts } from './key-writer.js';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';

export class RelinkWriter {
  private readonly scope: OperationScope;
  private readonly admission: WriteAdmission;
  private readonly batch: EventBatch;
  private readonly notes: ChangeNotes;
  private readonly creationTimes: CreationTimes;
  private readonly header = new EntryHeader();

  constructor({ scope, admission, events, remover }: KeyWriterParts) {
    this.scope = scope;
    this.admission = admission;
    this.batch = events;
    this.notes = remover.notes;
    this.creationTimes = new CreationTimes(scope, events);
  }

  /**
   * Whether the entry can be relinked instead of copied. The records of a draft are applied later, when the shard may be
   * being copied.
   */
  allows(sourceIndex: number, ref: EntryRef, targetIndex: number): boolean {
    const { scope } = this;
    const { store, entry } = scope;
    store.readHead(ref, entry);
    if (!isCollectionRoot(entry.buffer, entry) || scope.isInDraft) return false;
    const partition = scope.partitionOf(sourceIndex);
    return partition === scope.partitionOf(targetIndex) && store.copies.of(partition).length === 0;
  }

  /** Gives the collection to the target. The caller must then remove the source. Returns false after an error reply. */
  write(sourceIndex: number, ref: EntryRef, targetIndex: number, targetDatabase: number): boolean {
    const { scope, batch, admission, header } = this;
    const { store, entry, request, database, nowMs } = scope;
    if (admission.isKeyTooLong(targetIndex)) return false;
    const partition = scope.partitionOf(sourceIndex);
    store.read(ref, entry);
    const { expiresAtMs } = entry;
    const type = entry.type as ValueType;
    const stamp = store.engine.collections.stampOf(entry.buffer, entry.valueOffset);
    const createdAtMs = store.engine.times.createdAtMs(partition, ref);
    scope.beforeChange(partition, database, sourceIndex);
    scope.beforeChange(partition, targetDatabase, targetIndex);

    const key = argumentBytes(request, targetIndex);
    const value = encodeRelinkSource({ stamp, database, key: argumentBytes(request, sourceIndex) });
    const sequence = store.nextSequence(partition);
    const bodyAt = batch.beginRelink(store.definition.id, partition, sequence);
    const { writer } = batch;
    const length = encodeEntryBody(
      writer,
      targetDatabase,
      type,
      expiresAtMs,
      key,
      0,
      key.length,
      value,
      0,
      value.length,
    );
    parseEntryBody(writer.buffer, bodyAt, length, header);
    if (relink(store, { partition, sequence, buffer: writer.buffer }, header, nowMs) !== 'applied') {
      batch.cancel();
      store.returnSequence(partition);
      return admission.refuse('none', length, targetIndex);
    }
    batch.end();
    this.notes.addCopy(store, partition, targetDatabase, key);
    admission.hasChanged = true;
    store.statistics.sets++;
    // Renaming a key does not extend its maximum TTL.
    if (createdAtMs !== 0) this.creationTimes.inherit(partition, targetIndex, targetDatabase, createdAtMs);
    return true;
  }
}
