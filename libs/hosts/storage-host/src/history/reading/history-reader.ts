/** Reads histories: the versions of a key, an entry as of a time, and all entries of a partition as of a time, piece by piece. */
import type { AuthoredRow, RestoreStep, UndoStep } from '#libs/commands';
import {
  type Cleared,
  clearedAfter,
  databaseRange,
  endOfMs,
  entryAt,
  entryPrefix,
  type HistoricalEntry,
  historyRows,
  isAfter,
  isPartKey,
  keyAfterEntry,
  keyAfterVersion,
  type KeyRange,
  KeySelection,
  type KeyVersion,
  LATEST,
  type Moment,
  prefixLength,
  readVersion,
  readVersionKey,
  type SignedChange,
  UndoPlan,
  versionKey,
} from '#libs/data/history';
import { VALUE_TYPE } from '#libs/data/engine';
import { isByRelocation, isStagingKey } from '#libs/data/events';
import { DecodeError, equalBytes, MAX_DATABASES } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { ShardPlace } from '../storage/store-history.js';
import type { HistoryAuthors } from './history-authors.js';
import { isLastPage } from '../storage/history-disk.js';
import type { VersionLayers } from '../storage/layers/version-layers.js';
import type { Task } from '../storage/task.js';
import type { VersionChains } from '../storage/version-chains.js';
import { NEVER_MOVED } from '../storage/moved-keys.js';

/** The limits of one piece of a scan over many entries. */
const PIECE = { maxEntries: 128, maxBytes: 128 * 1024 };
/** The limits of a read that seeks the next key with a prefix, and the most such reads for one piece. */
const SEEK = { ...PIECE, maxEntries: 4 };
const MAX_SEEKS = 32;
/** The limits of a read of one key's further versions. */
const LONG_READ = { ...PIECE, maxEntries: 1_024 };
/** When a key's versions are listed, only the length of a longer value is kept. */
const MAX_LISTED_BYTES = 1024;

export interface PieceEntry {
  readonly prefix: Uint8Array;
  readonly key: Uint8Array;
  /** The moment whose state the key gets, and that state. */
  readonly upTo: Moment;
  readonly entry: HistoricalEntry | undefined;
  readonly plan: UndoPlan | undefined;
  /** Whether a relocation has written the key's last version in this partition. */
  readonly isRelocated: boolean;
}

export interface HistoryPiece {
  readonly entries: readonly PieceEntry[];
  readonly databases?: readonly number[];
  /** The start of the next piece. Undefined after the last. */
  readonly next: Uint8Array | undefined;
}

/** The location of one entry's history. */
export interface EntryPlace extends ShardPlace {
  readonly database: number;
}

export class HistoryReader {
  constructor(
    private readonly layers: VersionLayers,
    private readonly chains: VersionChains,
    private readonly authors: HistoryAuthors,
  ) {}

  /** Reads at most `maxCount` versions, newest first. */
  *versions(place: EntryPlace, key: Uint8Array, maxCount: number): Task<readonly AuthoredRow[]> {
    const found: KeyVersion[] = [];
    const movedMs = place.store.moved.untilMs(key);
    const counts = ({ ms, signature }: SignedChange): boolean => ms > movedMs && !isByRelocation(signature);
    yield* this.chains.search(versionKey(prefixOf(place, key), LATEST), ({ version }) => {
      if (!isListed(version)) return false;
      return found.push(listed(version)) >= maxCount || !counts(version);
    });
    const rows = historyRows(found, flushesOf(place), place.database).filter(counts);
    return yield* this.authors.describe(place, rows.slice(0, maxCount));
  }

  /** The result has the value of a string, but not that of a large collection. */
  *entry(place: EntryPlace, key: Uint8Array, atMs: number): Task<HistoricalEntry | undefined> {
    const prefix = prefixOf(place, key);
    const entry =
      (yield* this.beforeMove(place, key, endOfMs(atMs))) ?? (yield* this.entryOf(place, prefix, endOfMs(atMs)));
    if (entry?.type !== VALUE_TYPE.STRING || entry.value !== undefined || entry.forgottenUntilMs !== undefined)
      return entry;
    return { ...entry, value: yield* this.chains.lock.hold(this.replayString(prefix, atMs)) };
  }

