/**
 * The primary's end of the link to one replica. Each turn, it sends one frame with the records of the groups that the
 * replica holds. Frames are kept until they are acknowledged, and lost frames are resent. A replica that is further
 * behind than the window reaches catches up from the log or from a snapshot (catch-up.ts).
 *
 * One link carries all events from one node to another, for all groups that they share. A link per group, as in Raft,
 * would need a frame, a window and a timer for each of thousands of groups.
 */
import { assert, backoffMs } from '#libs/foundation/kernel';
import { decodeAcknowledgement } from './acknowledgement.js';
import { REPLICATION_BOUNDS, REPLICATION_TIMES, type ReplicationBounds, type ReplicationTimes } from './bounds.js';
import { CatchUp } from './catch-up.js';
import type { GroupPositions } from './group-positions.js';
import { LINK_STATES, LinkGroups, type LinkStateName } from './link-groups.js';
import { LinkStream } from './link-stream.js';
import {
  type CatchUpBudget,
  NO_BUDGET,
  type PrimaryHost,
  type PrimaryOwnership,
  type TailOutcome,
} from './primary-side.js';
import type { RecordRuns } from './record-runs.js';
import { ReplicaAnswers } from './replica-answers.js';
import { REPLICATE_KINDS } from './replicate-format.js';
import { TurnShipper } from './turn-shipper.js';

export interface LinkOptions {
  /** The replica's node id, as used by the ownership protocol. */
  readonly peer: string;
  /** A random number below 2^32 that distinguishes this process from other processes of the same node. */
  readonly incarnation: number;
  readonly positions: GroupPositions;
  readonly host: PrimaryHost;
  readonly ownership: PrimaryOwnership;
  readonly nowMs: number;
  readonly budget?: CatchUpBudget;
  readonly bounds?: ReplicationBounds;
  readonly times?: ReplicationTimes;
}

/** The slowest bus speed at which a frame in flight is not considered lost. */
const SLOWEST_BYTES_PER_MS = 16 * 1024;

export class ReplicationLink {
  /** How often the window overflowed (`overruns`), and how often the replica had lost the link's state (`resets`). */
  overruns = 0;
  resets = 0;
  /** The number of frames resent at the replica's request, counting each resend. */
  resends = 0;
  private readonly positions: GroupPositions;
  /** By group, how many times this node had dropped the group when it was added to the link. */
  private readonly forgottenBefore: Uint32Array;
  private readonly times: ReplicationTimes;
  private readonly bounds: ReplicationBounds;
  private readonly groups: LinkGroups;
  private readonly stream: LinkStream;
  private readonly catchUp: CatchUp;
  private readonly shipper: TurnShipper;
  private readonly answers: ReplicaAnswers;
  /** The time since which a response from the replica is outstanding. A POKE restarts it. */
  private waitsSinceMs: number;
  /** Whether a POKE is unanswered. It may have arrived before the replica was listening. */
  private isAsking = false;
  /** The POKEs that {@link tick} has sent since the last acknowledgement. */
  private pokes = 0;
  private rewoundAtMs = -Infinity;
  private rewoundTo = 0;

  constructor(options: LinkOptions) {
    const { peer, incarnation, positions, host, ownership, nowMs, budget = NO_BUDGET } = options;
    const { bounds = REPLICATION_BOUNDS, times = REPLICATION_TIMES } = options;
    const groups = new LinkGroups(positions.groupCount);
    const stream = new LinkStream(incarnation, positions.groupCount, bounds, (frame) => host.send(frame));
    const catchUp = new CatchUp(stream, groups, positions, host, budget, bounds, times.retryMs);
    this.shipper = new TurnShipper(stream, groups, catchUp, bounds);
    this.answers = new ReplicaAnswers(peer, stream, groups, catchUp, positions, host, ownership, times.retryMs);
    this.positions = positions;
    this.forgottenBefore = new Uint32Array(positions.groupCount);
    this.bounds = bounds;
    this.times = times;
    this.groups = groups;
    this.stream = stream;
    this.catchUp = catchUp;
    this.waitsSinceMs = nowMs - times.pokeMs;
  }

