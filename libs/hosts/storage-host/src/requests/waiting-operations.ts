import { hcFiltercopy, hcTx, holdsFor, KeyIndexes, READS_HISTORY } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import { OPERATION_FLAGS } from '#libs/protocol/wire';
import type { Call } from '../gateways/call.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import { isLeaseName, keyName } from '../stores/key-name.js';

export interface WaitingTerm {
  /** The wall-clock time at which the operation began to wait. It is compared with the ages of transactions. */
  readonly sinceMs: number;
  /** When the gateway times the operation out. */
  readonly deadlineMs: number;
  /** The limit up to which the deadline may be extended. */
  readonly latestMs: number;
}

/** A queued operation, with the link that its reply goes to. */
export interface WaitingOperation extends WaitingTerm {
  /** A copy of the operation's record. A large record is not copied: this is then its whole frame. */
  readonly record: Uint8Array;
  readonly recordOffset: number;
  readonly link: GatewayLink;
  readonly incarnation: number;
  readonly flowId: number;
  readonly storeId: number;
  readonly partitions: readonly number[];
  deadlineMs: number;
  readonly names: readonly string[];
  /** True if it waits only for an earlier operation of its flow. */
  readonly isBehindFlow: boolean;
  /** Set if it waits for a revocation itself. */
  readonly leaseWait: LeaseWait | undefined;
}

export interface LeaseWait {
  /** On the monotonic clock. */
  readonly sinceMs: number;
  /** How often the operation has waited so in a row. */
  readonly rounds: number;
}

/** Operations that share keys, in execution order. */
interface Queue {
  operations: WaitingOperation[];
  /** The names of all their keys, each with the earliest `sinceMs` of the operations that wait for it. */
  readonly names: Map<string, number>;
  /** Whether a revocation will wake it. */
  awaitsLease: boolean;
}

const WAITING_SHARE = 1 / 2;
const MIN_WAITING_BYTES = 64 * 1024 * 1024;

/** Returns the size limit of all queues: a few of the largest values, capped at a share of the node's memory. */
export function maxWaitingBytes(maxValueBytes: number, nodeMemoryBytes: number): number {
  return Math.max(
    MIN_WAITING_BYTES,
    Math.min(BOUNDS.maxWaitingValues * maxValueBytes, WAITING_SHARE * nodeMemoryBytes),
  );
}

/**
 * Whether a client's call may use keys that it would not be queued under: those that a script chooses, of a whole shard, of
 * a pattern or of a second database. It neither passes a waiting operation of its flow, nor is passed while it waits.
 */
export function usesOtherKeys({ command, request, flowId, flags }: Call): boolean {
  if (command === undefined || flowId === 0) return false;
  if (command === hcTx) return (flags & OPERATION_FLAGS.ordered) !== 0;
  if (command.route === 'all' || command.route === 'cursor') return true;
  return command.crossesDatabases === true || holdsFor(command.readsOtherKeys, request);
}

/** Such a command does not hold its key while it waits for the disk. Its gateway keeps the order of the connection. */
export function readsOnlyHistory(command: Call['command']): boolean {
  return command?.order === READS_HISTORY;
}

function flowName({ incarnation }: GatewayLink, flowId: number): string {
  return `flow ${incarnation} ${flowId}`;
}

/**
 * The wait queues: operations that wait for memory, the disk, a commit, a lock or a revocation. A later operation on
 * any of their keys queues behind them, which preserves the order per key. Operations on other keys, or without keys,
 * are not delayed. A queue is woken as a whole, by the name of any of its keys.
 *
 * Invariant: a key name maps to one queue, which holds every waiting operation on that key. An operation that shares
 * keys with several queues merges them.
 *
 * Revocations are frequent, so they must not reorder a connection. An operation in a queue that awaits one holds its
 * flow: the flow's later operations join that queue, but delay no other operation on their own keys.
 *
 * While nothing waits, the cost is one comparison per operation.
 */
