import { assert } from '#libs/foundation/kernel';
import { FreeEntries } from './free-entries.js';
import type { InFlightFrame } from './node-link.js';
import { OperationTickets } from './operation-tickets.js';
import type { ReplyTickets } from './reply-tickets.js';
import type { ClientFlow } from '../sessions/client-flow.js';
import type { ReplySink } from '../sessions/reply-sink.js';

export const OPERATION_STATES = { free: 0, sent: 1, held: 2 } as const;

/** Which owner is to answer an operation. `returned` marks a read that was sent to a replica and not answered by it. */
export const READ_PLACES = { primary: 0, replica: 1, returned: 2 } as const;

/** The first call of an operation that is not part of a run. */
export const NO_CALL = -1;

const NONE = -1;
const MAX_CAPACITY = 1 << 18;
/** A larger id would not be a small integer to V8, which would then recompile the request path for floating-point ids. */
const MAX_ID = 0x7fff_ffff;
const MAX_INSERTION_HINTS = 1_024;

/**
 * The unanswered operations, stored as a struct of arrays so that adding and removing one allocates nothing. The entries
 * form a linked list ordered by start time, so overdue operations are found without scanning the others.
 */
export class InFlightOperations {
  /** Each call of a run counts, and each ticket of a sub-request, so that an entry is free for it if it has to go alone. */
  count = 0;
  lastOrdinal = 0;
  readonly state: Uint8Array;
  readonly ids: Uint32Array;
  readonly positions: Uint32Array;
  readonly commandIds: Uint16Array;
  /** The operation's partition, or the first of several. */
  readonly partitions: Uint16Array;
  /** 1 if the operation covers several partitions, which its record lists. */
  readonly multi: Uint8Array;
  /** See {@link READ_PLACES}. */
  readonly readPlaces: Uint8Array;
  readonly startedMs: Float64Array;
  /** The time from which the timeout counts. It is the operation's start, unless large messages are in transit. */
  readonly countsFromMs: Float64Array;
  /** Increases with every client operation. Retries preserve this order. */
  readonly ordinals: Float64Array;
  /** The offset of a sent operation's record in its frame. */
  readonly recordOffsets: Uint32Array;
  /** For a run, or a call that was cut out of one: the index of its first call in its frame's scanned calls. */
  readonly firstCalls: Int32Array;
  readonly sinks: (ReplySink | undefined)[];
  readonly flows: (ClientFlow | undefined)[];
  readonly frames: (InFlightFrame | undefined)[];
  /** The tickets of a plain command. They are released with the entry. */
  readonly tickets: OperationTickets;
  /** The record of a held operation. */
  readonly records: (Uint8Array | undefined)[];

  /** 1 if a reply to an earlier id of the entry may still arrive. */
  private readonly renewed: Uint8Array;
  /** What the operation adds to the count, besides itself. */
  private readonly reserved: Uint16Array;
  private readonly next: Int32Array;
  private readonly previous: Int32Array;
  /** By time, the entry that was last inserted before the tail with that time. It may have been removed since. */
  private readonly insertionHints = new Map<number, number>();
  /** The low bits of an operation id are its entry. The other bits count the entry's uses, so an id is not reused soon. */
  private readonly entryMask: number;
  private head = NONE;
  private tail = NONE;
  private readonly free: FreeEntries;

  constructor(
    readonly capacity: number,
    lanes: ReplyTickets,
  ) {
    assert(capacity > 0 && capacity <= MAX_CAPACITY, `in-flight operations must lie between 1 and ${MAX_CAPACITY}`);
    this.entryMask = (1 << (32 - Math.clz32(capacity - 1))) - 1;
    this.state = new Uint8Array(capacity);
    this.ids = new Uint32Array(capacity);
    this.positions = new Uint32Array(capacity);
    this.commandIds = new Uint16Array(capacity);
    this.partitions = new Uint16Array(capacity);
    this.multi = new Uint8Array(capacity);
    this.readPlaces = new Uint8Array(capacity);
    this.startedMs = new Float64Array(capacity);
    this.countsFromMs = new Float64Array(capacity);
    this.ordinals = new Float64Array(capacity);
    this.recordOffsets = new Uint32Array(capacity);
    this.firstCalls = new Int32Array(capacity);
    this.sinks = new Array<ReplySink | undefined>(capacity).fill(undefined);
    this.flows = new Array<ClientFlow | undefined>(capacity).fill(undefined);
    this.frames = new Array<InFlightFrame | undefined>(capacity).fill(undefined);
    this.records = new Array<Uint8Array | undefined>(capacity).fill(undefined);
    this.tickets = new OperationTickets(this, lanes);
    this.renewed = new Uint8Array(capacity);
    this.reserved = new Uint16Array(capacity);
    this.next = new Int32Array(capacity);
    this.previous = new Int32Array(capacity);
    this.free = new FreeEntries(capacity);
    for (let entry = 0; entry < capacity; entry++) this.ids[entry] = entry;
  }

  get isFull(): boolean {
    return this.count >= this.capacity;
  }

  nextOrdinal(): number {
    return ++this.lastOrdinal;
  }