  /** Whether the replica has completed the handshake, so that events are being sent. */
  get isOpen(): boolean {
    return this.stream.isOpen;
  }

  /** Whether the replica reports memory pressure, which further data would increase. */
  get isPressed(): boolean {
    return this.catchUp.isPressed;
  }

  /** Whether the replica has not replied to {@link ask} yet. It may be a new process that lacks what the link has sent. */
  get isUnconfirmed(): boolean {
    return this.isAsking;
  }

  /** Whether the link needs another turn soon, even one without events. */
  get wantsTurn(): boolean {
    return this.isOpen && (this.groups.resuming.size > 0 || this.catchUp.canResume);
  }

  /** Whether the replica follows the live records of all its groups. A turn without events then has nothing to do. */
  get isSteady(): boolean {
    return this.groups.lacking === 0 && !this.stream.isOverrun;
  }

  /** The number of unacknowledged frames. */
  get lagFrames(): number {
    return this.stream.window.count;
  }

  get lagBytes(): number {
    return this.stream.window.bytes + this.stream.window.largeBytes;
  }

  /** The number of the latest frame, counted across all incarnations of the link. */
  get lastFrame(): number {
    return this.stream.lastFrame;
  }

  /** Whether the replica has acknowledged everything up to this frame and no group needs to catch up. */
  hasTaken(frame: number): boolean {
    return this.isOpen && this.lackingGroups === 0 && this.stream.lastAcknowledged >= frame;
  }

  /** Returns the age of the oldest unacknowledged frame, or 0 if there is none. Ignores groups that must catch up. */
  lagMs(nowMs: number): number {
    return this.lagFrames === 0 ? 0 : nowMs - this.stream.window.oldestSentAtMs;
  }

  /** The moving average of the replica's acknowledgement latency. */
  get delayMs(): number {
    return this.answers.delayMs;
  }

  /** The number of groups that are not live on the replica, for example because they are catching up. */
  get lackingGroups(): number {
    return this.groups.lacking;
  }

  /** Grows whenever a group has to catch up. */
  get catchUps(): number {
    return this.groups.catchUps;
  }

  /** Whether the link has groups, and the replica has confirmed that it caught up on all of them. */
  isSynced(): boolean {
    const { groups } = this;
    if (groups.lacking > 0 || groups.countOf(LINK_STATES.live) === 0) return false;
    return groups.states.every((state, group) => state === LINK_STATES.none || this.hasCaughtUp(group));
  }

  get bytesSent(): number {
    return this.stream.bytesSent;
  }

  /** Returns the bytes sent by the group's latest tail or snapshot transfer since `add`, excluding live records. */
  caughtUpBytes(group: number): number {
    return this.groups.caughtUpBytes[group];
  }

  get tailsBegun(): number {
    return this.catchUp.tailsBegun;
  }

  get snapshotsBegun(): number {
    return this.catchUp.snapshotsBegun;
  }

  /** Whether the replica has confirmed that it caught up on the group, and receives its live records. */
  hasCaughtUp(group: number): boolean {
    return this.groups.states[group] === LINK_STATES.live && this.groups.countsFrom[group] < this.stream.window.first;
  }

  /** Whether the group has been added to this link. */
  has(group: number): boolean {
    return this.groups.states[group] !== LINK_STATES.none;
  }

  /** Whether the replica receives the group's records under this epoch, or soon will. */
  isBringing(group: number, epoch: number): boolean {
    return this.has(group) && this.groups.states[group] !== LINK_STATES.sealed && this.groups.epochs[group] === epoch;
  }

  countOf(state: LinkStateName): number {
    return this.groups.countOf(LINK_STATES[state]);
  }

