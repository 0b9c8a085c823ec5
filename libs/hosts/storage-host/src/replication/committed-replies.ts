/**
 * Holds replies at QUORUM and ALL, and those of WAIT, until enough owners have the records that they depend on. Each is
 * an encoded reply record. It waits for the last record of every group that its operation touched, even if it is a read
 * or a refusal. It also waits until a majority of owners has confirmed that this node was their primary at execution
 * time, by a lease or by a later message, so Raft's read index is not needed. All replies released to one gateway in a
 * turn share a frame.
 */
import { errorText, noReplicasText } from '#libs/foundation/kernel';
import { type CommitTracker, WAIT_LEVELS, WaitList, type WaitListener } from '#libs/durability/replication';
import { ReplyWriter } from '#libs/protocol/resp';
import { beginRepliesFrame, beginReply, endReply, finishRepliesFrame, REPLY_STATUS } from '#libs/protocol/wire';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { ReplyFrames } from '../gateways/reply-frames.js';
import type { HeldReplyTraces } from './held-reply-traces.js';
import type { ObservedGroups } from './observed-groups.js';
import { WaitingReplies, type WaitingReply } from './waiting-reply.js';

interface Outgoing {
  readonly writer: ReplyWriter;
  readonly incarnation: number;
  count: number;
}

/** The errors for replies whose outcome is unknown although no replica is missing. */
const OTHER_PRIMARY = `${errorText('NO_REPLICAS')}: the partition's primary was decided anew; whether it stays is unknown`;
const NO_LEASE = `${errorText('NO_REPLICAS')}: too few owners say that this is the primary`;
const NOT_SYNCED = `${errorText('NO_REPLICAS')}: too few owners have synced their logs in time`;

/** A frame of this size is sent before the turn ends. */
const FRAME_BYTES = 256 * 1024;

export class CommittedReplies implements WaitListener {
  traces: HeldReplyTraces | undefined;
  private readonly waits: WaitList;
  private readonly waiting = new WaitingReplies();
  /** The tokens of committed replies for which no lease proves yet that this node was the primary at execution time. */
  private readonly unleased = new Set<number>();
  /** Used only during {@link abandon}. */
  private readonly abandoned = new Set<number>();
  private readonly outgoing = new Map<GatewayLink, Outgoing>();
  /** At most one for each gateway that got replies in the same turn. */
  private readonly spareWriters: ReplyWriter[] = [];

  constructor(
    private readonly tracker: CommitTracker,
    /** By group, the time until which a majority's leases are valid. */
    private readonly validUntilMs: Float64Array,
    private readonly tableVersion: () => number,
    private readonly frames: ReplyFrames,
  ) {
    this.waits = new WaitList(tracker, this);
  }

  get isEmpty(): boolean {
    return this.waiting.isEmpty && this.outgoing.size === 0;
  }

  /** Whether this node was certainly the group's primary at that time. */
  isLeased(group: number, executedAtMs: number): boolean {
    return this.validUntilMs[group] > executedAtMs;
  }

  /** Whether a reply that depends on these groups may be sent at once. */
  mayLeave(observed: ObservedGroups, level: number, executedAtMs: number): boolean {
    const { groups, sequences, count } = observed;
    for (let i = 0; i < count; i++) if (!this.waits.isReached(groups[i], sequences[i], level)) return false;
    return this.wasPrimary(observed, executedAtMs);
  }

  /** Whether clients wait for records of the group. */
  isAwaited(group: number): boolean {
    if (this.waits.isAwaited(group)) return true;
    for (const token of this.unleased) if (this.waiting.at(token).observed.has(group)) return true;
    return false;
  }

  /**
   * Takes the record that begins at `at` out of the writer, and holds it until a WaitList level is reached, and a majority
   * has synced the records in `synced`. Returns false if too many replies are waiting.
   */
  add(reply: WaitingReply, level: number, from: ReplyWriter, at: number, synced?: ObservedGroups): boolean {
    const { waiting } = this;
    const { observed, deadlineMs } = reply;
    const recordBytes = from.length - at;
    const token = waiting.add(reply, from, at);
    if (!this.addWaits(token, observed, level, deadlineMs, recordBytes)) return false;
    if (synced !== undefined && !this.addWaits(token, synced, WAIT_LEVELS.synced, deadlineMs, recordBytes))
      return false;
    if (!waiting.isWaiting(token)) this.unleased.add(token);
    return true;
  }

  private addWaits(token: number, observed: ObservedGroups, level: number, deadlineMs: number, bytes: number): boolean {
    const { waits, waiting } = this;
    const { groups, sequences, count } = observed;
    for (let i = 0; i < count; i++) {
      if (waits.isReached(groups[i], sequences[i], level)) continue;
      if (!waits.add(groups[i], sequences[i], level, deadlineMs, bytes, token)) {
        waiting.finish(token);
        return false;
      }
      waiting.addWait(token);
    }
    return true;
  }

  /** Call this when a commit position or a replica has advanced. */
  release(): void {
    this.waits.release();
  }

