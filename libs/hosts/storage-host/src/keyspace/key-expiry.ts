import { ABSENT, type EntryRef, KEEP_TTL, NO_EXPIRY } from '#libs/commands';
import type { ExpiryWriter } from './expiry-writer.js';
import type { KeyLookup } from './key-lookup.js';
import type { OperationScope } from './operation-scope.js';
import type { WriteAdmission } from './write-admission.js';

/** Applies a store's TTL rules to key arguments, and maintains the creation times on which the maximum TTL depends. */
export class KeyExpiry {
  constructor(
    private readonly scope: OperationScope,
    private readonly lookup: KeyLookup,
    private readonly admission: WriteAdmission,
    private readonly writer: ExpiryWriter,
  ) {}

  /** Changes an entry's expiry, capped at the store's maximum TTL. Returns false, with an error reply, if out of memory. */
  set(keyIndex: number, ref: EntryRef, expiresAtMs: number): boolean {
    const { store, request, nowMs, database } = this.scope;
    const partition = this.scope.partitionOf(keyIndex);
    // An entry on disk has no creation time.
    const createdAtMs = ref < 0 ? 0 : store.engine.times.createdAtMs(partition, ref);
    const expiry = store.ttlRules.atMost(expiresAtMs, createdAtMs || nowMs);
    const offset = request.offsets[keyIndex];
    const length = request.lengths[keyIndex];
    if (store.journal?.saveExpiry(store, partition, ref) !== true)
      this.scope.beforeChange(partition, database, keyIndex, ref);
    const isSet = this.writer.set(store, partition, ref, expiry, nowMs, database, request.buffer, offset, length);
    if (!isSet) return this.admission.refuseExpiry();
    this.admission.hasChanged = true;
    return true;
  }

  /** Returns the expiry to store with a new value. `requestedMs` is a time, NO_EXPIRY or KEEP_TTL. */
  forWrite(partition: number, keyIndex: number, requestedMs: number, createdAtMs: number): number {
    return requestedMs === KEEP_TTL
      ? this.currentExpiry(partition, keyIndex, createdAtMs)
      : this.applyRules(keyIndex, requestedMs, createdAtMs);
  }

  /** Returns the time from which the maximum TTL counts: the creation of the key's live entry, or else now. */
  creationTimeMs(partition: number, keyIndex: number): number {
    const { store, nowMs } = this.scope;
    if (!store.ttlRules.needCreation) return nowMs;
    const ref = this.lookup.findAgain(partition, keyIndex);
    return ref === ABSENT ? nowMs : store.engine.times.createdAtMs(partition, ref) || nowMs;
  }

  private currentExpiry(partition: number, keyIndex: number, createdAtMs: number): number {
    const { store, restoredExpiryMs } = this.scope;
    const ref = this.lookup.isFound(keyIndex)
      ? this.lookup.findAgain(partition, keyIndex)
      : this.peek(partition, keyIndex);
    if (ref === ABSENT && restoredExpiryMs === NO_EXPIRY) return this.applyRules(keyIndex, NO_EXPIRY, createdAtMs);
    return store.ttlRules.atMost(ref === ABSENT ? restoredExpiryMs : store.engine.expiresAtMs(ref), createdAtMs);
  }

  /** Finds a live entry, but leaves an expired one for the write to replace. */
  private peek(partition: number, keyIndex: number): EntryRef {
    const { store, request, database, nowMs } = this.scope;
    const { buffer, offsets, lengths } = request;
    const ref = store.entries.find(partition, database, buffer, offsets[keyIndex], lengths[keyIndex]);
    return ref === ABSENT || store.isExpired(partition, ref, nowMs) ? ABSENT : ref;
  }

  private applyRules(keyIndex: number, expiresAtMs: number, createdAtMs: number): number {
    const { scope } = this;
    const { ttlRules } = scope.store;
    if (!ttlRules.apply) return expiresAtMs;
    const { buffer, offsets, lengths } = scope.request;
    return ttlRules.expiryOfWrite(expiresAtMs, scope.nowMs, createdAtMs, buffer, offsets[keyIndex], lengths[keyIndex]);
  }
}