  /**
   * Adds a group of which this node is the primary under `epoch` and the replica is an owner. `since` is `epoch-start`
   * if the group's next record is the EpochStarted, which names its own predecessor, or `now` if the epoch has already
   * started.
   */
  add(group: number, epoch: number, since: 'epoch-start' | 'now'): void {
    assert(
      epoch > 0 && epoch >= this.groups.epochs[group],
      `group ${group}: epoch ${epoch} after ${this.groups.epochs[group]}`,
    );
    this.catchUp.cancel(group);
    this.groups.epochs[group] = epoch;
    this.groups.caughtUpBytes[group] = 0;
    this.groups.disowned[group] = 0;
    this.forgottenBefore[group] = this.positions.timesForgotten[group];
    if (since === 'epoch-start' && this.isOpen) this.groups.setLive(group, this.stream.window.next);
    else this.groups.setResuming(group);
  }

  /**
   * Checks the replica's position in the group again. Does nothing unless the link still has the group under `epoch`,
   * because the replica may since have received records of a later epoch that another node started.
   */
  recheck(group: number, epoch: number): void {
    if (this.has(group) && this.groups.epochs[group] === epoch) this.add(group, epoch, 'now');
  }

  /** Removes a group, because the peer is no longer its replica or this node is no longer its primary. */
  remove(group: number): void {
    this.catchUp.cancel(group);
    this.groups.setNone(group);
  }

  /** Sends a new snapshot to a replica that has all of the group's records but whose data is wrong. */
  resendSnapshot(group: number): void {
    if (!this.hasCaughtUp(group)) return;
    this.catchUp.cancel(group);
    this.groups.setOutdated(group);
  }

  /**
   * Sends the turn's records, if any, and advances catch-up. `turn` is one batch. Snapshot chunks also use its time.
   */
  endTurn(turn: RecordRuns, nowMs: number): void {
    if (!this.isOpen) return;
    const { window } = this.stream;
    if (window.count === 0 && !this.isPressed && !this.isAsking) this.waitsSinceMs = nowMs;
    this.leaveSuperseded();
    this.shipper.ship(turn, nowMs);
    this.resume(nowMs);
    this.catchUp.advance(turn.wallMs[0], turn.logicals[0], nowMs);
    this.finish(nowMs);
  }

  /** Handles a frame from the replica. Throws DecodeError if it is malformed. */
  receive(message: Uint8Array, nowMs: number): void {
    const acknowledgement = decodeAcknowledgement(message, this.positions.partitionCount);
    const { linkIncarnation, window } = this.stream;
    if (
      acknowledgement.incarnation !== linkIncarnation.incarnation ||
      acknowledgement.generation !== linkIncarnation.generation
    )
      return;
    if (acknowledgement.received >= window.next) return;
    this.isAsking = false;
    if (!this.isOpen) this.stream.open(acknowledgement.session);
    else if (acknowledgement.session !== linkIncarnation.session) {
      this.resets++;
      return this.restart(nowMs);
    }
    this.waitsSinceMs = nowMs;
    this.pokes = 0;
    this.catchUp.isPressed = acknowledgement.isPressed;
    window.onReceived(acknowledgement.received, this.catchUp.pace, nowMs);
    this.answers.take(acknowledgement, nowMs);
    if (acknowledgement.isResendWanted) this.resend(acknowledgement.received, nowMs);
    this.stream.transmit();
  }

  /** Receives contiguous records of the group that share one timestamp. See {@link PrimaryHost.readTail}. */
  onTailRecords(
    group: number,
    request: number,
    records: Uint8Array,
    offset: number,
    length: number,
    wallMs: number,
    logical: number,
    nowMs: number,
  ): void {
    this.catchUp.onTailRecords(group, request, records, offset, length, wallMs, logical, nowMs);
    this.finish(nowMs);
  }

