/** Summarizes a range of a group's log by key. Records arrive whole and in log order, with the hybrid times of their batches. */
import { VALUE_TYPE } from '#libs/data/engine';
import {
  type EntryBodyReader,
  EVENT_KINDS,
  EventDecoder,
  EventReader,
  type EventRecord,
  type EventVisitor,
  isAwaited,
  isInTransaction,
  isRelocationRecord,
  KeyChangeVisitor,
  type KeyedBody,
  type KeyedBodyReader,
  MINORITY_EPOCH,
  type Moment,
  type NoteBodyReader,
  readRangeChange,
  removalCauseOf,
  roleOfKind,
} from '#libs/data/events';
import { ALL_DATABASES, latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import { parseInt64 } from '#libs/protocol/resp';
import { KeyChange, type KeyName } from './key-change.js';
import type { RepeatedWrites } from './repeated-writes.js';

type KeyLocation = Pick<KeyedBody, 'database' | 'keyOffset' | 'keyLength'>;

/**
 * Defines what each event kind means for conflict resolution. {@link TheirChanges} and {@link OurChanges} decide which records and
 * keys count for their side.
 */
abstract class KeyChanges extends KeyChangeVisitor implements EventVisitor {
  /** The changed keys, by `<store id>/<database>/<key>`. */
  readonly byName = new Map<string, KeyChange>();
  private readonly reader = new EventReader();
  private readonly decoder: EventDecoder = new EventDecoder(this);
  /** The hybrid time of the current batch. */
  private wallMs = 0;
  private logical = 0;
  /** The change to which the following notes belong. */
  private noted: KeyChange | undefined;
  /** Whether the last event was an entrySet whose note with the previous value has not arrived yet. */
  private isCounting = false;
  /** The value of the last entrySet, if it is an integer. */
  private number: bigint | undefined;

  /** Whether this side needs the values that were written. */
  protected abstract readonly keepsValues: boolean;

  /** Whether the event counts for this side. Called once for each record that is not a note. */
  protected abstract admit(record: EventRecord): boolean;

  /** Returns the change that the record belongs to, or undefined if the record does not count. `isLapse`: expiry or eviction. */
  protected abstract changeOf(
    record: EventRecord,
    key: KeyLocation,
    at: Moment,
    isLapse: boolean,
  ): KeyChange | undefined;

  /** Records that one database of a store, or all of them, was cleared. */
  protected abstract clear(record: EventRecord, database: number, at: Moment): void;

  /** Adds one batch of records, which a side that keeps values refers to. Throws DecodeError. */
  add(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    const { reader, decoder } = this;
    this.wallMs = wallMs;
    this.logical = logical;
    reader.open(records, offset, length);
    while (reader.advance()) {
      if (roleOfKind(reader.kind) !== 'note') {
        this.end();
        if (!this.admit(reader)) continue;
      }
      decoder.decode(reader);
    }
  }

  /** Completes the last event, which gets no more notes. Call it after the last batch. */
  end(): void {
    if (this.isCounting) this.noted?.count(undefined, undefined);
    this.isCounting = false;
    this.noted = undefined;
  }

  onEntrySet(record: EventRecord, body: EntryBodyReader): void {
    const { buffer, bodyOffset, bodyLength } = record;
    const entry = body.readEntry();
    if (entry.type !== VALUE_TYPE.STRING) return this.onElementsChanged(record, body);
    const at = this.momentOf(record);
    this.noted = this.changeOf(record, entry, at, false);
    this.noted?.set(at, this.keepsValues ? buffer.slice(bodyOffset, bodyOffset + bodyLength) : NO_BYTES);
    this.isCounting = true;
    this.number = parseInt64(buffer, entry.valueOffset, entry.valueLength);
  }

  onEntryRangeSet(record: EventRecord, body: EntryBodyReader): void {
    const entry = body.readEntry();
    const at = this.momentOf(record);
    this.noted = this.changeOf(record, entry, at, false);
    this.noted?.setRange(at, entry.expiresAtMs, this.keepsValues ? readRangeChange(record.buffer, entry) : undefined);
  }

  onEntryRemoved(record: EventRecord, body: KeyedBodyReader): void {
    const at = this.momentOf(record);
    const isLapse = removalCauseOf(record.detail) !== 'deleted';
    this.noted = this.changeOf(record, body.readKeyed(), at, isLapse);
    if (isLapse) this.noted?.lapse(at);
    else this.noted?.remove(at);
  }

  onEntryExpirySet(record: EventRecord, body: KeyedBodyReader): void {
    const at = this.momentOf(record);
    const keyed = body.readKeyed();
    this.noted = this.changeOf(record, keyed, at, false);
    this.noted?.setExpiry(at, keyed.timeMs);
  }

  onShardCleared(record: EventRecord, database: number): void {
    this.clear(record, database, this.momentOf(record));
  }

  onChangeNoted({ buffer }: EventRecord, body: NoteBodyReader): void {
    const { noted } = this;
    if (noted === undefined) return;
    const origin = body.readOrigin();
    if (origin !== undefined) return noted.repeats(origin);
    if (!this.isCounting) return;
    this.isCounting = false;
    const { hasValue, isLeftOut, valueOffset, valueLength } = body.readNote();
    if (hasValue) noted.count(parseInt64(buffer, valueOffset, valueLength), this.number);
    // A key that did not exist counts as 0.
    else noted.count(isLeftOut ? undefined : 0n, this.number);
  }

  onCollectionUnit(record: EventRecord, body: EntryBodyReader): void {
    this.onElementsChanged(record, body);
  }

  onCollectionRelinked(record: EventRecord, body: EntryBodyReader): void {
    this.onElementsChanged(record, body);
  }

  onElementsChanged(record: EventRecord, body: EntryBodyReader): void {
    const at = this.momentOf(record);
    this.noted = this.changeOf(record, body.readEntry(), at, false);
    this.noted?.changeCollection(at);
  }

  private momentOf({ epoch, sequence }: EventRecord): Moment {
    return { wallMs: this.wallMs, logical: this.logical, epoch, sequence };
  }
}

/** The changes that a former primary of the group made and that the current primary does not have. */
export class TheirChanges extends KeyChanges {
  /** The number of records that were dropped because their operations never got the required acknowledgements, or were repeated. */
  unacknowledged = 0;
  /** Whether the records include a transaction that may have been acknowledged. Transactions are never adopted. */
  hasTransaction = false;
  protected readonly keepsValues = true;
  /** The keys that a transaction has changed, acknowledged or not, and that no plain command has deleted since. */
  private readonly transactionKeys = new Set<string>();

  /**
   * `ours` identifies the changes that have already arrived through another node; they are skipped. It also shows whether
   * awaited records may have been acknowledged. Without it every record counts, which yields the keys to track.
   */
  constructor(
    private readonly ours?: OurChanges,
    private readonly writes?: RepeatedWrites,
  ) {
    super();
  }

  protected admit(record: EventRecord): boolean {
    if (isRelocationRecord(record)) return false;
    const isUnacknowledged = this.isUnacknowledged(record);
    if (isUnacknowledged) this.unacknowledged++;
    else if (record.kind === EVENT_KINDS.transactionAdvanced) this.hasTransaction = true;
    // Later plain commands may build on an unacknowledged transaction, so its keys are still needed.
    return !isUnacknowledged || isInTransaction(record);
  }

  protected changeOf(record: EventRecord, location: KeyLocation, at: Moment, isLapse: boolean): KeyChange | undefined {
    const { byName, ours } = this;
    const name = nameOf(record, location);
    if ((ours?.byName.get(name)?.contains.get(at.epoch) ?? 0) >= at.sequence) return undefined;
    // Expiry and eviction matter only for a key that a client changed on that node.
    if (isLapse) return byName.get(name);
    this.trackTransaction(record, name);
    if (this.isUnacknowledged(record)) return undefined;
    if (isInTransaction(record)) this.hasTransaction = true;
    let change = byName.get(name);
    if (change === undefined) {
      const { storeId, partition, buffer } = record;
      const { database, keyOffset, keyLength } = location;
      const key = buffer.slice(keyOffset, keyOffset + keyLength);
      change = new KeyChange({ storeId, partition, database, key }, at);
      byName.set(name, change);
    }
    this.attribute(change, name, record);
    return change;
  }

  /** Removes only the keys that were changed earlier in the range. The other cleared keys are unknown here, so they are kept. */
  protected clear(record: EventRecord, database: number, at: Moment): void {
    const isUnacknowledged = this.isUnacknowledged(record);
    if (isInTransaction(record) && !isUnacknowledged) this.hasTransaction = true;
    for (const [name, change] of this.byName) {
      if (!isCleared(change.name, record.storeId, database)) continue;
      this.trackTransaction(record, name);
      if (isUnacknowledged) continue;
      this.attribute(change, name, record);
      change.remove(at);
    }
  }

  private attribute(change: KeyChange, name: string, { sequence }: EventRecord): void {
    const write = this.writes?.at(sequence);
    if (write !== undefined && !change.writes.has(write)) {
      change.writes.add(write);
      write.unsettledKeys++;
    }
    change.involvesTransaction = this.transactionKeys.has(name);
  }

  /** A plain write such as INCR may depend on the value that a transaction has left. A plain deletion does not. */
  private trackTransaction(record: EventRecord, name: string): void {
    const isDeletion = record.kind === EVENT_KINDS.entryRemoved || record.kind === EVENT_KINDS.shardCleared;
    if (isInTransaction(record)) this.transactionKeys.add(name);
    else if (isDeletion) this.transactionKeys.delete(name);
  }

  /** The steps of a two-phase commit have no flag, because they always wait for a majority. */
  private isUnacknowledged(record: EventRecord): boolean {
    if (this.writes?.at(record.sequence)?.state === 'repeated') return true;
    if (this.ours?.hasMinorityEpoch ?? true) return false;
    return isAwaited(record) || record.kind === EVENT_KINDS.transactionAdvanced;
  }
}

/** The changes that the current primary has made, since the logs diverged, to the keys that the other node also changed. */
export class OurChanges extends KeyChanges {
  /**
   * Whether an epoch began without a majority since the logs diverged. Otherwise this log has every committed record, so
   * an awaited record that only the other node has was never acknowledged.
   */
  hasMinorityEpoch = false;
  protected readonly keepsValues = false;

  /** `wanted` holds the keys to track, indexed like {@link byName}. */
  constructor(private readonly wanted: ReadonlyMap<string, { readonly name: KeyName }>) {
    super();
  }

  protected admit({ kind, detail }: EventRecord): boolean {
    if (kind === EVENT_KINDS.epochStarted && detail === MINORITY_EPOCH) this.hasMinorityEpoch = true;
    return true;
  }

  protected changeOf(record: EventRecord, key: KeyLocation, at: Moment, isLapse: boolean): KeyChange | undefined {
    const name = nameOf(record, key);
    return isLapse ? this.byName.get(name) : this.track(name, at);
  }

  protected clear({ storeId }: EventRecord, database: number, at: Moment): void {
    for (const [name, wanted] of this.wanted) {
      if (isCleared(wanted.name, storeId, database)) this.track(name, at)?.remove(at);
    }
  }

  /** Returns the key's change, creating it if necessary, or undefined if the key is not wanted. */
  private track(name: string, at: Moment): KeyChange | undefined {
    const known = this.byName.get(name);
    const wanted = this.wanted.get(name);
    if (known !== undefined || wanted === undefined) return known;
    const change = new KeyChange(wanted.name, at);
    this.byName.set(name, change);
    return change;
  }
}

/** Returns the index of a record's key in `byName`. */
export function nameOf({ storeId, buffer }: EventRecord, { database, keyOffset, keyLength }: KeyLocation): string {
  return `${storeId}/${database}/${latin1Text(buffer, keyOffset, keyLength)}`;
}

function isCleared(name: KeyName, storeId: number, database: number): boolean {
  return name.storeId === storeId && (database === ALL_DATABASES || database === name.database);
}
