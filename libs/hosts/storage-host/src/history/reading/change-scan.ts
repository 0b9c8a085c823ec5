/** Lists the changes in one database of a shard that a filter selects, in the order of their keys. */
import type { ChangesPage, ChangesStep, ListedChange } from '#libs/commands';
import { isByRelocation, isStagingKey } from '#libs/data/events';
import {
  clearedRow,
  databaseRange,
  isInPeriod,
  isPartKey,
  keyAfterVersion,
  KeySelection,
  readVersion,
  readVersionKey,
  versionRow,
} from '#libs/data/history';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import { globMatch } from '#libs/protocol/resp';
import type { HistoryAuthors } from './history-authors.js';
import { isLastPage } from '../storage/history-disk.js';
import { type EntryPlace, flushesOf, isListed, isWithin, listed } from './history-reader.js';
import type { VersionLayers } from '../storage/layers/version-layers.js';
import type { Task } from '../storage/task.js';
import type { MovedKeys } from '../storage/moved-keys.js';

/** A read after a seek is short, and further ones grow up to the limit. */
const FIRST_ENTRIES = 8;
const READ = { maxEntries: 512, maxBytes: 128 * 1024 };
const MAX_READS_PER_STEP = 12;

export class ChangeScan {
  constructor(
    private readonly layers: VersionLayers,
    private readonly authors: HistoryAuthors,
  ) {}

  *step(place: EntryPlace, step: ChangesStep): Task<ChangesPage> {
    const { store, partition, database } = place;
    const { from, filter, count } = step;
    if (from === 'flushes') return yield* this.flushes(place, step);
    const range = databaseRange(store.storeId, partition, database);
    if (from !== undefined && !isWithin(range, from)) return { changes: [], next: undefined };
    const selection = new KeySelection(range, step.pattern);
    const changes: Omit<ListedChange, 'author'>[] = [];
    let next: Uint8Array | undefined = from ?? selection.range.from;
    let maxEntries = FIRST_ENTRIES;
    for (let reads = 0; next !== undefined && reads < MAX_READS_PER_STEP && changes.length < count; reads++) {
      const limits = { ...READ, maxEntries };
      const rows: readonly OrderedEntry[] = yield* this.layers.page(
        { from: next, to: selection.range.to },
        limits,
        filter.fromMs,
      );
      const candidates = rows.flatMap((row) => candidateOf(row, step, store.moved));
      changes.push(...candidates.filter(yield* this.authors.selector(place, filter, candidates)));
      if (isLastPage(rows, limits)) next = undefined;
      else {
        const { key } = rows[rows.length - 1];
        const last = readVersionKey(key);
        const hasPrefix = selection.compare(last.key) === 0;
        next = last.ms >= filter.fromMs && matches(step, last.key) ? keyAfterVersion(key) : selection.after(last);
        maxEntries = hasPrefix ? Math.min(4 * maxEntries, READ.maxEntries) : FIRST_ENTRIES;
      }
    }
    if (changes.length > count) next = changes[count - 1].next;
    return { changes: yield* this.authors.describe(place, changes.slice(0, count)), next };
  }

  private *flushes(place: EntryPlace, { filter, count }: ChangesStep): Task<ChangesPage> {
    const clears = flushesOf(place);
    const selected = clears.filter(yield* this.authors.selector(place, filter, clears));
    const fromMs = selected.at(-count)?.ms ?? 0;
    const rows = selected
      .filter(({ ms }) => ms >= fromMs)
      .map((each) => ({ ...clearedRow(each), key: undefined, next: each.signature ?? NO_BYTES }));
    return { changes: yield* this.authors.describe(place, rows), next: undefined };
  }
}

function candidateOf(
  { key, value }: OrderedEntry,
  step: ChangesStep,
  moved: MovedKeys,
): Omit<ListedChange, 'author'>[] {
  if (isPartKey(key)) return [];
  const place = readVersionKey(key);
  // The entries that existed when the history began are no changes.
  if ((place.ms === 0 && !step.listsFound) || !isInPeriod(step.filter, place) || !matches(step, place.key)) return [];
  if (isStagingKey(place.key, { database: place.database, keyOffset: 0, keyLength: place.key.length })) return [];
  const version = readVersion(key, value);
  if (!step.listsFound && (place.ms <= moved.untilMs(place.key) || isByRelocation(version.signature))) return [];
  return isListed(version) ? [{ ...versionRow(listed(version)), key: place.key, next: keyAfterVersion(key) }] : [];
}

function matches({ pattern }: ChangesStep, key: Uint8Array): boolean {
  return pattern === undefined || globMatch(pattern, key, 0, key.length);
}
