import { EntryView, type EntryRef } from '#libs/data/engine';
import { DiskError } from '#libs/foundation/ports';
import { diskKey, diskName } from './disk-keys.js';
import { FetchedValues, type WantedValue } from './fetched-values.js';
import type { StoreTier } from './store-tier.js';

/** What a copy of a partition has asked the disk for: the values of the piece that comes next. */
export class TierSnapshot {
  /** How often in a row values could not be read, and why the last time. */
  failures = 0;
  error: DiskError | undefined;
  private readonly entry = new EntryView();
  private fetched: FetchedValues | undefined;
  private isWaiting = false;
  private onFetched: () => void = () => undefined;

  /**
   * As {@link StoreTier.scan}, with the value of each entry on disk. Undefined while values are on their way, when nothing was
   * visited: to be called again. What is visited is as it is now, wherever it was when its value was asked for.
   */
  scan(
    tier: StoreTier,
    partition: number,
    database: number,
    fromPrefix: number,
    maxEntries: number,
    visit: (ref: EntryRef, value: Uint8Array | undefined) => void,
  ): number | undefined {
    if (this.isWaiting) return undefined;
    const { entry } = this;
    const wantedOf = (ref: EntryRef): WantedValue => {
      tier.read(-ref, entry);
      const { buffer, keyOffset, keyLength, version, valueLength: length } = entry;
      const key = diskKey(tier.storeId, partition, database, buffer, keyOffset, keyLength);
      return { diskKey: key, name: diskName(key), version, length };
    };
    const wanted: WantedValue[] = [];
    tier.scan(partition, database, fromPrefix, maxEntries, (ref) => {
      if (ref < 0) wanted.push(wantedOf(ref));
    });
    if (this.hasFailed(wanted)) {
      this.isWaiting = true;
      tier.disk.whenToRetry(() => this.waitingEnds());
      return undefined;
    }
    if (!this.hasAll(wanted)) {
      const fetched = new FetchedValues(tier.disk, wanted);
      this.fetched = fetched;
      this.isWaiting = fetched.begin(() => this.waitingEnds());
      if (this.isWaiting || !this.hasAll(wanted)) return undefined;
    }
    const { fetched } = this;
    this.fetched = undefined;
    this.failures = 0;
    return tier.scan(partition, database, fromPrefix, maxEntries, (ref) => {
      visit(ref, ref < 0 ? (fetched?.take(wantedOf(ref)) as Uint8Array) : undefined);
    });
  }

  /** True where values are on their way: `callback` comes when they are there, or may be asked for again. */
  awaits(callback: () => void): boolean {
    this.onFetched = this.isWaiting ? callback : () => undefined;
    return this.isWaiting;
  }

  /** Whether a value could not be read that is still needed. What has changed meanwhile may be missing on disk. */
  private hasFailed(wanted: readonly WantedValue[]): boolean {
    const found = wanted.map((value) => this.fetched?.take(value)).find((value) => value instanceof DiskError);
    if (found === undefined) return false;
    this.fetched = undefined;
    this.error = found;
    this.failures++;
    return true;
  }

  private waitingEnds(): void {
    const { onFetched } = this;
    this.isWaiting = false;
    // Whoever is busy with a piece when the next values come has not asked to be called again.
    this.onFetched = () => undefined;
    onFetched();
  }

  private hasAll(wanted: readonly WantedValue[]): boolean {
    return wanted.every((value) => this.fetched?.take(value) instanceof Uint8Array);
  }
}