  /** Reads the target states of the matching keys of one database in a partition, starting at `from` or at the first. */
  *piece(place: EntryPlace, { from, atMs, pattern, undo }: RestoreStep): Task<HistoryPiece> {
    const { store, partition, database } = place;
    const range = databaseRange(store.storeId, partition, database);
    const entries: PieceEntry[] = [];
    if (from !== undefined && !isWithin(range, from)) return { entries, next: undefined };
    const selection = new KeySelection(range, pattern);
    const end = endOfMs(atMs);
    let next = from ?? selection.range.from;
    let limits = selection.literal.length === 0 ? PIECE : SEEK;
    for (let seeks = 0; seeks < MAX_SEEKS; seeks++) {
      const versions = yield* this.layers.page({ from: next, to: selection.range.to }, limits);
      const groups = groupsOf(versions);
      // The last entry may have more versions than this page holds.
      const last = isLastPage(versions, limits) ? undefined : groups.at(-1);
      for (const group of groups) {
        const { key, prefix } = group;
        if (!isMatchingKey(pattern, database, key)) continue;
        const plan = undo && (yield* this.plan(place, undo, group, group === last));
        const upTo = plan === undefined ? end : plan.target;
        if (upTo === undefined) continue;
        const older = group.versions.filter((version) => !isAfter(version, upTo));
        const entry =
          (yield* this.beforeMove(place, key, upTo, group === last ? undefined : group.versions)) ??
          (group === last ? yield* this.entryOf(place, prefix, upTo) : entryIn(place, older, upTo));
        entries.push({ key, prefix, upTo, entry, plan, isRelocated: isByRelocation(group.versions.at(0)?.signature) });
      }
      if (last === undefined) return { entries, next: undefined };
      next = selection.after(last);
      const isFull = limits === PIECE && (undo === undefined || 2 * entries.length >= PIECE.maxEntries);
      if (isFull || entries.reduce((sum, each) => sum + sizeOf(each), 0) >= PIECE.maxBytes) break;
      if (groups.length > 1 && groups.every(({ key }) => selection.compare(key) === 0)) limits = PIECE;
    }
    return { entries, next };
  }

  /** Returns the databases that have versions in the partition. */
  *databases({ store: { storeId }, partition }: EntryPlace): Task<number[]> {
    const { to } = databaseRange(storeId, partition, MAX_DATABASES - 1);
    const found: number[] = [];
    for (let database = 0; database < MAX_DATABASES; database++) {
      const first = (yield* this.layers.page({ ...databaseRange(storeId, partition, database), to }, SEEK)).at(0);
      if (first === undefined) break;
      ({ database } = readVersionKey(first.key));
      found.push(database);
    }
    return found;
  }

  /** Reads all of a key's versions from the start of the filter's period, and the one before them. */
  private *plan(
    place: EntryPlace,
    { filter, began, isForced = false }: UndoStep,
    { key, prefix, versions }: Group,
    isCut: boolean,
  ): Task<UndoPlan> {
    const { store, partition, database } = place;
    const clears = flushesOf(place);
    // The changes of the history's first millisecond cannot be told from its initial state.
    const period = { ...filter, fromMs: Math.max(filter.fromMs, 1 + (store.reachMs(partition) ?? 0)) };
    const plan = new UndoPlan({ database, key }, clears, { began, isForced });
    const movedMs = store.moved.untilMs(key);
    for (let page = versions; page.length > 0;) {
      const removals =
        clears.length === 0 ? clears : page.flatMap((version) => clearedAfter(clears, database, version) ?? []);
      const isSelected = yield* this.authors.selector(place, period, [...removals, ...page]);
      const end = page.findIndex(({ ms }) => ms < period.fromMs);
      for (const version of end < 0 ? page : page.slice(0, end + 1)) {
        if ((version.forgottenUntilMs ?? -1) >= period.fromMs) plan.addForgotten();
        else plan.add(version, isSelected);
      }
      if (end >= 0 || !isCut) break;
      const from = keyAfterVersion(versionKey(prefix, page[page.length - 1]));
      page = groupsOf(yield* this.layers.page({ from, to: keyAfterEntry(prefix) }, LONG_READ)).at(0)?.versions ?? [];
    }
    if (period.fromMs <= movedMs) plan.addForgotten();
    return plan;
  }

