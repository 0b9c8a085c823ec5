/** Which databases of the source are replayed, and where they are in the target. */
import { type Connection, counted, type Place, ToolError } from '#libs/tools/client';
import { checkStoreNames, listStores, missingDatabaseText, placesOf, type StoreFields } from '#libs/tools/keys';

export interface ScopeOptions {
  readonly store: string;
  /** Imports only this database. It becomes database 0 of a named store, unless that is the user's own. */
  readonly database?: number | undefined;
  /** Whether the user is confined to the store, and has named none. */
  readonly isOwnStore?: boolean;
}

/** The markers' database in the store `default`, which is unlikely to be in use. It must not move if `databases` is raised. */
const MARKER_DATABASE = 15;

export class Scope {
  readonly store: string;
  /** The only database to replay. */
  readonly database: number | undefined;
  /** The places that the replay makes equal to the source. */
  readonly places: readonly Place[];
  /** The place of the keys that record the position. */
  readonly markerPlace: Place;

  private constructor(
    readonly definition: StoreFields,
    { store, database, isOwnStore = false }: ScopeOptions,
  ) {
    const all = placesOf(definition);
    this.store = store;
    this.database = database;
    this.places = database === undefined ? all : [placeIn(all, store === 'default' || isOwnStore ? database : 0)];
    this.markerPlace = this.places[store === 'default' ? Math.min(MARKER_DATABASE, this.places.length - 1) : 0];
  }

  /** Throws if the target lacks the store or the database. */
  static async open(target: Connection, options: ScopeOptions): Promise<Scope> {
    const stores = await listStores(target);
    checkStoreNames([options.store], stores, target.server.name);
    return new Scope(
      stores.find(({ name }) => name === options.store)!,
      options,
    );
  }

  /** Says that the places have this many keys. */
  describeKeys(keys: number): string {
    const where = this.database === undefined ? '' : `database ${this.places[0].database} of `;
    return `${where}the store ${this.store} has ${counted(keys, 'key')}`;
  }

  /** Returns undefined for a database that is left out. Throws for one that the target cannot hold. */
  placeOf(database: number): Place | undefined {
    if (this.database === undefined) return placeIn(this.places, database);
    return database === this.database ? this.places[0] : undefined;
  }
}

function placeIn(places: readonly Place[], database: number): Place {
  if (database < places.length) return places[database];
  const choice = 'or import this one into a named store with --database and --store';
  throw new ToolError(`the source uses ${missingDatabaseText(database, places)}, ${choice}`);
}
