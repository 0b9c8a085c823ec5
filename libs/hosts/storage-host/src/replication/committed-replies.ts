/**
 * Replies at QUORUM and ALL, and those of WAIT, which leave once enough owners have what they tell of. Each is a finished record;
 * it waits for the last record of every group that its operation touched, reads and refusals included, and until a majority of
 * owners has promised that this node was their primary when it was executed (a lease, or word from after the execution; so the read
 * index of Raft is not needed). What leaves in one turn to one gateway goes in one frame.
 */
import { errorText, noReplicasText } from '#libs/foundation/kernel';
import { type CommitTracker, WaitList, type WaitListener } from '#libs/durability/replication';
import { ReplyWriter } from '#libs/protocol/resp';
import { beginRepliesFrame, beginReply, endReply, finishRepliesFrame, REPLY_STATUS } from '#libs/protocol/wire';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { ReplyFrames } from '../gateways/reply-frames.js';
import type { HeldReplyTraces } from './held-reply-traces.js';
import type { ObservedGroups } from './observed-groups.js';
import { type WaitingReply, WaitingReplyPool } from './waiting-reply.js';

interface Outgoing {
  readonly writer: ReplyWriter;
  readonly incarnation: number;
  count: number;
}

/** Why a reply says that its outcome is unknown although no copy is missing. */
const OTHER_PRIMARY = `${errorText('NO_REPLICAS')}: the partition's primary was decided anew; whether it stays is unknown`;
const NO_LEASE = `${errorText('NO_REPLICAS')}: too few owners say that this is the primary`;

/** Beyond so many bytes a frame leaves before its turn ends. */
const FRAME_BYTES = 256 * 1024;

export class CommittedReplies implements WaitListener {
  traces: HeldReplyTraces | undefined;
  private readonly waits: WaitList;
  private readonly pool = new WaitingReplyPool();
  /** Committed, but this node may not have been the primary when they were executed. */
  private readonly unleased = new Set<WaitingReply>();
  /** While a group is being abandoned. */
  private readonly abandoned = new Set<WaitingReply>();
  private readonly outgoing = new Map<GatewayLink, Outgoing>();
  /** At most one for each gateway that was answered in the same turn. */
  private readonly spareWriters: ReplyWriter[] = [];

  constructor(
    groupCount: number,
    private readonly tracker: CommitTracker,
    /** By group, until when a majority's promises hold. */
    private readonly validUntilMs: Float64Array,
    private readonly tableVersion: () => number,
    private readonly frames: ReplyFrames,
  ) {
    this.waits = new WaitList(groupCount, tracker, this);
  }

  /** Whether this node was certainly the group's primary at that time. */
  isLeased(group: number, executedAtMs: number): boolean {
    return this.validUntilMs[group] > executedAtMs;
  }

  /** Whether a reply that tells of these groups may leave at once. */
  mayLeave(observed: ObservedGroups, level: number, executedAtMs: number): boolean {
    const { groups, sequences, count } = observed;
    for (let i = 0; i < count; i++) if (!this.waits.isReached(groups[i], sequences[i], level)) return false;
    return this.wasPrimary(observed, executedAtMs);
  }

  /** Whether clients wait for what was read or written in the group. */
  isAwaited(group: number): boolean {
    if (this.waits.isAwaited(group)) return true;
    for (const { observed } of this.unleased) if (observed.has(group)) return true;
    return false;
  }

  /** A reply to be filled in and given to {@link add}. */
  begin(link: GatewayLink, operationId: number): WaitingReply {
    return this.pool.take(link, operationId);
  }

  /** Holds a reply back until a level of WaitList is reached; false where too much waits already. */
  add(reply: WaitingReply, level: number): boolean {
    const { waits } = this;
    const { groups, sequences, count } = reply.observed;
    for (let i = 0; i < count; i++) {
      if (waits.isReached(groups[i], sequences[i], level)) continue;
      if (!waits.add(groups[i], sequences[i], level, reply.deadlineMs, reply.recordBytes, reply.token)) {
        this.finish(reply);
        return false;
      }
      reply.waits++;
    }
    if (reply.waits === 0) this.unleased.add(reply);
    return true;
  }

  /** The group's commit, or a replica, has got further. */
  release(group: number): void {
    this.waits.release(group);
  }

