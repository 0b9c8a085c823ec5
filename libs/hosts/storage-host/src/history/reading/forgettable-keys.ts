/** Finds the keys of which HISTORY-FORGET would erase something: any version but the one that gives their state at its time. */
import type { ForgettablePage, ForgettableStep } from '#libs/commands';
import type { ForgetMarker } from '#libs/control/cluster';
import {
  clearedAfter,
  databaseRange,
  endOfMs,
  isLive,
  KeySelection,
  type KeyVersion,
  versionKey,
} from '#libs/data/history';
import { ALL_DATABASES, latin1Bytes } from '#libs/foundation/kernel';
import { isLastPage } from '../storage/history-disk.js';
import { type EntryPlace, groupsOf, isMatchingKey, isWithin } from './history-reader.js';
import type { VersionLayers } from '../storage/layers/version-layers.js';
import type { StoreHistory } from '../storage/store-history.js';
import type { Task } from '../storage/task.js';
import type { VersionChains } from '../storage/version-chains.js';

const READ = { maxEntries: 128, maxBytes: 128 * 1024 };
const SEEK = { ...READ, maxEntries: 4 };
const MAX_READS_PER_STEP = 16;

export interface FoundKeys extends ForgettablePage {
  /** The other matching keys that exist according to the history. They may have expired. */
  readonly current: readonly Uint8Array[];
}

export class ForgettableKeys {
  constructor(
    private readonly layers: VersionLayers,
    private readonly chains: VersionChains,
  ) {}

  *step(place: EntryPlace, { pattern, from }: ForgettableStep, atMs: number): Task<FoundKeys> {
    const { store, partition, database } = place;
    const range = databaseRange(store.storeId, partition, database);
    const keys: Uint8Array[] = [];
    const current: Uint8Array[] = [];
    if (from !== undefined && !isWithin(range, from)) return { keys, current, next: undefined };
    const selection = new KeySelection(range, pattern);
    let next = from ?? selection.range.from;
    for (let reads = 0, limits = SEEK; reads < MAX_READS_PER_STEP; reads++) {
      const rows = yield* this.layers.page({ from: next, to: selection.range.to }, limits);
      const groups = groupsOf(rows);
      // The last entry may have more versions than this page holds.
      const last = isLastPage(rows, limits) ? undefined : groups.at(-1);
      for (const group of groups) {
        const { key, prefix } = group;
        if (!isMatchingKey(pattern, database, key)) continue;
        const versions =
          group === last ? yield* this.newest(prefix, atMs) : group.versions.filter(({ ms }) => ms <= atMs);
        if (hasSuperseded(place, versions, atMs)) keys.push(key);
        else if (versions.some(({ cause }) => isLive(cause))) current.push(key);
      }
      if (last === undefined) return { keys, current, next: undefined };
      next = selection.after(last);
      limits = selection.compare(last.key) === 0 ? READ : SEEK;
    }
    return { keys, current, next };
  }

  /** Whether a marker may erase anything in a shard. */
  *hasAny(store: StoreHistory, partition: number, { database, pattern, atMs }: ForgetMarker): Task<boolean> {
    if (database === ALL_DATABASES) return true;
    for (let from: Uint8Array | undefined; ;) {
      const page: ForgettablePage = yield* this.step(
        { store, partition, database },
        { pattern: latin1Bytes(pattern), from },
        atMs,
      );
      if (page.keys.length > 0 || page.next === undefined) return page.keys.length > 0;
      from = page.next;
    }
  }

  /** Returns the last two versions up to a time that are no change of the expiry. */
  private *newest(prefix: Uint8Array, atMs: number): Task<readonly KeyVersion[]> {
    const found: KeyVersion[] = [];
    yield* this.chains.search(versionKey(prefix, endOfMs(atMs)), ({ version }) => {
      if (version.cause !== 'expire') found.push(version);
      return found.length === 2;
    });
    return found;
  }
}

function hasSuperseded(
  { store, partition, database }: EntryPlace,
  versions: readonly KeyVersion[],
  atMs: number,
): boolean {
  const states = versions.filter(({ cause }) => cause !== 'expire' && cause !== 'forgotten');
  if (states.length !== 1) return states.length > 1;
  const flushes = store.shards[partition].flushes.of(database);
  const [state] = states;
  return (
    state.cause === 'relinked' ||
    !isLive(state.cause) ||
    (clearedAfter(flushes, database, state)?.ms ?? Infinity) <= atMs
  );
}
