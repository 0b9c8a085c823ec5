/**
 * Replies that wait for other owners. Every write at QUORUM needs one, and other processes have emptied the CPU's caches by
 * the time that it is released. So a reply is stored in adjacent bytes of one array, and identified by a token.
 */
import { copyBytes, NO_BYTES } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { OperationTrace } from '../tracing/operation-trace.js';
import { ObservedGroups } from './observed-groups.js';

/** Describes one reply. The object is reused. */
export class WaitingReply {
  link!: GatewayLink;
  incarnation = 0;
  operationId = 0;
  /** Whether the reply is the number of replicas that have the records, even if that is too few. */
  isCount = false;
  /** The numbers of the nodes that a count leaves out. */
  ignored: readonly number[] | undefined;
  /** Whether the operation wrote something, which a later primary may or may not have. */
  hasChanged = false;
  /** Whether the store is durable, so that this node's own log is not enough. */
  needsReplica = false;
  readonly observed = new ObservedGroups();
  /** On this node's monotonic clock. */
  executedAtMs = 0;
  deadlineMs = 0;
  trace: OperationTrace | undefined;
}

/** A slot begins with these numbers. Then come a group and a sequence for each observed group, and the reply record. */
const INCARNATION = 0;
const OPERATION_ID = 1;
const EXECUTED_AT_MS = 2;
const DEADLINE_MS = 3;
const FLAGS = 4;
const WAITS = 5;
const RECORD_BYTES = 6;
const GROUP_COUNT = 7;
const GROUPS = 8;
/** Enough for a short value, or for a write to 15 partitions. A size that is no power of two uses all sets of a CPU's cache. */
const SLOT_NUMBERS = 40;
const NUMBER_BYTES = Float64Array.BYTES_PER_ELEMENT;

const IS_COUNT = 1;
const HAS_CHANGED = 2;
const NEEDS_REPLICA = 4;
const HAS_OVERFLOW = 8;
const IS_ANSWERED = 16;

const FIRST_SLOTS = 4;
/** Slots that grew beyond this while replicas were down are dropped once no reply waits. */
const MAX_IDLE_REPLIES = 4_096;

/** The contents of a reply that do not fit its slot. */
interface Overflow extends Pick<WaitingReply, 'observed' | 'ignored' | 'trace'> {
  readonly record: Uint8Array;
  /** A large value that belongs at `zeroCopyAt` in the record and is sent without a copy. */
  readonly zeroCopyPiece: Uint8Array;
  readonly furtherPieces: readonly Uint8Array[] | undefined;
  readonly zeroCopyAt: number;
}

export class WaitingReplies {
  private numbers = new Float64Array(0);
  private bytes = NO_BYTES;
  private readonly links: GatewayLink[] = [];
  private readonly overflows = new Map<number, Overflow>();
  private readonly free: number[] = [];
  private readonly loaded = new WaitingReply();

  get isEmpty(): boolean {
    return this.free.length === this.links.length;
  }

  /** Stores a reply, whose record begins at `at` and is taken out of the writer. Returns its token. */
  add(reply: WaitingReply, from: ReplyWriter, at: number): number {
    const token = this.free.pop() ?? this.newSlot();
    const { numbers } = this;
    const { groups, sequences, count } = reply.observed;
    const slot = token * SLOT_NUMBERS;
    const recordBytes = from.length - at;
    const fits = (GROUPS + 2 * count) * NUMBER_BYTES + recordBytes <= SLOT_NUMBERS * NUMBER_BYTES;
    const hasOverflow = !fits || reply.isCount || reply.trace !== undefined || from.zeroCopyPiece.length > 0;
    this.links[token] = reply.link;
    numbers[slot + INCARNATION] = reply.incarnation;
    numbers[slot + OPERATION_ID] = reply.operationId;
    numbers[slot + EXECUTED_AT_MS] = reply.executedAtMs;
    numbers[slot + DEADLINE_MS] = reply.deadlineMs;
    numbers[slot + FLAGS] = flagsOf(reply) | (hasOverflow ? HAS_OVERFLOW : 0);
    numbers[slot + WAITS] = 0;
    numbers[slot + RECORD_BYTES] = recordBytes;
    numbers[slot + GROUP_COUNT] = count;
    if (hasOverflow) this.overflows.set(token, overflowOf(reply, from, at));
    else {
      for (let i = 0; i < count; i++) {
        numbers[slot + GROUPS + 2 * i] = groups[i];
        numbers[slot + GROUPS + 2 * i + 1] = sequences[i];
      }
      copyBytes(from.buffer, at, this.bytes, this.recordOffset(slot), recordBytes);
    }
    from.truncate(at);
    return token;
  }

