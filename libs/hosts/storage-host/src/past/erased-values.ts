/**
 * Decides which values of a past moment HISTORY-FORGET has erased since. A marker spares only the value that a key still had at the
 * marker's time, so a matching key counts as erased unless the log proves that it did not change until then.
 */
import type { CutKey } from '#libs/commands';
import { ErasedKeys, lastMarkerMs, raiseSince, type TableStore } from '#libs/control/cluster';
import { EVENT_KINDS, type EventRecord, keyOfRecord } from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';

export class ErasedValues {
  private readonly erased: ErasedKeys;
  /** The keys that changed before a marker that matches them, by database and Latin-1 text. */
  private readonly changed = new Set<string>();
  /** By partition, the time of the first flush after the moment. */
  private readonly flushedAtMs = new Map<number, number>();

  constructor(
    private readonly store: TableStore,
    private readonly atMs: number,
  ) {
    this.erased = new ErasedKeys(store);
  }

  /** Call this for each of the store's records that the moment does not include. */
  noteLater(record: EventRecord, wallMs: number): void {
    const { kind, partition, buffer } = record;
    if (wallMs > lastMarkerMs(this.store)) return;
    if (kind === EVENT_KINDS.shardCleared && !this.flushedAtMs.has(partition)) this.flushedAtMs.set(partition, wallMs);
    const found = keyOfRecord(record);
    if (found === undefined) return;
    const key = buffer.subarray(found.keyOffset, found.keyOffset + found.keyLength);
    if (this.erased.untilMs(found.database, key, wallMs) > 0) this.changed.add(nameOf(found.database, key));
  }

  /** `knownUntilMs` is the time up to which the log has every change of the key's group. */
  has(partition: number, { database, key, value, expiresAtMs }: CutKey, knownUntilMs: number): boolean {
    const { store, atMs } = this;
    if (this.changed.size > 0 && this.changed.has(nameOf(database, key))) return true;
    const untilMs = this.erased.untilMs(database, key, atMs);
    if (untilMs === 0) return false;
    const mayHaveMoved = raiseSince(store, atMs) !== undefined || (store.placement?.atMs ?? 0) >= atMs;
    const endsMs = [
      expiresAtMs,
      this.flushedAtMs.get(partition) ?? 0,
      ...((value.type === 'hash' && value.expiries) || []),
    ];
    return mayHaveMoved || knownUntilMs < untilMs || endsMs.some((ms) => ms > 0 && ms <= untilMs);
  }
}

function nameOf(database: number, key: Uint8Array): string {
  return `${database}/${latin1Text(key, 0, key.length)}`;
}