  /**
   * Returns an unknown state if the key may have been in another partition at that moment. Each owner dates a copy when it
   * logs it, which can be after the time of the switch. `versions` are all of the key's, if they have been read.
   */
  private *beforeMove(
    place: EntryPlace,
    key: Uint8Array,
    upTo: Moment,
    versions?: readonly KeyVersion[],
  ): Task<HistoricalEntry | undefined> {
    let untilMs = place.store.moved.untilMs(key);
    if (untilMs === NEVER_MOVED) return undefined;
    const prefix = prefixOf(place, key);
    const later = { from: versionKey(prefix, LATEST), to: versionKey(prefix, upTo) };
    versions ??= groupsOf((yield* this.layers.page(later, { ...SEEK, isReverse: true })).toReversed()).at(0)?.versions;
    const next = versions?.findLast((version) => isAfter(version, upTo));
    if (next !== undefined && isByRelocation(next.signature)) untilMs = Math.max(untilMs, next.ms);
    return upTo.ms > untilMs
      ? undefined
      : { type: 0, expiresAtMs: 0, value: undefined, forgottenUntilMs: untilMs, hasMoved: true };
  }

  private *entryOf(place: EntryPlace, prefix: Uint8Array, upTo: Moment): Task<HistoricalEntry | undefined> {
    const found: KeyVersion[] = [];
    yield* this.chains.search(versionKey(prefix, upTo), ({ version }) => {
      if (found.length === 0 || version.cause !== 'expire') found.push(version);
      return entryAt(found, flushesOf(place), place.database, upTo) !== 'more';
    });
    return entryIn(place, found, upTo);
  }

  private *replayString(prefix: Uint8Array, atMs: number): Task<Uint8Array | undefined> {
    const chain = yield* this.chains.find(versionKey(prefix, endOfMs(atMs)));
    if (chain === undefined) throw new DecodeError('the history lacks the value of a string');
    return (yield* this.chains.replay(chain)).bytes;
  }
}

export function flushesOf({ store, partition, database }: EntryPlace): readonly Cleared[] {
  return store.shards[partition].flushes.of(database);
}

function entryIn(place: EntryPlace, versions: readonly KeyVersion[], upTo: Moment): HistoricalEntry | undefined {
  const entry = entryAt(versions, flushesOf(place), place.database, upTo);
  return entry === 'more' ? undefined : entry;
}

interface Group {
  readonly prefix: Uint8Array;
  readonly key: Uint8Array;
  readonly versions: KeyVersion[];
}

/** Groups versions by entry, keeping their order. */
export function groupsOf(entries: readonly OrderedEntry[]): readonly Group[] {
  const groups: Group[] = [];
  for (const { key, value } of entries) {
    const last = groups.at(-1)?.prefix;
    if (last?.length !== prefixLength(key) || !equalBytes(last, 0, key, 0, last.length)) {
      const place = readVersionKey(key);
      groups.push({ prefix: place.prefix, key: place.key, versions: [] });
    }
    if (!isPartKey(key)) groups[groups.length - 1].versions.push(readVersion(key, value));
  }
  return groups;
}

function sizeOf({ entry, plan }: PieceEntry): number {
  const bytes = (entry?.value?.length ?? 0) + (plan?.changeIds?.length ?? 0);
  return plan?.partners.reduce((sum, { key }) => sum + key.length, bytes) ?? bytes;
}

/** Whether a key matches the pattern, if there is one. A staging key never does. */
export function isMatchingKey(pattern: Uint8Array | undefined, database: number, key: Uint8Array): boolean {
  if (pattern !== undefined && !globMatch(pattern, key, 0, key.length)) return false;
  return !isStagingKey(key, { database, keyOffset: 0, keyLength: key.length });
}

/** A position comes back from the requester, so it must be checked. */
export function isWithin(range: KeyRange, position: Uint8Array): boolean {
  return range.from.every((byte, i) => position[i] === byte);
}

/** A collection that was written in units is listed once. */
export function isListed({ cause, link }: KeyVersion): boolean {
  return cause !== 'forgotten' && cause !== 'missed' && (link?.kind !== 'unit' || link.index === 0);
}

function prefixOf({ store, partition, database }: EntryPlace, key: Uint8Array): Uint8Array {
  return entryPrefix(store.storeId, partition, database, key, 0, key.length);
}

export function listed(version: KeyVersion): KeyVersion {
  return {
    ...version,
    link: undefined,
    value: version.valueLength > MAX_LISTED_BYTES ? undefined : version.value?.slice(),
  };
}