  /** Allocates an entry, whose other fields the caller fills in. A free entry must exist. */
  allocate(
    sink: ReplySink,
    position: number,
    commandId: number,
    partition: number,
    startedMs: number,
    ordinal: number,
    flow?: ClientFlow,
  ): number {
    const entry = this.free.take();
    this.advanceId(entry);
    this.sinks[entry] = sink;
    this.flows[entry] = flow;
    if (flow !== undefined) flow.inFlight++;
    this.positions[entry] = position;
    this.commandIds[entry] = commandId;
    this.partitions[entry] = partition;
    this.multi[entry] = 0;
    this.firstCalls[entry] = NO_CALL;
    this.readPlaces[entry] = READ_PLACES.primary;
    this.startedMs[entry] = startedMs;
    this.countsFromMs[entry] = startedMs;
    this.ordinals[entry] = ordinal;
    this.link(entry);
    this.count++;
    return entry;
  }

  /** Keeps further entries free until the operation ends. */
  reserve(entry: number, count: number): void {
    this.reserved[entry] = count;
    this.count += count;
  }

  /** Returns the entry of an operation id, or -1 if the operation has been answered or abandoned. */
  entryOf(id: number): number {
    const entry = id & this.entryMask;
    return entry < this.capacity && this.ids[entry] === id && this.state[entry] !== OPERATION_STATES.free
      ? entry
      : NONE;
  }

  /**
   * Ends an operation that will get no further reply. Unless it was renewed, its entry is reused soon, while it is
   * still in the CPU cache.
   */
  release(entry: number): void {
    if (this.renewed[entry] === 1) return this.retire(entry);
    this.clear(entry);
    this.free.release(entry);
  }

  /**
   * Ends an operation whose reply may still arrive. Its entry is reused last, so that its id does not recur before that
   * reply.
   */
  retire(entry: number): void {
    this.clear(entry);
    this.renewed[entry] = 0;
    this.free.retire(entry);
  }

  /**
   * Turns a sent operation into a held one with a new id and the same position. Replies to the old id are then ignored.
   */
  renew(entry: number): void {
    this.state[entry] = OPERATION_STATES.held;
    this.advanceId(entry);
    this.frames[entry] = undefined;
    this.firstCalls[entry] = NO_CALL;
    this.renewed[entry] = 1;
  }

  /** Gives an operation as much time as if it had started later. */
  postpone(entry: number, countsFromMs: number): void {
    this.unlink(entry);
    this.countsFromMs[entry] = countsFromMs;
    this.link(entry);
  }

  hasCommand(matches: (commandId: number) => boolean, beforeOrdinal = Infinity): boolean {
    for (let entry = this.head; entry !== NONE; entry = this.next[entry]) {
      if (this.ordinals[entry] >= beforeOrdinal) continue;
      if (matches(this.commandIds[entry])) return true;
      const first = this.firstCalls[entry];
      const calls = first === NO_CALL ? undefined : this.frames[entry]?.calls;
      for (let i = first + 1; calls !== undefined && i < calls.runEndOf(first); i++) {
        if (matches(calls.commandIdOf(i))) return true;
      }
    }
    return false;
  }

  /** Returns the entry of the operation that times out first, or -1. */
  oldest(): number {
    return this.head;
  }

  private advanceId(entry: number): void {
    this.ids[entry] = (this.ids[entry] + this.entryMask + 1) & MAX_ID;
  }

  private clear(entry: number): void {
    this.unlink(entry);
    this.state[entry] = OPERATION_STATES.free;
    const flow = this.flows[entry];
    if (flow !== undefined) flow.inFlight--;
    this.tickets.release(entry);
    this.flows[entry] = undefined;
    this.sinks[entry] = undefined;
    this.frames[entry] = undefined;
    this.records[entry] = undefined;
    this.count--;
    if (this.multi[entry] === 0) return;
    this.count -= this.reserved[entry];
    this.reserved[entry] = 0;
  }

  /**
   * Inserts an entry in order of start time. New operations go at the tail, and retried ones return to their position.
   */
  private link(entry: number): void {
    let after = this.tail;
    const { countsFromMs } = this;
    if (after !== NONE && countsFromMs[after] > countsFromMs[entry]) after = this.predecessorOf(entry);
    const before = after === NONE ? this.head : this.next[after];
    this.previous[entry] = after;
    this.next[entry] = before;
    if (after === NONE) this.head = entry;
    else this.next[after] = entry;
    if (before === NONE) this.tail = entry;
    else this.previous[before] = entry;
  }

  /**
   * Returns the entry after which this one belongs, given that the tail is later. A sweep may postpone thousands of operations to
   * the same few times, and a search from the tail for each would block the gateway for seconds.
   */
  private predecessorOf(entry: number): number {
    const { countsFromMs, insertionHints } = this;
    const ms = countsFromMs[entry];
    let after = insertionHints.get(ms) ?? entry;
    if (after !== entry && this.state[after] !== OPERATION_STATES.free && countsFromMs[after] === ms) {
      while (countsFromMs[this.next[after]] === ms) after = this.next[after];
    } else {
      after = this.tail;
      while (after !== NONE && countsFromMs[after] > ms) after = this.previous[after];
    }
    if (insertionHints.size >= MAX_INSERTION_HINTS) insertionHints.clear();
    insertionHints.set(ms, entry);
    return after;
  }

  private unlink(entry: number): void {
    const before = this.previous[entry];
    const after = this.next[entry];
    if (before === NONE) this.head = after;
    else this.next[before] = after;
    if (after === NONE) this.tail = before;
    else this.previous[after] = before;
  }
}
