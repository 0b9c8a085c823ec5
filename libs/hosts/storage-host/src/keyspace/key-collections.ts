/** Opens the collections of key arguments, and admits and applies their mutations. */
import { ABSENT, type Collection, dropReply, type EntryRef, type Mutation } from '#libs/commands';
import type { CollectionType } from '#libs/data/engine';
import { assert } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { CollectionWriter } from './collection-writer.js';
import { KeyMutation } from './key-mutation.js';
import type { KeyWriterParts } from './key-writer.js';
import { MutationAdmission } from './mutation-admission.js';
import { OpenCollections } from './open-collection.js';

/** A command can prepare this many mutations at once. */
const MAX_OPEN_MUTATIONS = 2;
const UNUSED = -1;

export class KeyCollections {
  readonly writer: CollectionWriter;
  private readonly admission: MutationAdmission;
  private readonly opened = new OpenCollections();
  private readonly mutations = Array.from({ length: MAX_OPEN_MUTATIONS }, () => new KeyMutation());
  private mutationCount = 0;
  /** The reply's length when the operation first used a collection. */
  private replyAt = UNUSED;

  constructor(
    private readonly parts: KeyWriterParts,
    private readonly reply: ReplyWriter,
  ) {
    this.writer = new CollectionWriter(parts);
    this.admission = new MutationAdmission(parts.scope, parts.admission, parts.events, parts.pressured);
  }

  /** Prepares for the next operation. */
  reset(): void {
    this.replyAt = UNUSED;
  }

  /** Returns undefined if the entry has another type. */
  open(ref: EntryRef, type: CollectionType): Collection | undefined {
    const { store, entry } = this.parts.scope;
    this.use();
    if (ref === ABSENT) return this.opened.open(store.engine.collections, type, undefined);
    store.read(ref, entry);
    return entry.type === type ? this.opened.open(store.engine.collections, type, entry) : undefined;
  }

  begin(keyIndex: number, type: CollectionType, isReplacing: boolean, expiresAtMs: number): Mutation {
    this.use();
    assert(this.mutationCount < MAX_OPEN_MUTATIONS, 'a command prepares too many mutations at once');
    const mutation = this.mutations[this.mutationCount++];
    mutation.begin(keyIndex, type, isReplacing, expiresAtMs);
    return mutation;
  }

  mutate(first: KeyMutation, second: KeyMutation | undefined): boolean {
    const { reply } = this;
    const errorAt = reply.length;
    const isApplied = this.admission.admit(first, second) && this.write(first) && this.write(second);
    if (!isApplied) dropReply(reply, this.replyAt, errorAt);
    this.mutationCount = 0;
    first.operations.clear();
    second?.operations.clear();
    return isApplied;
  }

  private write(mutation: KeyMutation | undefined): boolean {
    if (mutation === undefined || this.writer.write(mutation)) return true;
    return this.parts.admission.refuse('none', mutation.operations.storeBytes, mutation.keyIndex);
  }

  /** Resets the rest of the state at an operation's first use, so that other operations do not pay for it. */
  private use(): void {
    if (this.replyAt !== UNUSED) return;
    this.replyAt = this.reply.length;
    this.mutationCount = 0;
    this.opened.reset();
  }
}
