import type { ReplyWriter } from '#libs/protocol/resp';
import { parseTime } from '#libs/data/history';
import { type ReplyData, writeData } from '../context/reply-data.js';
import type { KeyEffect } from './entry-history.js';
import { FUTURE, MAX_AHEAD_MS, NO_TIME } from './no-history.js';

/** A request to restore keys to an earlier state, across all partitions. */
export interface RestoreRequest {
  /** The database to write to, if it is another one. */
  readonly into?: number | undefined;
  /** Given the storage nodes' current time, returns the times, or a complete error reply. */
  readonly times: (nowMs: number) => RestoreTimes | string;
  /** Undefined matches all keys. */
  readonly pattern: Uint8Array | undefined;
  /** Name the changes without making them. */
  readonly isDryRun: boolean;
  /** Set for UNDO. Its author filters are words with one character per byte. */
  readonly undo?: { readonly authors: readonly string[]; readonly isWhole: boolean; readonly isForced: boolean };
}

export interface RestoreTimes {
  /** The time to restore to, or the start of an undo's period. */
  readonly atMs: number;
  readonly untilMs: number;
}

export interface RestoreOutcome extends RestoreTimes {
  readonly counts: Readonly<Record<KeyEffect, number>>;
  /** The lists are cut at a size limit. Those of `set` and `deleted` exist only after a dry run, and that of `left` never. */
  readonly keys: Readonly<Partial<Record<KeyEffect, readonly Uint8Array[]>>>;
  readonly tookMs: number;
  /** Set for an undo. */
  readonly groups?: GroupsOutcome | undefined;
  readonly gaps?: UndoGaps | undefined;
}

/** What is still missing after an undo. The lists have only what the caller may see. */
export interface UndoGaps {
  /** The other databases that a selected FLUSHALL has emptied, and in which the same undo would restore keys. */
  readonly databases: readonly number[];
  /** The search indexes that a selected flush has dropped. */
  readonly indexes: readonly Uint8Array[];
  /** The keys that the store has evicted since the undo began. */
  readonly evicted: number;
  /** Those of them in the caller's database. The list is cut at a size limit. */
  readonly evictedKeys: readonly Uint8Array[];
  readonly warning: string | undefined;
}

/** `outside`: a part of a change does not match the pattern, is not in the period, or is in a database that the user may not select. */
export type KeptReason = 'conflict' | 'skipped' | 'outside' | 'too-large' | 'no-memory';

export interface GroupsOutcome {
  /** The transactions and scripts of which only a part is undone. */
  readonly splits: number;
  /** The time of the last selected change that was recorded before changes had ids, or 0. */
  readonly ungroupedMs: number;
  /** Undefined with KEY-BY-KEY. The list is cut at a size limit. */
  readonly whole: { readonly undone: number; readonly kept: number; readonly listed: readonly KeptGroup[] } | undefined;
}

interface KeptGroup {
  readonly reason: KeptReason;
  readonly keys: readonly Uint8Array[];
}

/** Histories use the storage nodes' time, which differs from the gateway's after clocks were set back. */
export function pastTime(time: string, nowMs: number): number | string {
  const atMs = parseTime(time, nowMs);
  if (atMs === undefined) return NO_TIME;
  return atMs > nowMs + MAX_AHEAD_MS ? FUTURE : Math.min(atMs, nowMs);
}

/** Writes a map with the counts, `more`, the duration, and the names of keys. */
export function replyOutcome(
  reply: ReplyWriter,
  outcome: RestoreOutcome,
  more: Readonly<Record<string, number>> = {},
): void {
  const { set, deleted, left, skipped } = outcome.counts;
  const { keys, groups, gaps } = outcome;
  writeData(reply, {
    set,
    deleted,
    left,
    skipped,
    ...more,
    took_ms: outcome.tookMs,
    skipped_keys: keys.skipped,
    conflict_keys: keys.conflict,
    set_keys: keys.set,
    deleted_keys: keys.deleted,
    splits: groups?.splits,
    groups_undone: groups?.whole?.undone,
    groups_kept: groups?.whole?.kept,
    kept_groups: groups?.whole?.kept ? groups.whole.listed.map((group) => ({ ...group })) : undefined,
    ungrouped_until_ms: groups?.ungroupedMs || undefined,
    missing_databases: unlessEmpty(gaps?.databases),
    missing_indexes: unlessEmpty(gaps?.indexes),
    evicted: gaps?.evicted || undefined,
    evicted_keys: unlessEmpty(gaps?.evictedKeys),
    warning: gaps?.warning,
  });
}

function unlessEmpty(list: readonly ReplyData[] | undefined): ReplyData | undefined {
  return list?.length === 0 ? undefined : list;
}
