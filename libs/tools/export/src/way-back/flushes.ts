/** The flushes in a page of changes. HyperCache flushes each partition separately, which Redis can only do key by key. */
import { type ChangeId, ChangeReader, compareIds } from '#libs/data/change-feed';
import { ALL_DATABASES } from '#libs/foundation/kernel';

const placeOf = (partition: number, database: number): number => partition * (ALL_DATABASES + 1) + database;

export class Flushes {
  private readonly last = new Map<number, ChangeId>();

  constructor(changes: Uint8Array, isCopied: (change: ChangeReader) => boolean) {
    const change = new ChangeReader();
    for (change.open(changes); change.advance();) {
      if (change.cause !== 'cleared' || isCopied(change)) continue;
      this.last.set(placeOf(change.partition, change.database), change.id);
    }
  }

  get isEmpty(): boolean {
    return this.last.size === 0;
  }

  lastOf(partition: number, database: number): ChangeId | undefined {
    const own = this.last.get(placeOf(partition, database));
    const all = this.last.get(placeOf(partition, ALL_DATABASES));
    return own === undefined || (all !== undefined && compareIds(own, all) < 0) ? all : own;
  }

  /** Whether a later flush removes the change's key. */
  undoes(change: ChangeReader): boolean {
    const last = this.lastOf(change.partition, change.database);
    return last !== undefined && compareIds(change, last) < 0;
  }
}
