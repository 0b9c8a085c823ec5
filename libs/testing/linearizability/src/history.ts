/**
 * A record of client operations and their results: the input of every checker in this lib. Load generators record many
 * operations, so they are stored as columns of numbers instead of objects. An operation is identified by its id, which
 * counts from 0.
 *
 * Times are increasing numbers in any unit, from one clock shared by all clients. Two events with the same time count
 * as concurrent, so a coarse clock can hide a violation but never causes a false one.
 */
import { LINEARIZABILITY_BOUNDS } from './bounds.js';
import { integerCode, isInteger, UNRECORDED, type Value, ValueTable } from './values.js';

/**
 * A `loss` is not a client operation: it marks a time at which the key may have been lost (see {@link History.lose}).
 * `append` returns the length of the value in characters.
 */
export const KINDS = [
  'read',
  'write',
  'delete',
  'set-if-absent',
  'set-if-present',
  'increment',
  'append',
  'loss',
] as const;
export type KindName = (typeof KINDS)[number];
export type OperationKind = Exclude<KindName, 'loss'>;

export const KIND = { read: 0, write: 1, delete: 2, setIfAbsent: 3, setIfPresent: 4, increment: 5, append: 6, loss: 7 };

/**
 * - `ok`: the operation was executed between its invocation and its completion.
 * - `failed`: it was definitely not executed, and never will be.
 * - `unknown`: it may be executed at any time after its invocation, even after its completion, or never.
 */
export const OUTCOMES = ['unknown', 'ok', 'failed'] as const;
export type Outcome = (typeof OUTCOMES)[number];
const [UNKNOWN, OK] = [0, 1];

export const LEVELS = ['ONE', 'QUORUM', 'ALL'] as const;
export type Level = (typeof LEVELS)[number];

/**
 * The value for a read or an increment, the length for `append`, and whether the operation took effect for a delete or
 * a conditional set.
 */
export type Result = Value | boolean | undefined;

export class History {
  readonly values = new ValueTable();
  private readonly keyNames: string[] = [];
  private readonly keyNumbers = new Map<string, number>();
  readonly keys: number[] = [];
  readonly clients: number[] = [];
  readonly kinds: number[] = [];
  /** Value codes of each operation's argument (what is written, added or appended) and of its result. */
  readonly argumentCodes: number[] = [];
  readonly resultCodes: number[] = [];
  readonly outcomes: number[] = [];
  readonly levels: number[] = [];
  readonly invokedAt: number[] = [];
  /** Infinity for an operation that has not completed. */
  readonly completedAt: number[] = [];

  get size(): number {
    return this.keys.length;
  }

  get keyCount(): number {
    return this.keyNames.length;
  }

  /**
   * Records an invocation and returns the operation's id. `argument` is the value to write or append, the integer of an
   * increment, or otherwise null.
   */
  invoke(
    client: number,
    kind: OperationKind,
    key: string,
    argument: Value,
    atTime: number,
    level: Level = 'ONE',
  ): number {
    if (kind === 'increment' && !isInteger(argument)) throw new RangeError(`an increment by ${String(argument)}`);
    if (!Number.isInteger(client) || client < 0) throw new RangeError(`client ${client}`);
    return this.add(client, kind, key, argument, atTime, level);
  }

  /** Records a completion. Until then the outcome is unknown. `result` is ignored unless the outcome is `ok`. */
  complete(id: number, outcome: Outcome, result: Result, atTime: number): void {
    if (!(id >= 0 && id < this.size)) throw new RangeError(`there is no operation ${id}`);
    if (this.completedAt[id] !== Infinity) throw new RangeError(`operation ${id} is completed already`);
    if (!(atTime >= this.invokedAt[id] && atTime < Infinity)) {
      throw new RangeError(`completed at ${atTime}, invoked at ${this.invokedAt[id]}`);
    }
    if (outcome === 'ok') this.resultCodes[id] = this.resultCode(this.kinds[id], result);
    this.outcomes[id] = OUTCOMES.indexOf(outcome);
    this.completedAt[id] = atTime;
  }

  /** Records that the key may have become absent at exactly this time, through a crash or an eviction. */
  lose(key: string, atTime: number): void {
    this.completedAt[this.add(-1, 'loss', key, null, atTime, 'ONE')] = atTime;
  }

  keyOf(id: number): string {
    return this.keyNames[this.keys[id]];
  }

  kindOf(id: number): KindName {
    return KINDS[this.kinds[id]];
  }

  isOk(id: number): boolean {
    return this.outcomes[id] === OK;
  }

  isUnknown(id: number): boolean {
    return this.outcomes[id] === UNKNOWN;
  }

  argumentOf(id: number): string | null {
    return this.values.textOf(this.argumentCodes[id]);
  }

  /** Returns the result that was passed to `complete`, except that an integer from a read is returned as a string. */
  resultOf(id: number): Result {
    const code = this.resultCodes[id];
    if (code === UNRECORDED) return undefined;
    switch (this.kinds[id]) {
      case KIND.read:
        return this.values.textOf(code);
      case KIND.increment:
      case KIND.append:
        return code / 2;
      default:
        return code === TRUE;
    }
  }

  /** Returns the operation ids of each key, in ascending order. */
  idsByKey(): ReadonlyMap<string, readonly number[]> {
    const ids = new Map<string, number[]>(this.keyNames.map((name) => [name, []]));
    const lists = [...ids.values()];
    this.keys.forEach((key, id) => lists[key].push(id));
    return ids;
  }

  private add(client: number, kind: KindName, key: string, argument: Value, atTime: number, level: Level): number {
    if (this.size >= LINEARIZABILITY_BOUNDS.maxOperations) throw new RangeError(`more than ${this.size} operations`);
    if (!Number.isFinite(atTime)) throw new RangeError(`invoked at ${atTime}`);
    this.clients.push(client);
    this.kinds.push(KINDS.indexOf(kind));
    this.argumentCodes.push(this.values.codeOf(argument));
    this.resultCodes.push(UNRECORDED);
    this.outcomes.push(UNKNOWN);
    this.levels.push(LEVELS.indexOf(level));
    this.invokedAt.push(atTime);
    this.completedAt.push(Infinity);
    return this.keys.push(this.keyNumber(key)) - 1;
  }

  private keyNumber(key: string): number {
    const known = this.keyNumbers.get(key);
    if (known !== undefined) return known;
    const number = this.keyNames.push(key) - 1;
    this.keyNumbers.set(key, number);
    return number;
  }

  private resultCode(kind: number, result: Result): number {
    switch (kind) {
      case KIND.read:
        if (typeof result !== 'boolean' && result !== undefined) return this.values.codeOf(result);
        break;
      case KIND.write:
        return UNRECORDED;
      case KIND.increment:
      case KIND.append:
        if (isInteger(result)) return integerCode(result);
        break;
      default:
        if (typeof result === 'boolean') return result ? TRUE : FALSE;
        if (kind === KIND.delete && result === undefined) return UNRECORDED;
    }
    throw new RangeError(`${KINDS[kind]} cannot answer ${String(result)}`);
  }
}

const FALSE = integerCode(0);
export const TRUE = integerCode(1);