  /**
   * Call this when this node stops leading the group, whose last record here is `last`. An operation that changed
   * nothing is returned for the next primary to execute, unless a write followed it: it would then see that write, and
   * one client may have sent both in order.
   */
  abandon(group: number, last: number): void {
    this.waits.abandon(group);
    for (const token of this.unleased) if (this.waiting.at(token).observed.has(group)) this.abandoned.add(token);
    for (const token of this.abandoned) {
      const { isCount, hasChanged, observed } = this.waiting.at(token);
      const isLast = observed.count === 1 && observed.sequences[0] === last;
      if (isLast && !isCount && !hasChanged) this.passOn(token);
      else this.refuse(token, OTHER_PRIMARY);
    }
    this.abandoned.clear();
  }

  /** Releases the replies that now have a lease, fails overdue ones, and sends the pending frames. */
  settle(nowMs: number, extensionMs = 0): void {
    this.waits.expire(nowMs, extensionMs);
    if (this.unleased.size > 0) this.settleUnleased(nowMs - extensionMs);
    if (this.outgoing.size === 0) return;
    for (const [link, outgoing] of this.outgoing) this.send(link, outgoing);
    this.outgoing.clear();
  }

  private settleUnleased(nowMs: number): void {
    for (const token of this.unleased) {
      if (!this.answerIfLeased(token) && this.waiting.at(token).deadlineMs <= nowMs) this.refuse(token, NO_LEASE);
    }
  }

  onReached(token: number): void {
    const { waiting } = this;
    if (waiting.endWait(token) && !waiting.isWaiting(token) && !this.answerIfLeased(token)) this.unleased.add(token);
  }

  onOverdue(token: number, reached: number, required: number): void {
    if (!this.waiting.endWait(token)) return;
    if (this.waiting.at(token).isCount) this.answerCount(token);
    else this.refuse(token, required === 0 ? NOT_SYNCED : noReplicasText(reached, required));
  }

  onAbandoned(token: number): void {
    if (this.waiting.endWait(token)) this.abandoned.add(token);
  }

  private wasPrimary({ groups, count }: ObservedGroups, executedAtMs: number): boolean {
    for (let i = 0; i < count; i++) if (!this.isLeased(groups[i], executedAtMs)) return false;
    return true;
  }

  /** Whether the other owners of a group were removed while a reply waited. This node alone then commits its records. */
  private isSoleOwner({ groups, count }: ObservedGroups): boolean {
    for (let i = 0; i < count; i++) if (this.tracker.ownerCount(groups[i]) === 1) return true;
    return false;
  }

  /** Returns whether the reply was answered. A count of replicas needs no lease. */
  private answerIfLeased(token: number): boolean {
    const reply = this.waiting.at(token);
    if (reply.isCount) this.answerCount(token);
    else if (reply.needsReplica && this.isSoleOwner(reply.observed)) this.refuse(token, noReplicasText(1, 2));
    else if (this.wasPrimary(reply.observed, reply.executedAtMs)) this.answer(token, reply);
    else return false;
    return true;
  }

  private answer(token: number, reply: WaitingReply): void {
    const outgoing = this.frameFor(reply);
    const at = outgoing.writer.length;
    this.waiting.writeRecord(token, outgoing.writer);
    this.written(token, reply, outgoing, at);
  }

  private answerCount(token: number): void {
    const { observed, ignored } = this.waiting.at(token);
    const { groups, sequences, count } = observed;
    const replicas = groups
      .slice(0, count)
      .map((group, i) => this.tracker.ownersWith(group, sequences[i], false, ignored));
    this.write(token, (writer) => writer.integer(Math.min(...replicas)));
  }

  private refuse(token: number, text: string): void {
    this.write(token, (writer) => writer.error(text));
  }

  /** Replies as if the operation had not been executed, so that its gateway retries at the current primary. */
  private passOn(token: number): void {
    this.write(token, () => undefined, REPLY_STATUS.stale);
  }

  private write(token: number, body: (writer: ReplyWriter) => void, status: number = REPLY_STATUS.executed): void {
    const reply = this.waiting.at(token);
    const outgoing = this.frameFor(reply);
    const { writer } = outgoing;
    const at = beginReply(writer);
    body(writer);
    endReply(writer, at, reply.operationId, status);
    this.written(token, reply, outgoing, at);
  }

  private frameFor({ link, incarnation }: WaitingReply): Outgoing {
    const known = this.outgoing.get(link);
    if (known?.incarnation === incarnation) return known;
    if (known !== undefined) this.send(link, known);
    const outgoing = { writer: this.spareWriters.pop() ?? new ReplyWriter(0), incarnation, count: 0 };
    beginRepliesFrame(outgoing.writer);
    this.outgoing.set(link, outgoing);
    return outgoing;
  }

  private written(token: number, reply: WaitingReply, outgoing: Outgoing, at: number): void {
    const { link } = reply;
    this.traces?.onWritten(reply, outgoing.writer.buffer, at);
    if (this.unleased.size > 0) this.unleased.delete(token);
    this.waiting.finish(token);
    outgoing.count++;
    if (outgoing.writer.length + outgoing.writer.zeroCopyBytes < FRAME_BYTES) return;
    this.send(link, outgoing);
    this.outgoing.delete(link);
  }

  private send(link: GatewayLink, { writer, incarnation, count }: Outgoing): void {
    finishRepliesFrame(writer, incarnation, this.tableVersion(), count);
    link.sender.send(this.frames.copy(writer));
    writer.reset();
    this.spareWriters.push(writer);
  }
}