export class WaitingOperations {
  /** The queue of each key name. */
  private queues = new Map<string, Queue>();
  private readonly keys = new KeyIndexes();
  private bytes = 0;
  /** The number of waiting operations of each flow, by gateway. */
  private readonly flows = new WeakMap<GatewayLink, Map<number, number>>();

  constructor(
    /** Holds the operation that has been opened last. */
    private readonly opened: Call,
    /** The size limit of all queues together. A single operation may exceed it. */
    private readonly maxBytes: () => number,
  ) {}

  get isEmpty(): boolean {
    return this.queues.size === 0;
  }

  /** Whether the call is a filter copy that must wait, because it reads all keys of its store and partition. */
  delaysFilterCopy(call: Call): boolean {
    return call.commandId === hcFiltercopy.id && this.hasOperationsIn(call);
  }

  /** Whether a new call could overtake a waiting operation of its client on a key that the call does not name. */
  wouldOvertake(link: GatewayLink, call: Call): boolean {
    return !this.isEmpty && usesOtherKeys(call) && this.flows.get(link)?.has(call.flowId) === true;
  }

  /** Whether an earlier operation holds the call's flow. */
  isFlowHeld(link: GatewayLink, { flowId }: Call): boolean {
    return !this.isEmpty && this.flows.get(link)?.has(flowId) === true && this.queues.has(flowName(link, flowId));
  }

  /** Whether the call would hold its flow, but could not keep its order with the operations of the flow that wait already. */
  wouldTangleFlow(link: GatewayLink, call: Call, otherNames: readonly string[]): boolean {
    return this.flows.get(link)?.has(call.flowId) === true && this.awaitsLease(this.namesOf(call).concat(otherNames));
  }

  private awaitsLease(names: readonly string[]): boolean {
    return names.some((name) => isLeaseName(name) || this.queues.get(name)?.awaitsLease === true);
  }

  private countInFlow({ link, flowId }: WaitingOperation, change: 1 | -1): void {
    if (flowId === 0) return;
    const counts = this.flows.get(link) ?? new Map<number, number>();
    this.flows.set(link, counts);
    const count = (counts.get(flowId) ?? 0) + change;
    if (count > 0) counts.set(flowId, count);
    else counts.delete(flowId);
  }

  private hasOperationsIn(call: Call): boolean {
    return this.all().some(({ operations }) =>
      operations.some(({ storeId, partitions }) => storeId === call.storeId && partitions.includes(call.partition)),
    );
  }

  /** Whether any operation waits for a key. */
  has(name: string): boolean {
    return this.queues.has(name);
  }

  /** Whether an operation has been waiting for a key since this wall-clock time, or longer. */
  isAwaitedSince(name: string, wallMs: number): boolean {
    return (this.queues.get(name)?.names.get(name) ?? Infinity) <= wallMs;
  }

  /**
   * Queues an operation and returns the name of its first key, by which it can be woken. Returns undefined if the
   * queues are full or the operation has no keys. `otherNames` are keys besides its key arguments. With `flow`, it
   * waits only for the operation that holds its flow.
   */
  add(
    call: Call,
    link: GatewayLink,
    { sinceMs, deadlineMs, latestMs }: WaitingTerm,
    otherNames: readonly string[] | 'flow' = [],
    leaseWait?: LeaseWait,
  ): string | undefined {
    const { buffer, recordOffset, recordLength, storeId } = call;
    if (this.bytes > 0 && this.bytes + recordLength > this.maxBytes()) return undefined;
    const isBehindFlow = otherNames === 'flow';
    const names = isBehindFlow ? [flowName(link, call.flowId)] : this.namesFor(call, link, otherNames);
    if (names.length === 0) return undefined;
    const partitions = call.partitions();
    const isLarge = recordLength >= BOUNDS.largeBytes;
    this.append({
      record: isLarge ? buffer : buffer.slice(recordOffset, recordOffset + recordLength),
      recordOffset: isLarge ? recordOffset : 0,
      link,
      incarnation: link.incarnation,
      flowId: call.flowId,
      storeId,
      partitions,
      sinceMs,
      deadlineMs,
      latestMs,
      names,
      isBehindFlow,
      leaseWait,
    });
    return names[0];
  }