  /** Describes a reply that has not been answered. The result is valid until the next call. */
  at(token: number): WaitingReply {
    const { numbers, loaded: reply } = this;
    const { observed } = reply;
    const slot = token * SLOT_NUMBERS;
    const flags = numbers[slot + FLAGS];
    const overflow = this.overflowOf(token);
    reply.link = this.links[token];
    reply.incarnation = numbers[slot + INCARNATION];
    reply.operationId = numbers[slot + OPERATION_ID];
    reply.executedAtMs = numbers[slot + EXECUTED_AT_MS];
    reply.deadlineMs = numbers[slot + DEADLINE_MS];
    reply.isCount = (flags & IS_COUNT) !== 0;
    reply.hasChanged = (flags & HAS_CHANGED) !== 0;
    reply.needsReplica = (flags & NEEDS_REPLICA) !== 0;
    reply.ignored = overflow?.ignored;
    reply.trace = overflow?.trace;
    if (overflow !== undefined) observed.copyFrom(overflow.observed);
    else {
      observed.count = 0;
      for (let at = slot + GROUPS, end = at + 2 * numbers[slot + GROUP_COUNT]; at < end; at += 2)
        observed.add(numbers[at] | 0, numbers[at + 1]);
    }
    return reply;
  }

  writeRecord(token: number, into: ReplyWriter): void {
    const slot = token * SLOT_NUMBERS;
    const overflow = this.overflowOf(token);
    if (overflow === undefined)
      return into.bytes(this.bytes, this.recordOffset(slot), this.numbers[slot + RECORD_BYTES] | 0);
    const { record, zeroCopyPiece, furtherPieces = [], zeroCopyAt } = overflow;
    if (zeroCopyPiece.length === 0) return into.bytes(record);
    into.bytes(record, 0, zeroCopyAt);
    into.zeroCopy(zeroCopyPiece);
    for (const piece of furtherPieces) into.appendZeroCopy(piece);
    into.bytes(record, zeroCopyAt);
  }

  /** Counts a wait list entry with this token. The slot is not reused until they are all gone. */
  addWait(token: number): void {
    this.numbers[token * SLOT_NUMBERS + WAITS]++;
  }

  isWaiting(token: number): boolean {
    return this.numbers[token * SLOT_NUMBERS + WAITS] > 0;
  }

  /** Ends the wait for one group. Returns false if the reply was already answered because of another group. */
  endWait(token: number): boolean {
    const slot = token * SLOT_NUMBERS;
    const waits = --this.numbers[slot + WAITS];
    if ((this.numbers[slot + FLAGS] & IS_ANSWERED) === 0) return true;
    if (waits === 0) this.giveBack(token);
    return false;
  }

  /** Marks the reply as answered. */
  finish(token: number): void {
    const slot = token * SLOT_NUMBERS;
    if ((this.numbers[slot + FLAGS] & HAS_OVERFLOW) !== 0) this.overflows.delete(token);
    this.numbers[slot + FLAGS] = IS_ANSWERED;
    if (!this.isWaiting(token)) this.giveBack(token);
  }

  private overflowOf(token: number): Overflow | undefined {
    return (this.numbers[token * SLOT_NUMBERS + FLAGS] & HAS_OVERFLOW) === 0 ? undefined : this.overflows.get(token);
  }

  private recordOffset(slot: number): number {
    return (slot + GROUPS + 2 * (this.numbers[slot + GROUP_COUNT] | 0)) * NUMBER_BYTES;
  }

  private giveBack(token: number): void {
    const { links, free } = this;
    free.push(token);
    if (free.length <= MAX_IDLE_REPLIES || !this.isEmpty) return;
    links.length = free.length = 0;
    this.numbers = new Float64Array(0);
    this.bytes = NO_BYTES;
  }

  private newSlot(): number {
    const token = this.links.length;
    if (token * SLOT_NUMBERS < this.numbers.length) return token;
    const numbers = new Float64Array(Math.max(FIRST_SLOTS, 2 * token) * SLOT_NUMBERS);
    const bytes = new Uint8Array(numbers.buffer);
    bytes.set(this.bytes);
    this.numbers = numbers;
    this.bytes = bytes;
    return token;
  }
}

function flagsOf({ isCount, hasChanged, needsReplica }: WaitingReply): number {
  return (isCount ? IS_COUNT : 0) | (hasChanged ? HAS_CHANGED : 0) | (needsReplica ? NEEDS_REPLICA : 0);
}

function overflowOf(reply: WaitingReply, from: ReplyWriter, at: number): Overflow {
  const { zeroCopyPiece, furtherPieces } = from;
  const observed = new ObservedGroups();
  observed.copyFrom(reply.observed);
  const record = new Uint8Array(from.length - at);
  copyBytes(from.buffer, at, record, 0, record.length);
  const { ignored, trace } = reply;
  return { observed, ignored, trace, record, zeroCopyPiece, furtherPieces, zeroCopyAt: from.zeroCopyAt - at };
}
