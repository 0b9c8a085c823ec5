/**
 * The operations of one client, as flow control sees them. A storage node that has too many reply bytes in flight defers
 * an operation and all later ones of its flow. They wait here, and are sent again in order, one round at a time, as the
 * client reads its replies. See docs/internals/flow-control.md.
 */
import { backoffMs } from '#libs/foundation/kernel';
import type { OperationFlow } from '#libs/protocol/wire';
import type { StoreTraffic } from '../context/store-traffic.js';
import { ConnectionOrder } from '../retries/retry-policy.js';
import type { HeldTicket, ReplySink } from './reply-sink.js';
import type { Schedule } from './schedule.js';

/** An estimate of the memory of a deferred operation, apart from its record. */
const OPERATION_BYTES = 192;
/** After rounds in which nothing was executed, the next one waits. The delay doubles between these bounds. */
const MIN_BACKOFF_MS = 2;
const MAX_BACKOFF_MS = 64;
/**
 * The size of the first round. A flow is also deferred behind a write that waits for a lock or a lease. Its operations can then
 * all run, and each further round would cost a round trip, or a whole timeout.
 */
const FIRST_WINDOW = 64;

/** An operation whose last attempt was definitely not executed. */
export interface DeferredOperation {
  readonly record: Uint8Array;
  readonly sink: ReplySink;
  readonly position: number;
  readonly ordinal: number;
  /** True for a read with a huge reply. */
  readonly needsGrant: boolean;
  readonly tickets?: readonly HeldTicket[];
}

/** Work that takes the place of an operation in its flow's order. It runs alone, and calls `done` once. */
export interface DeferredTask {
  readonly ordinal: number;
  run(done: () => void): void;
}

export type Deferred = DeferredOperation | DeferredTask;

export interface FlowClient {
  readonly isClosed: boolean;
  readonly awaitedReplies: number;
  /** The number of deferred operations whose replies the client can accept now. */
  readonly replyCapacity: number;
  /** The memory that the replies in the client's socket take. */
  readonly unsentBytes: number;
  readonly traffic?: StoreTraffic | undefined;
  /** Called when a reply was refused because it exceeds the client's output limit. */
  onReplyTooLarge(): void;
  noteWrite(partition: number): void;
}

export class ClientFlow implements OperationFlow {
  /** Identifies the flow at storage nodes. The router assigns it, and replaces it for each round. */
  id = 0;
  /** Names the flow as the owner of tickets. It is 0 until the first one. */
  laneOwner = 0;
  readonly order = new ConnectionOrder();
  maxReplyBytes = 0;
  /** True while the flow holds the gateway's grant for a huge reply. */
  isGranted = false;
  /** Operations that are sent, or held for their partition. */
  inFlight = 0;
  /** True from the first deferral until all deferred operations are answered. No new command may run meanwhile. */
  isDeferring = false;
  /** The memory that the deferred operations take. */
  deferredBytes = 0;
  /** The operations deferred in this round, in any order. They all precede those in {@link waiting}. */
  private returned: Deferred[] = [];
  /** The operations for later rounds, last first. */
  private readonly waiting: Deferred[] = [];
  private roundSize = 0;
  private window = 1;
  private failedRounds = 0;
  private nextRoundAtMs = 0;

  constructor(
    readonly client: FlowClient,
    readonly schedule: Schedule,
  ) {}

  /** True once an operation of this round has been deferred. Later operations must not overtake it. */
  get isFenced(): boolean {
    return this.returned.length > 0;
  }

  /** Whether every operation has been answered. */
  get isIdle(): boolean {
    return this.inFlight === 0 && !this.isDeferring;
  }

  get isEmpty(): boolean {
    return this.returned.length === 0 && this.waiting.length === 0;
  }

  hasDeferred(matches: (operation: Deferred) => boolean): boolean {
    return this.returned.some(matches) || this.waiting.some(matches);
  }

  defer(operation: Deferred): void {
    this.isDeferring = true;
    this.returned.push(operation);
    this.deferredBytes += bytesOf(operation);
  }

  /** Ends the last round, and returns the first operation of the next. Call this only while none is in flight. */
  peek(nowMs: number): Deferred | undefined {
    if (this.roundSize > 0 || this.isFenced) this.endRound(nowMs);
    return this.waiting.at(-1);
  }

  /** Removes and returns the operations to send now, in order. Call this after {@link peek}. */
  takeRound(
    nowMs: number,
    maxCount: number,
    mayFollow: (previous: Deferred, next: Deferred) => boolean,
  ): readonly Deferred[] {
    const { waiting } = this;
    const most = nowMs < this.nextRoundAtMs ? 0 : Math.min(this.window, maxCount, waiting.length);
    let count = Math.min(1, most);
    while (count < most && mayFollow(waiting[waiting.length - count], waiting[waiting.length - count - 1])) count++;
    const round = waiting.splice(waiting.length - count, count).toReversed();
    for (const operation of round) this.deferredBytes -= bytesOf(operation);
    this.roundSize = count;
    return round;
  }

  /** Call this when all deferred operations are answered. */
  finish(): void {
    this.isDeferring = this.isGranted = false;
    this.roundSize = this.failedRounds = 0;
  }

  /** Sizes the next round by what this one achieved, so that few operations are sent only to be deferred again. */
  private endRound(nowMs: number): void {
    const executed = Math.max(0, this.roundSize - this.returned.filter((each) => 'record' in each).length);
    const hasFailed = this.roundSize > 0 && executed === 0;
    if (this.roundSize === 0) this.window = FIRST_WINDOW;
    else this.window = this.isFenced ? executed + 1 : Math.max(this.window, 2 * executed);
    this.nextRoundAtMs = nowMs + (hasFailed ? backoffMs(this.failedRounds, MIN_BACKOFF_MS, MAX_BACKOFF_MS) : 0);
    this.failedRounds = hasFailed ? this.failedRounds + 1 : 0;
    for (const operation of this.returned.toSorted((a, b) => b.ordinal - a.ordinal)) this.waiting.push(operation);
    this.returned = [];
    this.roundSize = 0;
  }
}

function bytesOf(deferred: Deferred): number {
  return OPERATION_BYTES + ('record' in deferred ? deferred.record.length : 0);
}
