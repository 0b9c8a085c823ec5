/**
 * Counts the hashes in which a field has an expiry, by partition and database. The counts follow the bytes of the stored
 * values, so code that changes a value in place must count its entry out before the change and in again afterwards.
 */
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { hasFieldExpiry } from '../collections/hash.js';
import { DatabaseCounts } from '../database-counts.js';
import { type EntryHeader, VALUE_TYPE } from '../records/record.js';

export class ExpiringHashes {
  /** Created on first use, because most stores have no such hash. */
  private counts: DatabaseCounts | undefined = undefined;

  constructor(private readonly partitionCount: number) {}

  get isUsed(): boolean {
    return this.counts !== undefined;
  }

  /** Counts an entry in or out, if it is such a hash. */
  track(partition: number, buffer: Uint8Array, header: EntryHeader, change: 1 | -1): void {
    if (isExpiringHash(buffer, header)) this.add(partition, header.database, change);
  }

  add(partition: number, database: number, change: number): void {
    this.counts ??= new DatabaseCounts(this.partitionCount);
    this.counts.add(partition, database, change);
  }

  count(partition: number, database: number = ALL_DATABASES): number {
    const { counts } = this;
    if (counts === undefined) return 0;
    if (database !== ALL_DATABASES) return counts.of(partition, database);
    return counts.used().reduce((sum, each) => sum + counts.of(partition, each), 0);
  }
}

export function isExpiringHash(buffer: Uint8Array, { type, valueOffset, valueLength }: EntryHeader): boolean {
  return type === VALUE_TYPE.HASH && valueLength > 0 && hasFieldExpiry(buffer, valueOffset, valueLength);
}
