/** Opens the collections of key arguments, and admits and applies their mutations. */
import { ABSENT, type Collection, dropReply, type EntryRef, type Mutation, SERIES_TYPE } from '#libs/commands';
import { type CollectionType, EntryView, VALUE_TYPE } from '#libs/data/engine';
import type { ReplyWriter } from '#libs/protocol/resp';
import { CollectionWriter } from './collection-writer.js';
import { FieldExpiry } from './field-expiry.js';
import { KeyMutation } from './key-mutation.js';
import type { KeyWriterParts } from './key-writer.js';
import { MutationAdmission } from './mutation-admission.js';
import type { OperationScope } from './operation-scope.js';
import { UnexpiredFields } from './unexpired-fields.js';

/** A command that prepares more mutations than this at once allocates the rest. */
const POOLED_MUTATIONS = 2;
/** Longer operations give a large collection, whose event contains all of them. */
const LARGE_REPLACEMENT_BYTES = 64 * 1024;
/** This many collections of a command stay readable while it opens others. */
const KEPT_COLLECTIONS = 16;
const UNUSED = -1;
/** The value of a key that does not exist. It has the class of other values, which keeps their reader monomorphic. */
const NO_VALUE = new EntryView();

export class KeyCollections {
  readonly writer: CollectionWriter;
  private readonly admission: MutationAdmission;
  private readonly fieldExpiry: FieldExpiry;
  private readonly scope: OperationScope;
  private openCount = 0;
  private keptCount = KEPT_COLLECTIONS;
  private readonly mutations = Array.from({ length: POOLED_MUTATIONS }, () => new KeyMutation());
  private mutationCount = 0;
  /** The reply's length when the operation first used a collection. */
  private replyAt = UNUSED;

  constructor(
    private readonly parts: KeyWriterParts,
    private readonly reply: ReplyWriter,
  ) {
    this.scope = parts.scope;
    this.writer = new CollectionWriter(parts);
    this.fieldExpiry = new FieldExpiry(parts.scope, parts.admission, this.writer, parts.events);
    this.admission = new MutationAdmission(parts.scope, parts.admission, parts.pressured);
  }

  /** Prepares for the next operation. */
  reset(): void {
    this.replyAt = UNUSED;
  }

  /** Opens the entry of a key argument. Returns undefined if it has another type. */
  open(keyIndex: number, ref: EntryRef, type: CollectionType): Collection | undefined {
    this.use();
    return this.openEntry(keyIndex, this.read(ref, this.scope.entry), type);
  }

  /** Like {@link open}, for the result of `KeyLookup.forWrite`. A mutation of the key need not read the entry again. */
  openForWrite(keyIndex: number, ref: EntryRef, type: CollectionType): Collection | undefined {
    this.use();
    this.writer.openIndex = keyIndex;
    return this.openEntry(keyIndex, this.read(ref, this.writer.old), type);
  }

  /** Keeps all collections that the operation opens from now on readable. */
  keepOpen(): void {
    this.use();
    this.keptCount = Infinity;
  }

  /** Removes some of the expired fields of a key argument. Returns whether more are left. */
  expireFields(keyIndex: number): boolean {
    const entry = this.find(keyIndex);
    return this.fieldExpiry.isDue(entry) && this.fieldExpiry.remove(keyIndex, entry) > 0;
  }

  begin(keyIndex: number, type: CollectionType, isReplacing: boolean, expiresAtMs: number): Mutation {
    this.use();
    const index = this.mutationCount++;
    const mutation = index < POOLED_MUTATIONS ? this.mutations[index] : new KeyMutation();
    mutation.begin(keyIndex, type, isReplacing, expiresAtMs);
    return mutation;
  }

  /** Applies a mutation and those that are linked to it. */
  mutate(first: KeyMutation): boolean {
    const { reply } = this;
    const errorAt = reply.length;
    // Throws if the elements that the command has written to its reply could not be delivered.
    if (errorAt > this.replyAt) reply.beforeGrowth?.(errorAt);
    let isApplied = this.fitsTransaction(first) && this.admission.admit(first);
    for (let mutation: KeyMutation | undefined = first; mutation !== undefined; mutation = mutation.finish()) {
      isApplied &&= this.write(mutation);
    }
    if (!isApplied) dropReply(reply, this.replyAt, errorAt);
    this.mutationCount = 0;
    return isApplied;
  }

  /** Refuses a large replacement before its trees are built. The size of other changes is checked afterwards. */
  private fitsTransaction({ isReplacing, operations }: KeyMutation): boolean {
    const { scope, admission } = this.parts;
    if (!isReplacing || operations.out.length <= Math.max(scope.spareBytes, LARGE_REPLACEMENT_BYTES)) return true;
    return admission.refuseForTransaction();
  }

  private openEntry(keyIndex: number, entry: EntryView, type: CollectionType): Collection | undefined {
    if (entry !== NO_VALUE && entry.type !== type) return undefined;
    if (this.fieldExpiry.isDue(entry)) return this.openExpiring(keyIndex, entry);
    return this.openNext(type, entry);
  }

  private openNext(type: CollectionType, entry: EntryView): Collection {
    const { engine } = this.scope.store;
    // A command uses one series at a time, so a TS.MADD needs no collection for each of its samples.
    if (type === SERIES_TYPE) return engine.collections.open(0, type, entry);
    if (entry.isCompressed && this.openCount < this.keptCount) engine.compression?.plain.keep(entry);
    return engine.collections.open(this.openCount++, type, entry);
  }

  private openExpiring(keyIndex: number, entry: EntryView): Collection {
    const { scope } = this;
    const isPrimary = scope.ownership.isServing(scope.partitionOf(keyIndex));
    // The reply of a replica is discarded, and the primary serves the read.
    if (!isPrimary) scope.hasMetExpired = true;
    const leftCount = isPrimary ? this.fieldExpiry.remove(keyIndex, entry) : 0;
    const hash = this.openNext(VALUE_TYPE.HASH, this.find(keyIndex));
    return leftCount === 0 ? hash : new UnexpiredFields(hash, leftCount, scope.nowMs);
  }

  /** Reads the live entry of a key argument into the scope's view. */
  private find(keyIndex: number): EntryView {
    const { scope, lookup } = this.parts;
    return this.read(lookup.findLive(scope.partitionOf(keyIndex), keyIndex, scope.database), scope.entry);
  }

  /** Returns the view, or NO_VALUE for ABSENT. */
  private read(ref: EntryRef, view: EntryView): EntryView {
    if (ref === ABSENT) return NO_VALUE;
    const { store, readsHeads } = this.scope;
    if (readsHeads) store.readHead(ref, view);
    if (!readsHeads || this.fieldExpiry.isDue(view)) store.read(ref, view);
    return view;
  }

  private write(mutation: KeyMutation): boolean {
    if (this.writer.write(mutation)) return true;
    return this.parts.admission.refuse('none', mutation.operations.storeBytes, mutation.keyIndex);
  }

  /** Resets the rest of the state at an operation's first use, so that other operations do not pay for it. */
  private use(): void {
    if (this.replyAt !== UNUSED) return;
    this.replyAt = this.reply.length;
    this.mutationCount = 0;
    this.openCount = 0;
    this.keptCount = KEPT_COLLECTIONS;
    this.scope.store.engine.compression?.plain.releaseKept();
    this.writer.openIndex = 0;
  }
}
