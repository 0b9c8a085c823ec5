/**
 * Applies admitted mutations on the primary and records one event for each. The event depends on the result: entrySet
 * for a packed collection, elementsChanged for a large one, and entryRemoved if no element is left.
 *
 * The store's limit is lifted meanwhile. Admission has freed an estimate of the memory, and a change to a tree cannot be
 * undone, so a mutation that needs more than the estimate exceeds the limit instead of stopping halfway.
 */
import { ABSENT, type EntryRef } from '#libs/commands';
import { beginEntryBody, type CollectionEditor, EntryView } from '#libs/data/engine';
import {
  elementChangeHeadBytes,
  EVENT_KINDS,
  type EventBatch,
  REPLACES_KEY,
  stampAfter,
  UNWATCHED,
  writeElementChangeHead,
} from '#libs/data/events';
import { assert, ByteWriter } from '#libs/foundation/kernel';
import type { EntryRemover } from '../stores/entry-remover.js';
import { CreationTimes } from './creation-times.js';
import type { KeyExpiry } from './key-expiry.js';
import type { KeyLookup } from './key-lookup.js';
import { KEEP_HINT, type KeyMutation } from './key-mutation.js';
import type { KeyWriterParts } from './key-writer.js';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';

/** Is notified of each mutation that changes a key. */
export interface MutationListener {
  /** Called before the mutation's events are recorded, even if it turns out to change nothing. */
  beforeMutation(scope: OperationScope): void;
  afterMutation(scope: OperationScope, mutation: KeyMutation): void;
}

export class CollectionWriter {
  listener: MutationListener | undefined;
  /** The entry that the mutation continues. Its value length is 0 if there is none. */
  readonly old = new EntryView();
  /** The key argument whose entry the current command has opened in {@link old}, or 0. */
  openIndex = 0;
  private readonly scope: OperationScope;
  private readonly lookup: KeyLookup;
  private readonly expiry: KeyExpiry;
  private readonly admission: WriteAdmission;
  private readonly batch: EventBatch;
  private readonly remover: EntryRemover;
  private readonly creationTimes: CreationTimes;
  /** The entry of a large collection, which its event does not contain. */
  private readonly body = new ByteWriter();
  /** The current mutation's partition, and the stamp that it follows. */
  private partition = 0;
  private follows = REPLACES_KEY;
  private isDescribed = false;

  constructor({ scope, lookup, expiry, admission, events, remover }: KeyWriterParts) {
    this.scope = scope;
    this.lookup = lookup;
    this.expiry = expiry;
    this.admission = admission;
    this.batch = events;
    this.remover = remover;
    this.creationTimes = new CreationTimes(scope, events);
  }

  /** Returns false if the partition is full or the process cannot allocate memory. */
  write(mutation: KeyMutation): boolean {
    const { scope, lookup, batch, listener } = this;
    const { keyIndex } = mutation;
    const { engine, labels } = scope.store;
    this.partition = scope.partitionOf(keyIndex);
    const isOpen = this.openIndex === keyIndex && lookup.isFound(keyIndex) && !this.admission.hasChanged;
    this.openIndex = 0;
    const ref = lookup.findAgain(this.partition, keyIndex);
    scope.beforeChange(this.partition, scope.database, keyIndex, lookup.known(keyIndex));
    listener?.beforeMutation(scope);
    const eventsAt = batch.length;
    const { limitBytes } = engine;
    engine.setLimit(Infinity);
    batch.signer.isIncidental = mutation.isIncidental;
    labels.isPaused = mutation.keepsLabels && ref !== ABSENT;
    try {
      return this.edit(mutation, ref, isOpen);
    } finally {
      batch.signer.isIncidental = labels.isPaused = false;
      engine.setLimit(limitBytes);
      if (batch.length !== eventsAt) {
        this.admission.hasChanged = true;
        listener?.afterMutation(scope, mutation);
      }
    }
  }

