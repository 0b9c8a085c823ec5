import { type CommandTable, hcFiltercopy, keyIndexes, type Request } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import { RequestScanner } from '#libs/protocol/resp';
import { OperationsReader } from '#libs/protocol/wire';
import type { GatewayLink } from '../gateways/gateway-link.js';
import { keyName } from '../stores/key-name.js';

/** When an operation's gateway gives it up, and up to when that may be put off. */
export interface WaitingTerm {
  readonly deadlineMs: number;
  readonly latestMs: number;
}

/** An operation that has not been answered: its record, and whose link it came on. */
export interface WaitingOperation extends WaitingTerm {
  /** Its record, or the whole message that it came in where that is large. */
  readonly record: Uint8Array;
  readonly recordOffset: number;
  readonly link: GatewayLink;
  readonly incarnation: number;
  readonly storeId: number;
  readonly partitions: readonly number[];
  deadlineMs: number;
  readonly names: readonly string[];
}

/** Operations that wait for one another, in their order, and the names of all their keys. */
interface Queue {
  operations: WaitingOperation[];
  readonly names: Set<string>;
}

/** What waits together: some of the longest values, but no more than a part of what the node's stores may use, or the least bound. */
const WAITING_SHARE = 1 / 2;
const LEAST_WAITING_BYTES = 64 * 1024 * 1024;

export function maxWaitingBytes(maxValueBytes: number, nodeMemoryBytes: number): number {
  return Math.max(
    LEAST_WAITING_BYTES,
    Math.min(BOUNDS.maxWaitingValues * maxValueBytes, WAITING_SHARE * nodeMemoryBytes),
  );
}

/**
 * Operations whose execution waits: for memory, the disk, a commit or another client's push. Those that come later for
 * any of their keys queue behind them, so that a key's operations keep their order; other keys go on, and so do
 * operations without keys. A queue is woken as a whole, by the name of any of its keys; what still has to wait queues again.
 *
 * Invariant: a name leads to one queue, which holds every waiting operation of that key. An operation that shares keys with
 * several queues makes them one.
 *
 * While nothing waits, this costs one comparison per operation.
 */
export class WaitingOperations {
  /** By the name of each key. */
  private readonly queues = new Map<string, Queue>();
  private keys = new Int32Array(64);
  private readonly reader = new OperationsReader();
  private bytes = 0;

  constructor(
    private readonly table: CommandTable,
    private readonly scanner: RequestScanner,
    /** A single operation may be larger. */
    private readonly maxBytes: () => number,
  ) {}

  get isEmpty(): boolean {
    return this.queues.size === 0;
  }

  /** Whether others wait for one of the operation's keys; a copy of a filter says of all its store's keys in a partition whether they are there. */
  isBlocked(reader: OperationsReader): boolean {
    if (reader.commandId === hcFiltercopy.id)
      return this.all().some(({ operations }) =>
        operations.some(
          ({ storeId, partitions }) => storeId === reader.storeId && partitions.includes(reader.partition),
        ),
      );
    return this.namesOf(reader).some((name) => this.queues.has(name));
  }

  /** Whether anything waits for a key. */
  has(name: string): boolean {
    return this.queues.has(name);
  }

  /**
   * Lets an operation wait, and answers the name to wake it by: that of its first key. Undefined where too much waits
   * already, or it has no keys.
   */
  add(reader: OperationsReader, link: GatewayLink, { deadlineMs, latestMs }: WaitingTerm): string | undefined {
    const { buffer, recordOffset, recordLength, storeId } = reader;
    if (this.bytes > 0 && this.bytes + recordLength > this.maxBytes()) return undefined;
    const names = this.namesOf(reader);
    if (names.length === 0) return undefined;
    const partitions = reader.partitions();
    const isLarge = recordLength >= BOUNDS.largeBytes;
    const place = isLarge
      ? { record: buffer, recordOffset }
      : { record: buffer.slice(recordOffset, recordOffset + recordLength), recordOffset: 0 };
    this.append({ ...place, link, incarnation: link.incarnation, storeId, partitions, deadlineMs, latestMs, names });
    return names[0];
  }

  /** Takes all that waits for a key, and what waits behind that, in order. */
  take(name: string): readonly WaitingOperation[] {
    const queue = this.queues.get(name);
    if (queue === undefined) return [];
    for (const each of queue.names) this.queues.delete(each);
    for (const { record } of queue.operations) this.bytes -= record.length;
    return queue.operations;
  }

  /** Takes what waits in some partitions, of that what is given up before `dueMs`, and what waits with it. */
  takeWhere(isConcerned: (partition: number) => boolean, dueMs = Infinity): readonly WaitingOperation[] {
    return this.all()
      .filter(({ operations }) =>
        operations.some(({ partitions, deadlineMs }) => deadlineMs < dueMs && partitions.some(isConcerned)),
      )
      .flatMap(({ operations }) => this.take(operations[0].names[0]));
  }

  /**
   * Puts off to `untilMs` when what waits for a key, or behind that, is given up, where that would be earlier; answers the links of
   * those for which it is so. Their gateways have to be told.
   */
  prolong(name: string, untilMs: number): readonly GatewayLink[] {
    const due = (this.queues.get(name)?.operations ?? []).filter(
      ({ deadlineMs, latestMs }) => deadlineMs < Math.min(untilMs, latestMs),
    );
    for (const operation of due) operation.deadlineMs = Math.min(untilMs, operation.latestMs);
    return due.map(({ link }) => link);
  }

  /** Drops what its gateway has given up by now, and takes what waits with it: that may have waited for nothing else. */
  expire(nowMs: number): readonly WaitingOperation[] {
    return this.all()
      .filter(({ operations }) => operations.some(({ deadlineMs }) => deadlineMs <= nowMs))
      .flatMap(({ operations }) => this.take(operations[0].names[0]))
      .filter(({ deadlineMs }) => deadlineMs > nowMs);
  }

  /** Opens a waiting operation's record. */
  open(operation: WaitingOperation): OperationsReader {
    this.reader.openRecord(operation.record, operation.recordOffset);
    return this.reader;
  }

  private append(operation: WaitingOperation): void {
    const { names } = operation;
    const [queue = { operations: [], names: new Set<string>() }, ...others] = new Set(
      names.map((name) => this.queues.get(name)).filter((each) => each !== undefined),
    );
    for (const other of others) {
      queue.operations = queue.operations.concat(other.operations);
      for (const name of other.names) this.hold(name, queue);
    }
    queue.operations.push(operation);
    this.bytes += operation.record.length;
    for (const name of names) this.hold(name, queue);
  }

  private hold(name: string, queue: Queue): void {
    queue.names.add(name);
    this.queues.set(name, queue);
  }

  private all(): readonly Queue[] {
    return [...new Set(this.queues.values())];
  }

  private namesOf(operation: OperationsReader): readonly string[] {
    const { buffer, commandOffset, commandLength, storeId, database } = operation;
    const command = this.table.byId(operation.commandId);
    const taken = this.scanner.scan(buffer, commandOffset, commandOffset + commandLength);
    if (command === undefined || taken !== commandLength) return [];
    const request: Request = this.scanner;
    const count = keyIndexes(command, request, this.keys);
    if (count > this.keys.length) {
      this.keys = new Int32Array(count);
      keyIndexes(command, request, this.keys);
    }
    return Array.from(this.keys.subarray(0, count), (index) =>
      keyName(storeId, database, request.buffer, request.offsets[index], request.lengths[index]),
    );
  }
}
