/** Looks up the authors of versions and flushes. */
import { type AuthoredRow, type ChangeAuthor, type CommandTable, exec, isScriptCall } from '#libs/commands';
import {
  AUTHOR_ID_BYTES,
  type AuthorDetails,
  authorIdAt,
  decodeAuthorDetails,
  FIRST_CLIENT_AUTHOR,
  readSignature,
  SERVER_AUTHORS,
  type ServerAuthor,
} from '#libs/data/events';
import {
  AUTHORS_DATABASE,
  type ChangeFilter,
  entryPrefix,
  type HistoryRow,
  isInPeriod,
  type KnownAuthors,
  LATEST,
  namesAuthor,
  readVersion,
  selects,
  type SignedChange,
  versionsUpTo,
} from '#libs/data/history';
import { RecentMap } from '#libs/foundation/kernel';
import type { VersionLayers } from '../storage/layers/version-layers.js';
import type { ShardPlace } from '../storage/store-history.js';
import type { Task } from '../storage/task.js';

const CACHED_AUTHORS = 16_384;
const ONE_VERSION = { maxEntries: 1, maxBytes: 1 };
const NO_AUTHORS: KnownAuthors = new Map();

export class HistoryAuthors {
  /** An id means the same author in all shards. */
  private readonly cached = new RecentMap<number, AuthorDetails>(CACHED_AUTHORS);

  constructor(
    private readonly layers: VersionLayers,
    private readonly commands: CommandTable,
  ) {}

  /** Returns the filter as a predicate, which is valid for these changes only. */
  *selector(
    place: ShardPlace,
    filter: ChangeFilter,
    changes: readonly SignedChange[],
  ): Task<(change: SignedChange) => boolean> {
    const candidates = namesAuthor(filter) ? changes.filter((change) => isInPeriod(filter, change)) : [];
    const authors = candidates.length === 0 ? NO_AUTHORS : yield* this.load(place, candidates);
    return (change) => selects(filter, change, authors);
  }

  *describe<Row extends HistoryRow>(place: ShardPlace, rows: readonly Row[]): Task<(Row & AuthoredRow)[]> {
    const authors = yield* this.load(place, rows);
    return rows.map((row) => ({ ...row, author: this.authorOf(row, authors) }));
  }

  private *load({ store, partition }: ShardPlace, changes: readonly SignedChange[]): Task<KnownAuthors> {
    const authors = new Map<number, AuthorDetails | undefined>();
    for (const { signature } of changes) {
      const id = signature === undefined ? 0 : authorIdAt(signature, 0);
      if (signature === undefined || id < FIRST_CLIENT_AUTHOR || authors.has(id)) continue;
      if (this.cached.get(id) === undefined) {
        const prefix = entryPrefix(store.storeId, partition, AUTHORS_DATABASE, signature, 0, AUTHOR_ID_BYTES);
        for (const { key, value } of yield* this.layers.page(versionsUpTo(prefix, LATEST), ONE_VERSION)) {
          const details = readVersion(key, value).value;
          if (details !== undefined) this.cached.set(id, decodeAuthorDetails(details));
        }
      }
      authors.set(id, this.cached.get(id));
    }
    return authors;
  }

  private authorOf({ cause, signature }: HistoryRow, authors: KnownAuthors): ChangeAuthor | undefined {
    if (cause === 'expired') return { kind: 'expiry' };
    if (cause === 'evicted') return { kind: 'eviction' };
    if (signature === undefined) return undefined;
    const { authorId, commandId } = readSignature(signature);
    const details = authors.get(authorId);
    if (details === undefined) {
      const kind = (Object.keys(SERVER_AUTHORS) as ServerAuthor[]).find((name) => SERVER_AUTHORS[name] === authorId);
      return kind && { kind };
    }
    const { commands } = this;
    const outer = commands.byName(details.via);
    // The steps of any other command are not the client's own commands.
    if (outer !== undefined && outer !== exec && !isScriptCall(outer))
      return { kind: 'client', ...details, command: outer.name, via: '' };
    return { kind: 'client', ...details, command: commands.byId(commandId)?.name ?? '' };
  }
}
