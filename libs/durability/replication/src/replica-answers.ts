/**
 * Applies a replica's acknowledgements to each group: its progress in the primary's log, its promises, and its need to
 * catch up.
 *
 * - An acknowledgement counts for a group only from the frame that last resumed the group at the replica.
 * - A frame's refusals are processed before its acknowledgement counts.
 */
import { backoffMs } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { type Acknowledgement, type Refusal, REFUSAL_REASONS, type RefusalReason } from './acknowledgement.js';
import type { CatchUp } from './catch-up.js';
import type { GroupPositions } from './group-positions.js';
import { LINK_STATES, type LinkGroups } from './link-groups.js';
import type { LinkStream } from './link-stream.js';
import type { PrimaryHost, PrimaryOwnership } from './primary-side.js';

/** The weight of the newest frame in the average delay. */
const NEWEST = 1 / 8;
/** The number of times that the pause of a refused group doubles until it has its full length. */
const EARLY_RETRIES = 4;

export class ReplicaAnswers {
  /** The moving average of the time from sending a frame to its acknowledgement. */
  delayMs = 0;

  constructor(
    private readonly peer: string,
    private readonly stream: LinkStream,
    private readonly groups: LinkGroups,
    private readonly catchUp: CatchUp,
    private readonly positions: GroupPositions,
    private readonly host: PrimaryHost,
    private readonly ownership: PrimaryOwnership,
    private readonly retryMs: number,
  ) {}

  /** Applies an acknowledgement of frames that were sent in this incarnation of the link. */
  take({ durable, refusals }: Acknowledgement, nowMs: number): void {
    const { window } = this.stream;
    let refusal = 0;
    while (refusal < refusals.length && refusals[refusal].frame < window.first) refusal++;
    while (window.first <= durable) {
      for (; refusal < refusals.length && refusals[refusal].frame === window.first; refusal++) {
        this.refused(refusals[refusal], nowMs);
      }
      this.acknowledgeOldest(nowMs);
    }
    this.stream.confirmed = window.first - 1;
  }

  private acknowledgeOldest(nowMs: number): void {
    const { groups, peer, ownership, host } = this;
    const { window } = this.stream;
    const sentAtMs = window.oldestSentAtMs;
    this.delayMs += (nowMs - sentAtMs - this.delayMs) * NEWEST;
    const { oldestLength } = window.groups;
    for (let i = 0; i < oldestLength; i++) {
      const group = window.groups.oldestGroup(i);
      if (groups.countsFrom[group] > window.first) continue;
      host.onAcknowledged(group, window.groups.oldestNumber(i));
      ownership.onAcknowledged(group, groups.epochs[group], peer, sentAtMs, nowMs);
    }
    this.stream.writer.retire(window.shift());
  }

  private refused({ frame, group, reason, sealedEpoch, last }: Refusal, nowMs: number): void {
    const { groups } = this;
    const state = groups.states[group];
    if (state === LINK_STATES.none || state === LINK_STATES.sealed || frame < groups.begunAt[group]) return;
    this.catchUp.cancel(group);
    if (reason === REFUSAL_REASONS.sealed || last.epoch > groups.epochs[group]) {
      groups.setSealed(group);
      return this.ownership.onRefused(group, Math.max(sealedEpoch, last.epoch));
    }
    if (!this.applyPosition(group, last)) return;
    if (reason === REFUSAL_REASONS.gap) groups.setBehind(group, last);
    else if (reason === REFUSAL_REASONS.incomplete) groups.setOutdated(group);
    else groups.setPaused(group, nowMs + this.pauseMs(group, reason));
  }

  /** A new owner usually lacks only the latest table, which it is about to apply. */
  private pauseMs(group: number, reason: RefusalReason): number {
    const { disowned } = this.groups;
    if (reason !== REFUSAL_REASONS.notOwner || disowned[group] >= EARLY_RETRIES) return this.retryMs;
    return backoffMs(disowned[group]++, this.retryMs / 2 ** EARLY_RETRIES, this.retryMs);
  }

  /**
   * Applies the replica's last durable position in the group. Returns false if its log has diverged within this epoch.
   */
  private applyPosition(group: number, last: Position): boolean {
    const { host, groups } = this;
    const isOfThisEpoch = last.epoch === groups.epochs[group];
    if (isOfThisEpoch && last.sequence <= this.positions.sequences[group]) host.onAcknowledged(group, last.sequence);
    else if (last.epoch === 0) host.onForgotten(group);
    else if (isOfThisEpoch) {
      // The replica has records of the current epoch that this node never wrote.
      host.onForgotten(group);
      host.onDivergent(group, last);
      groups.setOutdated(group);
      return false;
    }
    return true;
  }
}
