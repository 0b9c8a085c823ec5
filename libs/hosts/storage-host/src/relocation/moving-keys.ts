/**
 * The keys that a survey has found to move, and those that have been written since. A copy with the same prefixes reads
 * this list, so its pause does not grow with the store. The list may name keys that no longer exist.
 */
import { isSamePlacement, slotPrefixesOf } from '#libs/control/cluster';
import { SCAN_END } from '#libs/data/engine';
import type { DatabaseKey } from '#libs/data/events';
import { nameOfKey } from '#libs/data/history';
import { slotOfKey, type SlotPrefixes } from '#libs/foundation/kernel';
import type { ChangeObserver } from '../stores/change-observer.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Beyond this size, there is no list, and the copy scans the store. */
const MAX_BYTES = 16 * 1024 * 1024;
const KEY_OVERHEAD_BYTES = 192;

interface Listing {
  readonly keys: Map<string, DatabaseKey>;
  /** The scan has no gap before this cursor. */
  scannedTo: number;
}

export class MovingKeys implements ChangeObserver {
  usedAtMs = 0;
  private readonly prefixes: SlotPrefixes | undefined;
  private readonly switches: number;
  private readonly byPartition = new Map<number, Listing>();
  private bytes = 0;

  constructor(
    private readonly store: StoreShards,
    private readonly together: readonly string[],
  ) {
    this.prefixes = slotPrefixesOf({ ...store.definition, together });
    this.switches = store.homes?.placement.switches ?? 0;
    store.observers = [...store.observers, this];
  }

  isFor(together: readonly string[]): boolean {
    return this.switches === (this.store.homes?.placement.switches ?? 0) && isSamePlacement(this.together, together);
  }

  homeOf(key: Uint8Array, offset: number, length: number): number {
    return this.store.partitionOfSlot(slotOfKey(key, offset, length, this.prefixes));
  }

  /** Each survey lists a partition anew, because another primary may have changed it since the last. */
  begin(partition: number): void {
    for (const { key } of this.byPartition.get(partition)?.keys.values() ?? []) this.bytes -= bytesOf(key);
    if (this.bytes <= MAX_BYTES) this.byPartition.set(partition, { keys: new Map(), scannedTo: 0 });
  }

  /** Returns false if the partition has no list. */
  noteScanned(partition: number, from: number, next: number): boolean {
    const listing = this.byPartition.get(partition);
    if (listing === undefined || from > listing.scannedTo) return false;
    listing.scannedTo = Math.max(listing.scannedTo, next === SCAN_END ? Infinity : next);
    return true;
  }

  /** Returns undefined unless the partition's list is complete. */
  of(partition: number): DatabaseKey[] | undefined {
    const listing = this.byPartition.get(partition);
    return listing?.scannedTo === Infinity ? [...listing.keys.values()] : undefined;
  }

  beforeChange(partition: number, database: number, key: Uint8Array): void {
    const keys = this.byPartition.get(partition)?.keys;
    if (keys === undefined || this.homeOf(key, 0, key.length) === partition) return;
    const name = nameOfKey({ database, key });
    if (keys.has(name)) return;
    keys.set(name, { database, key: new Uint8Array(key) });
    this.bytes += bytesOf(key);
    if (this.bytes > MAX_BYTES) this.byPartition.clear();
  }

  beforeClear(): void {}

  end(): void {
    this.store.observers = this.store.observers.filter((observer) => observer !== this);
  }
}

function bytesOf(key: Uint8Array): number {
  return KEY_OVERHEAD_BYTES + 2 * key.length;
}
