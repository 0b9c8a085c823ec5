/** Removes the expired fields of hashes. Only a primary does so; its replicas receive the removals as events. */
import { KEEP_TTL } from '#libs/commands';
import { ElementView, type EntryView, VALUE_TYPE } from '#libs/data/engine';
import type { EventBatch } from '#libs/data/events';
import type { CollectionWriter } from './collection-writer.js';
import { KeyMutation } from './key-mutation.js';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';

/** One call removes at most this many fields, apart from those that the request names. */
const MAX_FIELDS_PER_CALL = 256;

export class FieldExpiry {
  private readonly mutation = new KeyMutation();
  private readonly field = new ElementView();

  constructor(
    private readonly scope: OperationScope,
    private readonly admission: WriteAdmission,
    private readonly writer: CollectionWriter,
    private readonly events: EventBatch,
  ) {}

  /** Whether the entry is a hash with an expired field. */
  isDue({ type, buffer, valueOffset, valueLength }: EntryView): boolean {
    if (type !== VALUE_TYPE.HASH) return false;
    const { store, nowMs } = this.scope;
    return store.hasPassed(store.engine.collections.hashes.nextExpiryMs(buffer, valueOffset, valueLength), nowMs);
  }

  /** Removes expired fields from the key's entry, for which {@link isDue} holds. Returns how many are left. */
  remove(keyIndex: number, hash: EntryView): number {
    const { mutation, field, admission } = this;
    const { store, nowMs } = this.scope;
    const { hashes } = store.engine.collections;
    const expiredCount = hashes.countExpired(hash, nowMs);
    // The next of the other fields may expire at any moment.
    store.nextExpiryMs = Math.min(store.nextExpiryMs, nowMs + 1);
    // An empty replacement deletes a hash of any size at once.
    const isAll = expiredCount === hashes.count(hash);
    mutation.begin(keyIndex, VALUE_TYPE.HASH, isAll, KEEP_TTL);
    mutation.notify('hexpired');
    mutation.isExpiry = true;
    for (let rank = 0; !isAll && rank < Math.min(expiredCount, MAX_FIELDS_PER_CALL); rank++) {
      hashes.readExpiring(hash, rank, field);
      mutation.remove(field.keyBuffer, field.keyOffset, field.keyLength);
    }
    if (!isAll && expiredCount > MAX_FIELDS_PER_CALL) this.removeNamedFields(hash);
    // Expiry is not the operation's own change, so the operation may still wait and run again.
    const { hasChanged } = admission;
    this.events.signer.asServer('expiry', store.definition, () => this.writer.write(mutation));
    admission.hasChanged = hasChanged;
    return isAll ? 0 : expiredCount - mutation.removed;
  }

  /** A command that overwrites or removes an expired field must count it as absent, so these cannot wait their turn. */
  private removeNamedFields(hash: EntryView): void {
    const { mutation, field } = this;
    const { store, nowMs, request } = this.scope;
    const { buffer, offsets, lengths } = request;
    for (let i = mutation.keyIndex + 1; i < request.count; i++) {
      const isFound = store.engine.collections.hashes.find(hash, buffer, offsets[i], lengths[i], field);
      if (isFound && field.score !== 0 && field.score <= nowMs) mutation.remove(buffer, offsets[i], lengths[i]);
    }
  }
}
