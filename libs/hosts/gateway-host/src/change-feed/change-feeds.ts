/**
 * Serves change feed reads for this gateway's clients. A read returns batches of changes from one or more stores, and
 * may block until there are any.
 */
import { type ChangeId, feedStartOf, laterId } from '#libs/data/change-feed';
import type { FeedOutcome, FeedPart, FeedRequest } from '#libs/commands';
import { FeedTips } from './feed-tips.js';
import { type RangeOutcome, type ReadingPorts, readRange } from './range-reading.js';
import { findReplayPosition } from './replay-position.js';

/** The limit on concurrent requests, including blocked ones. */
export const MAX_FEED_REQUESTS = 4_096;
/** Once a reply has this many bytes of changes, its remaining streams are left for the next read. */
const MAX_REPLY_BYTES = 32 * 1024 * 1024;
/** The interval at which a blocked read checks whether its client has disconnected. */
const GONE_CHECK_MS = 1_000;

export class ChangeFeeds {
  private readonly tips: FeedTips;
  private readonly open = new Set<(outcome: FeedOutcome) => void>();
  private isStopping = false;

  constructor(private readonly ports: ReadingPorts) {
    this.tips = new FeedTips(ports.nodeClient, ports.timers);
  }

  /** Calls back once. */
  read(request: FeedRequest, onOutcome: (outcome: FeedOutcome) => void): void {
    if (this.isStopping) return onOutcome({ ok: false, reason: 'stopping' });
    if (this.open.size >= MAX_FEED_REQUESTS) return onOutcome({ ok: false, reason: 'busy' });
    const { clock } = this.ports;
    const endsAtMs = request.blockMs === undefined ? 0 : clock.monotonicMs() + (request.blockMs || Infinity);
    let giveUp: (() => void) | undefined;
    const finish = (outcome: FeedOutcome): void => {
      if (!this.open.delete(finish)) return;
      giveUp?.();
      onOutcome(outcome);
    };
    this.open.add(finish);
    if (request.replay === 'position') {
      return findReplayPosition(this.ports, request.ranges[0].store.id, (position) => {
        if (position === undefined) finish({ ok: false, reason: 'unavailable' });
        else finish({ ok: true, parts: [nothingAt(position.latest), nothingAt(position.closed)] });
      });
    }

    const attempt = (positions: readonly ChangeId[]): void =>
      this.readAll(request, positions, (outcome) => {
        if (!this.open.has(finish)) return;
        if (!mayWait(outcome) || clock.monotonicMs() >= endsAtMs) return finish(outcome);
        const next = outcome.ok ? outcome.parts.map(({ upTo }) => upTo) : positions;
        giveUp = this.waitFor(
          request,
          next,
          endsAtMs,
          () => finish(outcome),
          () => attempt(next),
        );
      });
    this.startOf(request, (positions) => {
      if (positions === undefined) finish({ ok: false, reason: 'unavailable' });
      else attempt(positions);
    });
  }

  /** Completes all blocked reads with an empty result. */
  stop(): void {
    this.isStopping = true;
    for (const finish of this.open) finish({ ok: false, reason: 'stopping' });
  }

  private waitFor(
    { ranges, isGone }: FeedRequest,
    positions: readonly ChangeId[],
    endsAtMs: number,
    end: () => void,
    again: () => void,
  ): () => void {
    const { timers, clock } = this.ports;
    let isOver = false;
    const giveUps = ranges.map(({ store }, at) =>
      this.tips.wait(store.id, positions[at], () => {
        giveUp();
        again();
      }),
    );
    const check = (): void => {
      if (isOver) return;
      if (clock.monotonicMs() >= endsAtMs || isGone?.() === true) return end();
      timer = timers.after(Math.min(endsAtMs - clock.monotonicMs(), GONE_CHECK_MS), check);
    };
    let timer = timers.after(Math.min(endsAtMs - clock.monotonicMs(), GONE_CHECK_MS), check);
    const giveUp = (): void => {
      isOver = true;
      timer.cancel();
      for (const each of giveUps) each();
    };
    return giveUp;
  }

  private readAll(request: FeedRequest, positions: readonly ChangeId[], done: (outcome: FeedOutcome) => void): void {
    const { ranges, count } = request;
    const parts: FeedPart[] = [];
    let bytes = 0;
    const next = (outcome: RangeOutcome): void => {
      if (outcome === undefined) return done({ ok: false, reason: 'unavailable' });
      const { until, isSeen } = ranges[parts.length];
      if (!('first' in outcome)) parts.push(outcome);
      else if (until !== undefined && isSeen === true) parts.push({ ...nothingAt(until), gone: [until] });
      else return done({ ok: false, reason: 'trimmed', first: outcome.first });
      bytes += parts[parts.length - 1].changes.length;
      if (parts.length === ranges.length || bytes >= MAX_REPLY_BYTES) done({ ok: true, parts });
      else readRange(this.ports, ranges[parts.length], positions[parts.length], count, next);
    };
    readRange(this.ports, ranges[0], positions[0], count, next);
  }

  /**
   * Resolves the start position of each range. A range that starts now begins at the latest id before which no new
   * change can appear.
   */
  private startOf({ ranges }: FeedRequest, done: (positions: readonly ChangeId[] | undefined) => void): void {
    const positions: ChangeId[] = [];
    const next = (id: ChangeId | undefined): void => {
      if (id === undefined) return done(undefined);
      positions.push(id);
      resolve();
    };
    const resolve = (): void => {
      const range = ranges[positions.length];
      if (range === undefined) done(positions);
      else if (range.after !== undefined) next(range.after);
      else this.ports.nodeClient.closed(range.store.id, (id) => next(id && laterId(id, feedStartOf(range.store))));
    };
    resolve();
  }
}

function nothingAt(upTo: ChangeId): FeedPart {
  return { upTo, changes: new Uint8Array(0), count: 0 };
}

/** Whether a blocking read should keep waiting: there are no changes yet, or partitions are changing primaries. */
function mayWait(outcome: FeedOutcome): boolean {
  return outcome.ok ? outcome.parts.every(({ count }) => count === 0) : outcome.reason === 'unavailable';
}