  /** `isOpen` means that nothing has changed since the command read the entry into {@link old}. */
  private edit(mutation: KeyMutation, ref: EntryRef, isOpen: boolean): boolean {
    const { old } = this;
    const { engine, ttlRules, describer, isFollowed, hasCompleteFeed } = this.scope.store;
    const { collections } = engine;
    const { editor } = collections;
    const isContinued = ref !== ABSENT && !mutation.isReplacing;
    if (isContinued) {
      if (!isOpen) engine.read(ref, old);
      assert(old.type === mutation.type, 'a command must check the type of the key that it changes');
    } else old.valueLength = 0;
    this.follows = isContinued ? collections.stampOf(old.buffer, old.valueOffset) : REPLACES_KEY;
    const isInPlace = this.follows !== REPLACES_KEY;

    const { buffer: operations, length } = mutation.operations.out;
    this.isDescribed =
      (isFollowed || hasCompleteFeed) && isContinued && describer.begin(old, mutation.operations.out, mutation.edits);
    const mayRepack = mutation.operations.hasRemoval && !mutation.staysLarge && !engine.isFull(this.partition);
    // The entry may be changed before it is stored only if that cannot fail, so its expiry and form must be settled.
    if (isContinued && !old.isCompressed && !ttlRules.needCreation && (isInPlace || !mutation.staysLarge))
      editor.beginInPlace(old, mayRepack);
    else editor.begin(old.buffer, old.valueOffset, old.valueLength, mayRepack);
    engine.expiringHashes.track(this.partition, old.buffer, old, -1);
    // A description may have searched the collection since the command did.
    const mayResume = isOpen && !(this.isDescribed && describer.hasContext);
    const appliedBytes = editor.apply(collections.dataTypeOf(mutation.type), operations, 0, length, mayResume);
    engine.expiringHashes.track(this.partition, old.buffer, old, 1);
    const isWhole = appliedBytes === length;
    // Trees that were changed in place cannot be restored, so the event records the operations that were applied.
    if (!isWhole && !isInPlace) return this.discard(editor);
    mutation.added = editor.added;
    mutation.removed = editor.removed;
    mutation.replaced = editor.replaced;
    if (isWhole && !mutation.isReplacing && editor.added + editor.removed + editor.replaced === 0) return true;

    // If the trees cannot be allocated, the collection stays packed.
    if (mutation.staysLarge && editor.valueLength > 0 && !editor.isLarge) collections.setStamp(editor, 0);
    if (editor.valueLength === 0) this.remove(mutation, ref);
    else if (!this.store(mutation, ref, editor, appliedBytes)) {
      assert(!isInPlace, 'the entry of a large collection can always be overwritten');
      return this.discard(editor);
    }
    return isWhole;
  }

  private discard(editor: CollectionEditor): false {
    if (editor.isLarge) this.scope.store.engine.collections.release(editor.buffer, 0);
    return false;
  }

  private remove(mutation: KeyMutation, ref: EntryRef): void {
    const { partition, remover } = this;
    const { store, request, database, nowMs } = this.scope;
    const offset = request.offsets[mutation.keyIndex];
    const length = request.lengths[mutation.keyIndex];
    const cause = mutation.isExpiry ? 'expired' : 'deleted';
    this.disownOld();
    if (ref !== ABSENT) remover.remove(store, partition, ref, cause, database, request.buffer, offset, length);
    mutation.hasRemovedKey =
      ref !== ABSENT ||
      (store.tier !== undefined &&
        remover.deleteOnDisk(store, store.tier, partition, database, request.buffer, offset, length, nowMs));
  }

