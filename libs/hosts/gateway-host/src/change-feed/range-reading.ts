/** Reads one range of a store's changes, round by round, until there is enough or nothing more at the moment. */
import { type ChangeId, ChangeReader, compareIds, FIRST_ID, type MergedChanges } from '#libs/data/change-feed';
import type { FeedPart, FeedRange } from '#libs/commands';
import { ByteWriter } from '#libs/foundation/kernel';
import type { Clock, Timers } from '#libs/foundation/ports';
import type { NodeClient } from './node-client.js';

/** Of one answer to a client. */
const MAX_PART_BYTES = 4 * 1024 * 1024;
/** A reader sees what was acknowledged before it asked, if the nodes' clocks do not differ by more. */
const SETTLE_MS = 100;
const AGAIN_MS = 2;
/** The same while partitions are without a primary, or nodes look in their logs for where to begin. */
const LATER_MS = 25;
/** Answers that bring nobody further, before the pauses between them get longer. */
const SHORT_PAUSES = 50;
/**
 * Whoever is further behind than this reads on, although a while brought nothing. Where changes are further ahead of the clock, that has
 * been set back, and says nothing of when all has been read.
 */
const NEAR_MS = 1_000;
/** Without getting further for so long the reader gives up: nodes may take a while to find in their logs where to begin. */
const MAX_IDLE_MS = 10_000;
/** The same where a node does not answer or a partition has no primary, as while a cluster starts. */
const MAX_SILENT_MS = 5_000;

export interface ReadingPorts {
  readonly nodeClient: NodeClient;
  readonly clock: Clock;
  readonly timers: Timers;
}

export type RangeOutcome = FeedPart | Extract<MergedChanges, { ok: false }> | undefined;

/** `undefined` where a node does not answer. */
export function readRange(
  { nodeClient, clock, timers }: ReadingPorts,
  { store, until, isSeen = false }: FeedRange,
  after: ChangeId,
  maxCount: number,
  done: (outcome: RangeOutcome) => void,
): void {
  const found = new ByteWriter();
  const reader = new ChangeReader();
  const wantedMs = Math.min(Math.floor(clock.wallMs()), until?.ms ?? Infinity);
  /** All that is wanted. Where nothing of it was found yet, nodes still look for it: an answer without it would be wrong. */
  const hasHappened = until !== undefined && (isSeen || until.ms <= clock.wallMs());
  const endsAtMs = clock.monotonicMs() + SETTLE_MS;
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
        return void timers.after(LATER_MS, round);
      }
      // The first change that is kept may be another one by now.
      if (!merged.ok && count === 0 && compareIds(after, FIRST_ID) === 0) {
        upTo = merged.first;
        return round();
      }
      if (!merged.ok) return count > 0 ? finish() : done(merged);
      if (take(merged.changes)) return finish();
      const isSame = compareIds(merged.upTo, upTo) === 0;
      upTo = merged.upTo;
      if (!isSame) movedAtMs = clock.monotonicMs();
      if (until !== undefined && compareIds(upTo, until) >= 0) return finish();
      const isAhead = upTo.ms - clock.wallMs() > NEAR_MS;
      const isPast = upTo.ms >= wantedMs && !isAhead;
      const isNear = wantedMs - upTo.ms < NEAR_MS;
      const isQuiet = merged.count === 0 && isNear && clock.monotonicMs() >= endsAtMs;
      if (!hasHappened && (isPast || isQuiet)) return finish();
      if (!isSame && (merged.count > 0 || !isNear)) return round();
      if (isSame && idleMs() >= MAX_IDLE_MS) return count > 0 ? finish() : done(undefined);
      timers.after(idleRounds++ < SHORT_PAUSES ? AGAIN_MS : LATER_MS, round);
    });
  round();
}
