import type { ReplyWriter } from '#libs/protocol/resp';
import { parseTime } from '#libs/data/history';
import type { KeyEffect } from './entry-history.js';
import { FUTURE, MAX_AHEAD_MS, NO_TIME } from './no-history.js';

/** The retries of one step. They cover ownership changes and histories that are still starting. */
export const STEP_RETRIES = { count: 100, delayMs: 200 } as const;

/** Whether a step is retried after this error. It either had no effect or is safe to repeat. */
export function isRepeatable(error: string): boolean {
  return /^(TRYAGAIN|CLUSTERDOWN|TIMEOUT|BUSY|NOREPLICAS) /.test(error);
}

/** A request to restore keys to an earlier state, across all partitions. */
export interface RestoreRequest {
  readonly store: string;
  readonly database: number;
  /** The database to write to, if it is another one. */
  readonly into?: number | undefined;
  /** Given the storage nodes' current time, returns the times, or a complete error reply. */
  readonly times: (nowMs: number) => RestoreTimes | string;
  /** Undefined matches all keys. */
  readonly pattern: Uint8Array | undefined;
  /** Name the changes without making them. */
  readonly isDryRun: boolean;
  /** Set for UNDO: its author filters, as words with one character per byte. */
  readonly undo?: readonly string[];
}

export interface RestoreTimes {
  /** The time to restore to, or the start of an undo's period. */
  readonly atMs: number;
  readonly untilMs: number;
}

/** The result of a restore. After an error the restore may be partial; repeating the request completes it. */
export interface RestoreOutcome extends RestoreTimes {
  readonly counts: Readonly<Record<KeyEffect, number>>;
  /** The lists are cut at a size limit. Those of `set` and `deleted` exist only after a dry run, and that of `left` never. */
  readonly keys: Readonly<Partial<Record<KeyEffect, readonly Uint8Array[]>>>;
  readonly tookMs: number;
  /** A complete error reply, or undefined on success. */
  readonly error: string | undefined;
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
  if (outcome.error !== undefined) return reply.error(outcome.error);
  const { set, deleted, left, skipped } = outcome.counts;
  const numbers = Object.entries({ set, deleted, left, skipped, ...more, took_ms: outcome.tookMs });
  const effects = (['skipped', 'conflict', 'set', 'deleted'] as const).filter((effect) => effect in outcome.keys);
  reply.mapHeader(numbers.length + effects.length);
  for (const [name, value] of numbers) {
    reply.bulkText(name);
    reply.integer(value);
  }
  for (const effect of effects) {
    const keys = outcome.keys[effect] ?? [];
    reply.bulkText(`${effect}_keys`);
    reply.arrayHeader(keys.length);
    for (const key of keys) reply.bulk(key);
  }
}
