import { BOUNDS, ByteWriter, DecodeError } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import {
  beginOperationsFrame,
  decodePartAck,
  encodePartAck,
  encodeReceipt,
  finishOperationsFrame,
  FRAME_HEADER_BYTES,
  FRAME_TYPES,
  type FrameSlab,
  nextRepliesNumber,
  PartAssembler,
  PartSender,
  readFrameType,
  type ScannedCalls,
} from '#libs/protocol/wire';
import { LinkIntroductions } from './link-introductions.js';
import type { NodeTraffic } from './node-traffic.js';
import { NO_FRAME, ReplySubjects } from './reply-subjects.js';
import { type ListedFrame, SentFrames } from './sent-frames.js';

/**
 * The weight of a new sample in a link's average delay, and the factor by which the average decays in each idle sweep.
 */
const DELAY_SHARE = 1 / 8;
const DELAY_KEPT = 0.98;
/** A floor for the delay, so that a node's load affects its cost even if all nodes reply instantly. */
const LEAST_DELAY_MS = 0.05;
/** A floor for the load in bytes, so that the cost of an idle node still depends on its delay. */
const IDLE_BYTES = 4096;

/** The scanned calls of as many full frames as can be in flight are kept for reuse. */
const MAX_SPARE_CALLS = BOUNDS.linkCreditBytes / BOUNDS.flushFrameBytes;

/** A receipt for fewer bytes waits for the end of the turn, and shares a system call with the turn's operations. */
const EARLY_RECEIPT_BYTES = BOUNDS.linkReplyBytes / 8;

/** A frame that is being filled or has unanswered operations. Its bytes are kept for retries until all are answered. */
export interface InFlightFrame extends ListedFrame<InFlightFrame> {
  readonly link: NodeLink;
  /** Undefined while the frame is still in the link's writer. */
  bytes: Uint8Array | undefined;
  /** The calls of the frame's runs, if it has any. */
  calls: ScannedCalls | undefined;
  /** The number of unanswered operations. */
  remaining: number;
  /** True if one of its operations was abandoned. The bus may then still hold the bytes. */
  isLost: boolean;
  /** True if the node's subject had no subscriber. */
  hadNoResponders: boolean;
  sentAtMs: number;
}

/**
 * The link to one storage node. It batches the operations of a turn into one frame, and numbers the frames so that the
 * node can drop duplicate and late ones. While the node is busy, frames beyond the link's credit wait here, because the
 * bus disconnects a node that has too much unread, and stalls its senders.
 */
export class NodeLink {
  readonly writer = new ByteWriter(64 * 1024);
  /** Operations in the frame that is being filled. */
  pending = 0;
  current: InFlightFrame;
  inFlightBytes = 0;
  /** When a part of a large message last arrived, on either side. */
  partAtMs = -Infinity;
  isDirty = false;
  /** When the node's last replies arrived, and the moving average of its response time. */
  lastReplyAtMs = -Infinity;
  private delayMs = 0;
  /** The sequence number of the latest frame with an answered operation. */
  answered = 0;
  /** True for a link for large operations, whose frames do not count against the shared credit. */
  isForLarge = false;
  /** True if the node is in this process, and takes runs. */
  isLocal = false;
  readonly spareCalls: ScannedCalls[] = [];
  /** The mean length of a reply in the last run that was answered. */
  meanReplyBytes = 0;
  /** True while the node is reported as busy, and therefore does not read. */
  isNodeBusy = false;
  /**
   * The version of the newest table that affects this node's operations. The node accepts none of them before it has
   * that table.
   */
  neededTable = 0;
  /** The version of the table under which the node last replied. */
  confirmedTable = 0;
  readonly frames = new SentFrames<InFlightFrame>();
  readonly replySubjects: ReplySubjects;
  readonly introductions = new LinkIntroductions();
  /** The finished frames that wait for credit, in order, and their bytes. They count as in flight. */
  private readonly backlog = new Set<InFlightFrame>();
  private backlogBytes = 0;
  private sequence = 0;
  private replyNumber = 0;
  /** Counted reply bytes that have arrived since the last receipt. */
  private unreportedBytes = 0;
  private readonly sender: PartSender;
  private readonly assembler = new PartAssembler(BOUNDS.maxAssemblyBytes);