  private namesFor(call: Call, link: GatewayLink, otherNames: readonly string[]): readonly string[] {
    if (otherNames.length > 0 && readsOnlyHistory(call.command)) return otherNames;
    const names = this.namesOf(call).concat(otherNames);
    return call.flowId !== 0 && this.awaitsLease(names) ? [...names, flowName(link, call.flowId)] : names;
  }

  /** Removes the queue of a key and returns its operations in order. */
  take(name: string): readonly WaitingOperation[] {
    const queue = this.queues.get(name);
    if (queue === undefined) return [];
    for (const each of queue.names.keys()) this.queues.delete(each);
    // The outgrown tables of a long-lived map keep their entries until a full garbage collection.
    if (this.queues.size === 0) this.queues = new Map();
    for (const operation of queue.operations) {
      this.bytes -= operation.record.length;
      this.countInFlow(operation, -1);
    }
    return queue.operations;
  }

  /** Takes every queue that has an operation on a matching partition with a deadline before `dueMs`. */
  takeWhere(isConcerned: (partition: number) => boolean, dueMs = Infinity): readonly WaitingOperation[] {
    return this.all()
      .filter(({ operations }) =>
        operations.some(({ partitions, deadlineMs }) => deadlineMs < dueMs && partitions.some(isConcerned)),
      )
      .flatMap(({ operations }) => this.take(operations[0].names[0]));
  }

  /**
   * Extends the deadlines in a key's queue to `untilMs`, each at most to its `latestMs`. Returns the links of the
   * extended operations. The caller must notify their gateways.
   */
  prolong(name: string, untilMs: number): readonly GatewayLink[] {
    const due = (this.queues.get(name)?.operations ?? []).filter(
      ({ deadlineMs, latestMs }) => deadlineMs < Math.min(untilMs, latestMs),
    );
    for (const operation of due) operation.deadlineMs = Math.min(untilMs, operation.latestMs);
    return due.map(({ link }) => link);
  }

  /** Drops timed-out operations. Takes the rest of their queues, which may have been waiting only for them. */
  expire(nowMs: number): readonly WaitingOperation[] {
    return this.all()
      .filter(({ operations }) => operations.some(({ deadlineMs }) => deadlineMs <= nowMs))
      .flatMap(({ operations }) => this.take(operations[0].names[0]))
      .filter(({ deadlineMs }) => deadlineMs > nowMs);
  }

  /** Opens a waiting operation's record. */
  open(operation: WaitingOperation): Call {
    this.opened.openRecord(operation.record, operation.recordOffset);
    return this.opened;
  }

  private append(operation: WaitingOperation): void {
    const { names } = operation;
    const [queue = { operations: [], names: new Map<string, number>(), awaitsLease: false }, ...others] = new Set(
      names.map((name) => this.queues.get(name)).filter((each) => each !== undefined),
    );
    queue.awaitsLease ||= this.awaitsLease(names);
    for (const other of others) {
      queue.operations = queue.operations.concat(other.operations);
      for (const [name, sinceMs] of other.names) this.hold(name, queue, sinceMs);
    }
    queue.operations.push(operation);
    this.bytes += operation.record.length;
    this.countInFlow(operation, 1);
    for (const name of names) this.hold(name, queue, operation.sinceMs);
  }

  private hold(name: string, queue: Queue, sinceMs: number): void {
    queue.names.set(name, Math.min(sinceMs, queue.names.get(name) ?? Infinity));
    this.queues.set(name, queue);
  }

  private all(): readonly Queue[] {
    return [...new Set(this.queues.values())];
  }

  private namesOf({ command, request, scannedBytes, storeId, database }: Call): readonly string[] {
    const { keys } = this;
    const length = command === undefined || scannedBytes === 0 ? 0 : keys.find(command, request);
    const { buffer, offsets, lengths } = request;
    const names: string[] = [];
    for (let i = 0; i < length; i++)
      names.push(keyName(storeId, database, buffer, offsets[keys.at(i)], lengths[keys.at(i)]));
    return names;
  }
}