  onTailEnd(group: number, request: number, outcome: TailOutcome, nowMs: number): void {
    this.catchUp.onTailEnd(group, request, outcome, nowMs);
    this.finish(nowMs);
  }

  /** See {@link CopyPace.giveWay}. */
  giveWay(partitions: number, nowMs: number): void {
    this.catchUp.pace.giveWay(partitions, nowMs);
  }

  /** Call this when nothing holds a frame that the link has sent. */
  onDrained(): void {
    this.stream.writer.reuseRetired();
  }

  /** Sends a POKE now instead of after the backoff. Call this when the replica is reported to be back. */
  ask(nowMs: number): void {
    this.waitsSinceMs = nowMs;
    this.pokes = 0;
    this.isAsking = true;
    this.stream.poke();
  }

  /** Drives retries and POKE frames. Call this about every 50 ms. */
  tick(nowMs: number): void {
    for (const [group, untilMs] of this.groups.paused) if (nowMs >= untilMs) this.groups.setResuming(group);
    if (this.isOpen && this.lagFrames === 0 && !this.isPressed && !this.isAsking) return;
    const delayMs = backoffMs(this.pokes, this.times.pokeMs, this.times.maxPokeMs);
    const patienceMs = delayMs + this.stream.window.flightBytes / SLOWEST_BYTES_PER_MS;
    if (nowMs - this.waitsSinceMs < patienceMs) return;
    this.waitsSinceMs = nowMs;
    this.pokes++;
    this.stream.poke();
  }

  private finish(nowMs: number): void {
    if (this.stream.isOverrun) {
      this.overruns++;
      this.restart(nowMs);
    } else this.stream.transmit();
  }

  /**
   * Stops sending groups for which this node now has records of a later epoch, or which it has dropped or holds only in
   * part. They must not be sent under the epoch that it led: an empty snapshot would destroy the other node's data.
   */
  private leaveSuperseded(): void {
    const { groups, catchUp, positions } = this;
    const { resuming, outdated } = groups;
    if (resuming.size + outdated.size + catchUp.snapshots.size === 0) return;
    for (const waiting of [resuming, outdated, catchUp.snapshots]) {
      for (const group of waiting) {
        const isOwn = this.forgottenBefore[group] === positions.timesForgotten[group];
        const isWhole = positions.incomplete[group] === 0;
        if (isOwn && isWhole && positions.epochs[group] <= groups.epochs[group]) continue;
        catchUp.cancel(group);
        groups.setSealed(group);
      }
    }
  }

  /**
   * Asks the replica to resume each of these groups after this node's last record, provided that it has that record.
   */
  private resume(nowMs: number): void {
    const { groups, stream, positions } = this;
    const { resuming } = groups;
    while (resuming.size > 0) {
      let left = Math.min(resuming.size, this.bounds.maxFrameGroups);
      stream.writer.begin();
      stream.writer.groupCount(left);
      for (const group of resuming) {
        if (left-- === 0) break;
        stream.writer.groupAt(group, groups.epochs[group], positions.epochs[group], positions.sequences[group]);
        stream.note(group, positions.sequences[group]);
        groups.setLive(group, stream.window.next);
      }
      stream.add(REPLICATE_KINDS.resume, nowMs, false);
    }
  }

  private resend(received: number, nowMs: number): void {
    const { window } = this.stream;
    if (received !== window.received || window.nextSent <= received + 1) return;
    if (received === this.rewoundTo && nowMs - this.rewoundAtMs < this.times.resendMs) return;
    this.rewoundTo = received;
    this.rewoundAtMs = nowMs;
    this.resends += window.nextSent - received - 1;
    window.rewind();
  }

  /** Starts a new incarnation, in which the replica first reports its state. */
  private restart(nowMs: number): void {
    this.catchUp.cancelAll();
    this.stream.restart();
    this.groups.resumeAll();
    this.rewoundTo = 0;
    this.ask(nowMs);
  }
}