  constructor(
    readonly nodeId: string,
    /** A random number, so that the node does not confuse this link with an earlier one of the same gateway. */
    readonly incarnation: number,
    private readonly bus: Bus,
    private readonly subject: string,
    /** The reply subject without its last token, which identifies the frame. */
    replyPrefix: string,
    private readonly slab: FrameSlab,
    maxFrameBytes: number,
    /** Shared by all links to the node. */
    readonly traffic: NodeTraffic,
    /** The credit can change at run time. */
    private readonly limits: { readonly linkCreditBytes: number; readonly maxValueBytes: number },
  ) {
    this.replySubjects = new ReplySubjects(replyPrefix);
    this.sender = new PartSender(incarnation, maxFrameBytes, (message, frame) =>
      this.transmit(message, readU32(frame as Uint8Array, FRAME_HEADER_BYTES + 4)),
    );
    this.current = this.newFrame();
    beginOperationsFrame(this.writer);
  }

  /** The estimated cost of one more operation on this node, for comparison with other nodes. */
  get cost(): number {
    return (LEAST_DELAY_MS + this.delayMs) * (IDLE_BYTES + this.inFlightBytes + this.writer.length);
  }

  /** How long the oldest unanswered frame has waited. Progress of a large message restarts the wait. */
  waitedMs(nowMs: number): number {
    const { oldest } = this.frames;
    return oldest === undefined ? 0 : nowMs - Math.max(oldest.sentAtMs, this.partAtMs);
  }

  /** Takes the number of a frame of replies. Returns false if an earlier frame has not arrived. */
  acceptReplies(number: number): boolean {
    if (number === 0) return true;
    const isNext = number === nextRepliesNumber(this.replyNumber);
    this.replyNumber = number;
    return isNext;
  }

  /** Records replies to operations that started at `startedMs`. */
  onReplies(startedMs: number, nowMs: number): void {
    this.lastReplyAtMs = nowMs;
    this.noteDelay(nowMs - startedMs);
  }

  noteDelay(ms: number): void {
    this.delayMs += (ms - this.delayMs) * DELAY_SHARE;
  }

  /** Counts replies that have arrived. Returns true if {@link sendReceipt} must be called at the end of the turn. */
  acknowledge(countedBytes: number): boolean {
    this.unreportedBytes += countedBytes;
    if (this.unreportedBytes >= EARLY_RECEIPT_BYTES) this.sendReceipt();
    return this.unreportedBytes >= BOUNDS.receiptBytes;
  }

  /** Sends a message that has no operations at once, ahead of any frames that wait. */
  sendAside(message: Uint8Array): boolean {
    return this.transmit(message, NO_FRAME);
  }

  /** Returns budget to the node, if enough replies have arrived. */
  sendReceipt(): void {
    if (this.unreportedBytes < BOUNDS.receiptBytes) return;
    if (this.sendAside(encodeReceipt(this.unreportedBytes))) this.unreportedBytes = 0;
  }

  /**
   * Sends the collected operations. Returns the frame if the bus refused it, in which case none of them was executed.
   */
  flush(): InFlightFrame | undefined {
    const frame = this.finish(this.writer, this.pending, this.introductions.take());
    if (this.bus.isDrained) this.slab.rewind();
    const bytes = this.slab.takeFrom(this.writer);
    this.pending = 0;
    beginOperationsFrame(this.writer);
    return this.sendFrame(frame, bytes) ? undefined : frame;
  }

  /**
   * Sends a finished frame of one operation without copying it. Calls `onFrame` first. Returns the same as {@link
   * flush}.
   */
  sendAlone(writer: ByteWriter, onFrame: (frame: InFlightFrame) => void): InFlightFrame | undefined {
    if (this.introductions.bytes > 0) this.sendEmpty();
    const frame = this.finish(writer, 1);
    frame.remaining = 1;
    onFrame(frame);
    return this.sendFrame(frame, writer.written()) ? undefined : frame;
  }

  /** Sends a frame without operations, unless another frame is yet to be sent. */
  sendEmpty(): void {
    if (this.pending > 0 || this.backlog.size > 0) return;
    this.finish(this.writer, 0, this.introductions.take());
    this.sender.send(this.writer.toBytes());
    beginOperationsFrame(this.writer);
  }

  private finish(writer: ByteWriter, operations: number, introductions?: Uint8Array): InFlightFrame {
    const frame = this.current;
    this.sequence = (this.sequence + 1) >>> 0 || 1;
    frame.sequence = this.sequence;
    finishOperationsFrame(writer, this.incarnation, frame.sequence, this.neededTable, operations, introductions);
    this.current = this.newFrame();
    return frame;
  }

  private sendFrame(frame: InFlightFrame, bytes: Uint8Array): boolean {
    frame.bytes = bytes;
    frame.sentAtMs = this.traffic.begin();
    const mustWait = this.backlog.size > 0 || !this.hasCredit;
    this.inFlightBytes += bytes.length;
    this.frames.add(frame);
    if (this.isLocal) this.replySubjects.reuseFor(frame.sequence);
    if (!mustWait) return this.sender.send(bytes, this.maxQueuedBytes);
    this.backlog.add(frame);
    this.backlogBytes += bytes.length;
    return true;
  }

