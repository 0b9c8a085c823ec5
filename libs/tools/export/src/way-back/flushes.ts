/** The flushes in a page of changes. HyperCache flushes each partition separately, which Redis can only do key by key. */
import { type ChangeId, ChangeReader, compareIds } from '#libs/data/change-feed';
import { ALL_DATABASES, DATABASE_COUNT } from '#libs/foundation/kernel';

export class Flushes {
  private readonly last = new Map<number, ChangeId>();

  constructor(changes: Uint8Array, isCopied: (change: ChangeReader) => boolean) {
    const change = new ChangeReader();
    for (change.open(changes); change.advance();) {
      if (change.cause !== 'cleared' || isCopied(change)) continue;
      for (let database = 0; database < DATABASE_COUNT; database++) {
        if (change.database === ALL_DATABASES || change.database === database)
          this.last.set(change.partition * DATABASE_COUNT + database, change.id);
      }
    }
  }

  get isEmpty(): boolean {
    return this.last.size === 0;
  }

  lastOf(partition: number, database: number): ChangeId | undefined {
    return this.last.get(partition * DATABASE_COUNT + database);
  }

  /** Whether a later flush removes the change's key. */
  undoes(change: ChangeReader): boolean {
    const last = this.lastOf(change.partition, change.database);
    return last !== undefined && compareIds(change, last) < 0;
  }
}