  /**
   * This node does not lead the group any more, whose last record here is `last`. An operation that has changed nothing is for the next
   * primary to execute, unless something was written after it: it would see that, and its client may have asked for both.
   */
  abandon(group: number, last: number): void {
    this.waits.abandon(group);
    for (const reply of this.unleased) if (reply.observed.has(group)) this.abandoned.add(reply);
    for (const reply of this.abandoned) {
      const { isCount, hasChanged, observed } = reply;
      const isLast = observed.count === 1 && observed.sequences[0] === last;
      if (isLast && !isCount && !hasChanged) this.passOn(reply);
      else this.refuse(reply, OTHER_PRIMARY);
    }
    this.abandoned.clear();
  }

  /** Lets go what has a lease by now, and what is overdue; sends what has come up. */
  settle(nowMs: number): void {
    this.waits.expire(nowMs);
    if (this.unleased.size > 0) this.settleUnleased(nowMs);
    if (this.outgoing.size === 0) return;
    for (const [link, outgoing] of this.outgoing) this.send(link, outgoing);
    this.outgoing.clear();
  }

  private settleUnleased(nowMs: number): void {
    for (const reply of this.unleased) {
      if (!this.answerIfLeased(reply) && reply.deadlineMs <= nowMs) this.refuse(reply, NO_LEASE);
    }
  }

  onReached(token: number): void {
    const reply = this.endWait(token);
    if (reply?.waits === 0 && !this.answerIfLeased(reply)) this.unleased.add(reply);
  }

  onOverdue(token: number, reached: number, required: number): void {
    const reply = this.endWait(token);
    if (reply === undefined) return;
    if (reply.isCount) this.answerCount(reply);
    else this.refuse(reply, noReplicasText(reached, required));
  }

  onAbandoned(token: number): void {
    const reply = this.endWait(token);
    if (reply !== undefined) this.abandoned.add(reply);
  }

  /** The reply waits for one group less; undefined where it was answered already, because of another one. */
  private endWait(token: number): WaitingReply | undefined {
    const reply = this.pool.at(token);
    reply.waits--;
    if (!reply.isAnswered) return reply;
    if (reply.waits === 0) this.pool.giveBack(reply);
    return undefined;
  }

  private wasPrimary({ groups, count }: ObservedGroups, executedAtMs: number): boolean {
    for (let i = 0; i < count; i++) if (!this.isLeased(groups[i], executedAtMs)) return false;
    return true;
  }

  /** A count of replicas needs no lease. */
  private answerIfLeased(reply: WaitingReply): boolean {
    if (reply.isCount) this.answerCount(reply);
    else if (this.wasPrimary(reply.observed, reply.executedAtMs)) this.answer(reply);
    return reply.isAnswered;
  }

  private answer(reply: WaitingReply): void {
    const outgoing = this.frameFor(reply);
    const at = outgoing.writer.length;
    reply.writeRecord(outgoing.writer);
    this.written(reply, outgoing, at);
  }

  private answerCount(reply: WaitingReply): void {
    const { groups, sequences, count } = reply.observed;
    const replicas = groups.slice(0, count).map((group, i) => this.tracker.ownersWith(group, sequences[i], false));
    this.write(reply, (writer) => writer.integer(Math.min(...replicas)));
  }

  private refuse(reply: WaitingReply, text: string): void {
    this.write(reply, (writer) => writer.error(text));
  }

  /** As if it had not been executed: its gateway asks whoever is the primary now. */
  private passOn(reply: WaitingReply): void {
    this.write(reply, () => undefined, REPLY_STATUS.stale);
  }

  private finish(reply: WaitingReply): void {
    if (this.unleased.size > 0) this.unleased.delete(reply);
    reply.finish();
    if (reply.waits === 0) this.pool.giveBack(reply);
  }

  private write(
    reply: WaitingReply,
    body: (writer: ReplyWriter) => void,
    status: number = REPLY_STATUS.executed,
  ): void {
    const outgoing = this.frameFor(reply);
    const { writer } = outgoing;
    const at = beginReply(writer);
    body(writer);
    endReply(writer, at, reply.operationId, status);
    this.written(reply, outgoing, at);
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

  private written(reply: WaitingReply, outgoing: Outgoing, at: number): void {
    const { link } = reply;
    this.traces?.onWritten(reply, outgoing.writer.buffer, at);
    this.finish(reply);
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