  /** As many values may wait here as at the node. They are already in memory, and their deadlines allow for the wait. */
  private get maxQueuedBytes(): number {
    const valueBytes = this.isForLarge ? BOUNDS.maxWaitingValues * this.limits.maxValueBytes : 0;
    return Math.max(BOUNDS.maxLinkQueueBytes, valueBytes);
  }

  /**
   * A node that reads always has credit: its unanswered operations may wait for a lock that a later frame releases. A large
   * operation is sent in parts, whose window already bounds what the bus holds.
   */
  private get hasCredit(): boolean {
    return !this.isNodeBusy || this.isForLarge || this.inFlightBytes - this.backlogBytes < this.limits.linkCreditBytes;
  }

  /** Sends the frames that have waited for credit. They can exceed the bus's buffer, so one that it refuses keeps waiting. */
  private sendBacklog(): void {
    for (const frame of this.backlog) {
      if (!this.hasCredit || this.sender.isBusy || !this.sender.send(frame.bytes as Uint8Array)) return;
      this.leaveBacklog(frame);
    }
  }

  private leaveBacklog(frame: InFlightFrame): void {
    if (this.backlog.delete(frame)) this.backlogBytes -= (frame.bytes as Uint8Array).length;
  }

  /** Records that one of a frame's operations has been answered or abandoned. */
  settle(frame: InFlightFrame): void {
    if (--frame.remaining > 0 || frame.bytes === undefined) return;
    this.inFlightBytes -= frame.bytes.length;
    this.frames.delete(frame);
    const hasFailed = frame.isLost || frame.hadNoResponders;
    if (hasFailed) this.introductions.forget();
    this.replySubjects.release(frame.sequence, !hasFailed);
    this.traffic.end(frame.sentAtMs, hasFailed);
    if (!frame.isLost) this.recycle(frame.bytes, frame.calls);
    if (this.backlog.size === 0) return;
    this.leaveBacklog(frame);
    if (!frame.isLost) this.sendBacklog();
  }

  private recycle(bytes: Uint8Array, calls: ScannedCalls | undefined): void {
    this.slab.giveBack(bytes);
    if (calls === undefined || this.spareCalls.length >= MAX_SPARE_CALLS) return;
    calls.clear();
    this.spareCalls.push(calls);
  }

  /** Handles a message from the node. Returns a whole frame of replies if the message is one or completes one. */
  receive(message: Uint8Array, nowMs: number): Uint8Array | undefined {
    const type = readFrameType(message);
    if (type === FRAME_TYPES.REPLIES) return message;
    this.partAtMs = nowMs;
    if (type === FRAME_TYPES.PART) {
      const whole = this.assembler.accept(message);
      this.sendAside(encodePartAck(message));
      if (whole !== undefined && readFrameType(whole) !== FRAME_TYPES.REPLIES)
        throw new DecodeError('parts of another frame type');
      return whole;
    }
    if (type !== FRAME_TYPES.PART_ACK) throw new DecodeError(`unexpected frame type ${type}`);
    const { incarnation, messageId, index } = decodePartAck(message);
    this.sender.onAck(incarnation, messageId, index);
    return undefined;
  }

  /** Abandons a frame that is being sent in parts, so that the frames queued after it can proceed. */
  abandon(frame: InFlightFrame): void {
    if (frame.bytes !== undefined) this.sender.abandon(frame.bytes);
  }

  /** Drops the send queue after a lost connection. Returns the frames that were never sent completely. */
  abandonBacklog(): readonly InFlightFrame[] {
    const unsent = new Set(this.sender.reset());
    return this.frames.toArray().filter((frame) => this.backlog.has(frame) || unsent.has(frame.bytes as Uint8Array));
  }

  /** Call this periodically. Abandons a large message whose acknowledgements are overdue. */
  tick(nowMs: number, extensionMs = 0): void {
    if (this.frames.size === 0) this.delayMs *= DELAY_KEPT;
    this.introductions.tick(nowMs);
    this.sendBacklog();
    this.sender.tick(nowMs, BOUNDS.partAckMs, extensionMs);
  }

  private newFrame(): InFlightFrame {
    return {
      link: this,
      sequence: 0,
      older: undefined,
      newer: undefined,
      bytes: undefined,
      calls: undefined,
      remaining: 0,
      isLost: false,
      hadNoResponders: false,
      sentAtMs: 0,
    };
  }

  private transmit(message: Uint8Array, sequence: number): boolean {
    return this.bus.publish(this.subject, message, this.replySubjects.optionsFor(sequence));
  }
}

function readU32(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}
