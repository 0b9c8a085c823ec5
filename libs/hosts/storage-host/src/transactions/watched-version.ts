/**
 * The version of a key at WATCH, as text for its token. It lets a primary without the key's registration judge the key.
 *
 * An entry has only the low 16 bits of its last record's sequence, and a failover can lose a record and reuse its sequence. An
 * equal version therefore proves nothing unless the log still has that record, and has not reached those bits again.
 */
import { ABSENT, type EntryRef, EntryView, VALUE_TYPE } from '#libs/data/engine';
import type { StoreShards } from '../stores/store-shards.js';
import { hasStayed, type Verdict, type WatchedKey } from './watched-keys.js';

const VERSIONS = 2 ** 16;
const MISSING = 'missing';
const ENTRY = new EntryView();

export function versionText(store: StoreShards, { partition, epoch, switches }: WatchedKey, ref: EntryRef): string {
  if (ref === ABSENT) return MISSING;
  store.readHead(ref, ENTRY);
  const last = store.sequenceIn(partition);
  // The latest record that can have written the entry.
  const written = last - ((last - ENTRY.version) & (VERSIONS - 1));
  return [partition, epoch, switches, store.factor, store.logEpochIn(partition), written].join();
}

/** A key that was and is missing counts as unchanged. */
export function compareVersion(store: StoreShards, now: WatchedKey, ref: EntryRef, text: string): Verdict {
  if (text === MISSING) return ref === ABSENT ? 'unchanged' : 'changed';
  if (text === '') return 'unknown';
  if (ref === ABSENT) return 'changed';
  const [partition, epoch, switches, factor, logEpoch, written] = text.split(',').map(Number);
  // A moved entry has a version of its new partition, and a raised factor has other sequences.
  if (!hasStayed({ partition, switches }, now) || factor !== store.factor) return 'unknown';
  store.readHead(ref, ENTRY);
  // A change of a stream's groups gives it a new version too.
  if (ENTRY.version !== (written & (VERSIONS - 1))) return ENTRY.type === VALUE_TYPE.STREAM ? 'unknown' : 'changed';
  const isInLog =
    epoch === now.epoch ||
    store.epochEndsIn(partition).some((end) => end.epoch === logEpoch && end.sequence >= written);
  return isInLog && store.sequenceIn(partition) < written + VERSIONS ? 'unchanged' : 'unknown';
}
