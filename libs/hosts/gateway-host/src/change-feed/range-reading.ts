/** Reads one range of a store's changes in rounds, until it has enough or has caught up. */
import { type ChangeId, ChangeReader, compareIds, FIRST_ID, type MergedChanges } from '#libs/data/change-feed';
import type { FeedPart, FeedRange } from '#libs/commands';
import { feedSwitchMsOf } from '#libs/control/cluster';
import { ByteWriter } from '#libs/foundation/kernel';
import type { Clock, Timers } from '#libs/foundation/ports';
import type { NodeClient } from './node-client.js';

/** The limit on the bytes of one range in a reply to a client. */
const MAX_PART_BYTES = 4 * 1024 * 1024;
/** A reader sees every change that was acknowledged before its request, if the nodes' clocks differ by at most this. */
const SETTLE_MS = 100;
const SHORT_DELAY_MS = 2;
/**
 * The longer delay between rounds, while partitions have no primary or nodes search their logs for the start position.
 */
const LONG_DELAY_MS = 25;
/** The number of idle rounds that use the short delay. */
const SHORT_DELAYS = 50;
/**
 * A reader that lags by more than this continues even after an empty round. If changes are further than this ahead of
 * the clock, the clock was set back and cannot show that the reader has caught up.
 */
const NEAR_MS = 1_000;
/**
 * The reader gives up after this long without progress. Nodes may need time to find the start position in their logs.
 */
const MAX_IDLE_MS = 10_000;
/** The corresponding limit while a node does not reply or a partition has no primary, as during cluster startup. */
const MAX_SILENT_MS = 5_000;

export interface ReadingPorts {
  readonly nodeClient: NodeClient;
  readonly clock: Clock;
  readonly timers: Timers;
}

export type RangeOutcome = FeedPart | Extract<MergedChanges, { ok: false }> | undefined;

/** Calls back with undefined if a node does not reply. */
export function readRange(
  { nodeClient, clock, timers }: ReadingPorts,
  { store, until, isSeen = false, maxReadMs = Infinity }: FeedRange,
  after: ChangeId,
  maxCount: number,
  done: (outcome: RangeOutcome) => void,
): void {
  const found = new ByteWriter();
  const reader = new ChangeReader();
  const nowMs = Math.floor(clock.wallMs());
  // The first changes are dated in the millisecond after a feed's start, which can be ahead of the clock.
  const latestMs = Math.max(nowMs, Math.min(feedSwitchMsOf(store) + 2, nowMs + SETTLE_MS));
  const wantedMs = Math.min(latestMs, until?.ms ?? Infinity);
  /**
   * True if the whole range is in the past. An empty round then means that the nodes are still searching, so it must
   * not end the read.
   */
  const isInPast = until !== undefined && (isSeen || until.ms <= clock.wallMs());
  const endsAtMs = clock.monotonicMs() + SETTLE_MS;
  const dueAtMs = clock.monotonicMs() + maxReadMs;
  let count = 0;
  let upTo = after;
  let idleRounds = 0;
  let movedAtMs = clock.monotonicMs();

  const take = (changes: Uint8Array): boolean => {
    reader.open(changes);
    while (reader.advance()) {
      if (until !== undefined && compareIds(reader, until) > 0) return true;
      found.bytes(reader.buffer, reader.offset, reader.length);
      count++;
      if (count < maxCount && found.length < MAX_PART_BYTES) continue;
      upTo = reader.id;
      return true;
    }
    return false;
  };
  const finish = (): void => done({ upTo, changes: found.written(), count });
  const idleMs = (): number => clock.monotonicMs() - movedAtMs;
  const round = (): void =>
    nodeClient.changes(store.id, upTo, (merged) => {
      if (merged === undefined) {
        if (count > 0) return finish();
        if (idleMs() >= MAX_SILENT_MS) return done(undefined);
        return void timers.after(LONG_DELAY_MS, round);
      }
      // A read from the beginning moves on to the first retained change, which may have advanced.
      if (!merged.ok && count === 0 && compareIds(after, FIRST_ID) === 0) {
        upTo = merged.first;
        return round();
      }
      if (!merged.ok) return count > 0 ? finish() : done(merged);
      if (take(merged.changes)) return finish();
      const isSame = compareIds(merged.upTo, upTo) === 0;
      // If this gateway's clock is ahead, a reader that has caught up seems to lag, but each round gains very little.
      const isGaining = merged.upTo.ms - upTo.ms >= SETTLE_MS;
      upTo = merged.upTo;
      if (!isSame) movedAtMs = clock.monotonicMs();
      if (until !== undefined && compareIds(upTo, until) >= 0) return finish();
      const isAhead = upTo.ms - clock.wallMs() > NEAR_MS;
      const isPast = upTo.ms >= wantedMs && !isAhead;
      const isNear = wantedMs - upTo.ms < NEAR_MS;
      const isQuiet = merged.count === 0 && isNear && clock.monotonicMs() >= endsAtMs;
      if (!isInPast && (isPast || isQuiet)) return finish();
      if (!isSame && clock.monotonicMs() >= dueAtMs) return finish();
      if (!isSame && (merged.count > 0 || (!isNear && isGaining))) return round();
      if (isSame && idleMs() >= MAX_IDLE_MS) return count > 0 ? finish() : done(undefined);
      timers.after(idleRounds++ < SHORT_DELAYS ? SHORT_DELAY_MS : LONG_DELAY_MS, round);
    });
  round();
}
