import { BOUNDS, FormerIncarnations, SLOT_COUNT } from '#libs/foundation/kernel';
import { type Frame, type OperationsReader, PartAssembler, frameRouteOf, PartSender } from '#libs/protocol/wire';
import type { PartitionOwnership, RouteVerdict } from '../context/partition-ownership.js';
import { ReplyBudget } from './reply-budget.js';

/** The most frame bytes of one gateway that may wait here for a newer cluster table. */
const MAX_PARKED_BYTES = 4 * 1024 * 1024;

/**
 * This node's state for one gateway. The link drops duplicate and late frames, remembers which partitions are fenced,
 * and keeps operations that wait for a newer cluster table.
 *
 * Fence: once an operation of a partition has been sent back, all later ones that were routed in the same generation
 * are sent back too, so that the gateway can retry them in order. A lost frame may have had operations of any
 * partition, so the next operation of each is sent back, if its store is replicated.
 */
export class GatewayLink {
  incarnation = 0;
  lastSequence = 0;
  /** The number of the last frame of replies. */
  repliesNumber = 0;
  lastSeenMs = 0;
  budget: ReplyBudget;
  readonly sender: PartSender;
  readonly assembler = new PartAssembler(BOUNDS.maxAssemblyBytes);
  /** Frames that wait for a newer cluster table, oldest first. */
  readonly parked: Uint8Array[] = [];
  parkedBytes = 0;
  parkedSinceMs = 0;
  private fence: Uint32Array | undefined;
  /** By partition, 1 from a lost frame until the next fence. */
  private gaps: Uint8Array | undefined;
  private readonly former = new FormerIncarnations();

  constructor(
    readonly replySubject: string,
    senderIncarnation: number,
    maxFrameBytes: number,
    /** Sends a message directly, bypassing the sender's queue. Used for acknowledgements. */
    readonly transmit: (message: Uint8Array, frame?: Frame) => boolean,
  ) {
    this.budget = new ReplyBudget(frameRouteOf(replySubject)?.receiver);
    this.sender = new PartSender(senderIncarnation, maxFrameBytes, transmit, false);
  }

  /**
   * Whether a frame is newer than the last one, in serial number arithmetic. A new incarnation resets the link and ends
   * the previous one, whose frames in flight may already have been executed or overtaken.
   */
  accept(incarnation: number, sequence: number): boolean {
    if (incarnation !== this.incarnation) {
      if (this.former.has(incarnation, this.lastSeenMs)) return false;
      this.reset(incarnation, sequence);
    }
    if (((sequence - this.lastSequence) | 0) <= 0) return false;
    this.lastSequence = sequence;
    return true;
  }

  private reset(incarnation: number, sequence: number): void {
    this.former.add(this.incarnation, this.lastSeenMs);
    this.incarnation = incarnation;
    this.lastSequence = (sequence - 1) >>> 0;
    this.repliesNumber = 0;
    this.fence = this.gaps = undefined;
    this.budget = new ReplyBudget(this.budget.gatewayId);
    this.parked.length = 0;
    this.parkedBytes = 0;
  }

  /** Call this between the frames before and after a lost one. */
  fenceAll(partitionCount: number): void {
    this.gaps = new Uint8Array(partitionCount).fill(1);
  }

  isFenced(partition: number, generation: number, isReplicated = false): boolean {
    if (this.gaps !== undefined && isReplicated && this.gaps[partition] === 1) return true;
    return this.fence !== undefined && generation < this.fence[partition];
  }

  raiseFence(partition: number, generation: number): void {
    // The number of partitions is unknown before the first table.
    this.fence ??= new Uint32Array(SLOT_COUNT);
    if (this.fence[partition] > generation) return;
    this.fence[partition] = generation + 1;
    if (this.gaps !== undefined) this.gaps[partition] = 0;
  }

  /** Whether the reader's operation may run, by the epochs of all its partitions and the fences. */
  check(reader: OperationsReader, ownership: PartitionOwnership, isReplicated = false): RouteVerdict {
    let verdict = ownership.check(reader.partition, reader.epoch);
    if (verdict === 'serve' && this.isFenced(reader.partition, reader.generation, isReplicated)) verdict = 'stale';
    for (let i = 0; i < reader.routeCount && verdict === 'serve'; i++) {
      const partition = reader.routePartition(i);
      verdict = ownership.check(partition, reader.routeEpoch(i));
      if (verdict === 'serve' && this.isFenced(partition, reader.routeGeneration(i), isReplicated)) verdict = 'stale';
    }
    return verdict;
  }

  /** Fences the partitions of an operation that is sent back, so that later operations are sent back too. */
  raiseFences(reader: OperationsReader): void {
    this.raiseFence(reader.partition, reader.generation);
    for (let i = 0; i < reader.routeCount; i++) this.raiseFence(reader.routePartition(i), reader.routeGeneration(i));
  }

  /**
   * Keeps a frame until a newer cluster table arrives. Returns false if too many bytes are waiting. The first frame
   * always fits.
   */
  park(frame: Uint8Array, nowMs: number): boolean {
    if (this.parkedBytes > 0 && this.parkedBytes + frame.length > MAX_PARKED_BYTES) return false;
    if (this.parked.length === 0) this.parkedSinceMs = nowMs;
    this.parked.push(frame.length >= BOUNDS.largeBytes ? frame : frame.slice());
    this.parkedBytes += frame.length;
    return true;
  }

  takeParked(): readonly Uint8Array[] {
    this.parkedBytes = 0;
    return this.parked.splice(0);
  }
}