  /** Stores the editor's value in the key's entry and records the event. */
  private store(mutation: KeyMutation, ref: EntryRef, editor: CollectionEditor, appliedBytes: number): boolean {
    const { scope, batch, partition, follows, old } = this;
    const { store, database } = scope;
    const { keyIndex } = mutation;
    const { isLarge } = editor;
    const expiresAtMs = this.expiryOf(mutation);
    // A feed has no use for the previous type of a collection that continues.
    const needsOldValue = store.isMerged || (store.isNoted && old.valueLength === 0);
    const oldValue = needsOldValue ? this.remover.notes.valueOf(store, ref) : undefined;
    const sequence = store.nextSequence(partition);
    const kind = isLarge ? EVENT_KINDS.elementsChanged : EVENT_KINDS.entrySet;
    const isUnwatched = !mutation.isWatched && ref !== ABSENT;
    const bodyAt = batch.begin(kind, isUnwatched ? UNWATCHED : 0, store.definition.id, partition, sequence);
    const { writer } = batch;
    if (isLarge) {
      this.beginBody(writer, mutation, expiresAtMs, elementChangeHeadBytes(follows, old.valueLength) + appliedBytes);
      writeElementChangeHead(writer, follows, old.buffer, old.valueOffset, old.valueLength);
      writer.bytes(mutation.operations.out.buffer, 0, appliedBytes);
      editor.setStamp(stampAfter(follows, sequence), mutation.hint === KEEP_HINT ? editor.hint : mutation.hint);
    } else {
      this.beginBody(writer, mutation, expiresAtMs, editor.valueLength);
      writer.bytes(editor.buffer, editor.valueOffset, editor.valueLength);
    }
    if (!this.setEntry(mutation, ref, editor, expiresAtMs, sequence & 0xffff, bodyAt)) {
      batch.cancel();
      store.returnSequence(partition);
      return false;
    }
    batch.end();
    const description = this.isDescribed
      ? store.describer.end(mutation.operations.out.buffer, appliedBytes, isLarge)
      : undefined;
    if (description !== undefined) this.remover.notes.addDescription(store, partition, mutation.type, description);
    else if (store.isNoted) this.remover.notes.add(store, partition, oldValue);
    if (ref === ABSENT && store.definition.timestamps) this.creationTimes.recordIfNew(partition, keyIndex, database);
    store.statistics.sets++;
    mutation.hasCreatedKey = ref === ABSENT;
    return true;
  }

  private expiryOf({ keyIndex, expiresAtMs }: KeyMutation): number {
    const { scope, expiry, old, partition } = this;
    // The common case needs no further lookup: an existing collection keeps its expiry.
    if (old.valueLength > 0 && !scope.store.ttlRules.needCreation) return old.expiresAtMs;
    return expiry.forWrite(partition, keyIndex, expiresAtMs, expiry.creationTimeMs(partition, keyIndex));
  }

  /** `bodyAt` is the offset of the event's body, which is also the entry of a packed collection. */
  private setEntry(
    mutation: KeyMutation,
    ref: EntryRef,
    { buffer: value, valueOffset: at, valueLength: length, isLarge }: CollectionEditor,
    expiresAtMs: number,
    version: number,
    bodyAt: number,
  ): boolean {
    const { partition, old, body } = this;
    const { store, nowMs } = this.scope;
    const { entries } = store;
    const { writer } = this.batch;
    // The old value's length is 0 unless the editor has continued it, and so owns its trees.
    if (entries.setValue(partition, ref, old, version, mutation.type, expiresAtMs, value, at, length, nowMs))
      return true;
    this.disownOld();
    if (!isLarge) return entries.set(partition, version, writer.buffer, bodyAt, writer.length - bodyAt, nowMs);
    body.reset();
    this.beginBody(body, mutation, expiresAtMs, length);
    body.bytes(value, at, length);
    return entries.setBuilt(partition, version, body.buffer, body.length, nowMs);
  }

  /** Keeps the entry from releasing trees that the editor has changed in place. */
  private disownOld(): void {
    const { old } = this;
    if (this.follows !== REPLACES_KEY) this.scope.store.engine.disown(this.partition, old);
  }

  private beginBody(out: ByteWriter, { type, keyIndex }: KeyMutation, expiresAtMs: number, valueLength: number): void {
    const { request, database } = this.scope;
    const { buffer, offsets, lengths } = request;
    beginEntryBody(out, database, type, expiresAtMs, buffer, offsets[keyIndex], lengths[keyIndex], valueLength);
  }
}
