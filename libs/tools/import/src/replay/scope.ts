/** Which databases of the source are replayed, and where they are in the target. */
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import { counted, type Place, ToolError } from '#libs/tools/client';
import { placesOf } from '#libs/tools/keys';

export class Scope {
  /** The places that the replay makes equal to the source. */
  readonly places: readonly Place[];

  constructor(
    readonly store: string,
    /** The only database to replay. */
    readonly database: number | undefined,
  ) {
    const isOne = store === 'default' && database !== undefined;
    this.places = isOne ? [{ store, database }] : placesOf(store);
    if (isOne && database >= DATABASE_COUNT) throw this.noPlaceFor(database);
  }

  /** The place of the keys that record the position. The last database is the one least likely to be in use. */
  get markerPlace(): Place {
    return this.places.at(-1)!;
  }

  /** Says that the places have this many keys. */
  describeKeys(keys: number): string {
    const where = this.store === 'default' && this.database !== undefined ? `database ${this.database} of ` : '';
    return `${where}the store ${this.store} has ${counted(keys, 'key')}`;
  }

  /** Returns undefined for a database that is left out. Throws for one that the target cannot hold. */
  placeOf(database: number): Place | undefined {
    if (this.database !== undefined) return database === this.database ? this.places[0] : undefined;
    if (database >= this.places.length) throw this.noPlaceFor(database);
    return this.places[database];
  }

  private noPlaceFor(database: number): ToolError {
    const problem =
      this.store === 'default'
        ? `HyperCache has 0 to ${DATABASE_COUNT - 1}; import each with --database, and this one into a named store with --store`
        : `the store ${this.store} has only one; choose it with --database`;
    return new ToolError(`the source uses database ${database}, but ${problem}`);
  }
}
