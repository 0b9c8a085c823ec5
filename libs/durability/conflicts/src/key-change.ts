/** The combined effect of a range of log records on one key. */
import type { ChangeOrigin, Moment, RangeChange } from '#libs/data/events';
import type { TicketedWrite } from './repeated-writes.js';
import { compareMoments, type SideOfKey } from './resolve.js';
import { StringParts } from './string-parts.js';

/** Identifies a key across stores and databases. */
export interface KeyName {
  readonly storeId: number;
  readonly partition: number;
  readonly database: number;
  readonly key: Uint8Array;
}

/** The net result: the entry has a new string, is a changed collection, has only a new expiry, or was removed. */
export type EntryState = 'set' | 'collection' | 'expiry' | 'removed';

/** Accumulates the events of one key, in log order. */
export class KeyChange implements SideOfKey {
  last: Moment;
  state: EntryState = 'removed';
  /** The entry body of the last entrySet. */
  body: Uint8Array | undefined;
  /** The ranges that were written after that. */
  parts: StringParts | undefined;
  /** The expiry, if it was changed after the value. */
  expiresAtMs: number | undefined;
  increment: bigint | undefined = 0n;
  /** Whether adopting the result could apply a part of a transaction, or break its isolation. */
  involvesTransaction = false;
  /** Whether the key's data may have moved to a key whose change is not adopted. An existing entry must then be kept. */
  isStranded = false;
  /** Whether a change of prefixes has given the key another partition, or is copying it. */
  isRelocated = false;
  /** For each epoch, the sequence of the last record that changed the key. This is the version vector of the value. */
  readonly contains = new Map<number, number>();
  /** The former primary's commands that made the change. */
  readonly writes = new Set<TicketedWrite>();

  constructor(
    readonly name: KeyName,
    public first: Moment,
  ) {
    this.last = first;
  }

  /** Whether the change is dropped, whatever the current primary has. */
  get isNeverAdopted(): boolean {
    return this.state === 'collection' || this.involvesTransaction || this.isRelocated;
  }

  /** Records a new value. */
  set(at: Moment, body: Uint8Array): void {
    this.touch(at);
    this.state = 'set';
    this.body = body;
    this.parts = this.expiresAtMs = undefined;
  }

  /** Records a change of a part of a string with this expiry. Without `range`, the value is not kept. */
  setRange(at: Moment, expiresAtMs: number, range: RangeChange | undefined): void {
    this.touch(at);
    this.state = 'set';
    this.expiresAtMs = expiresAtMs;
    this.increment = undefined;
    if (range !== undefined) (this.parts ??= new StringParts(at.sequence)).add(range, at.sequence);
  }

  /** Records a change of a collection. The data is not kept, because such a change is never adopted. */
  changeCollection(at: Moment): void {
    this.remove(at);
    this.state = 'collection';
  }

  /** Adds the difference that the last {@link set} made to an integer. Pass undefined for a value that is unknown or not an integer. */
  count(before: bigint | undefined, now: bigint | undefined): void {
    const { increment } = this;
    const isNumber = increment !== undefined && before !== undefined && now !== undefined;
    this.increment = isNumber ? increment + now - before : undefined;
  }

  /** Records a new expiry; 0 removes it. */
  setExpiry(at: Moment, expiresAtMs: number): void {
    this.touch(at);
    if (this.state === 'removed') this.state = 'expiry';
    this.expiresAtMs = expiresAtMs;
  }

  /** Records that a client removed the entry. */
  remove(at: Moment): void {
    this.touch(at);
    this.state = 'removed';
    this.body = this.parts = undefined;
    this.expiresAtMs = undefined;
    this.increment = undefined;
  }

  /** Records expiry or eviction. No client asked for it, so it does not advance the time of the last change. */
  lapse(at: Moment): void {
    const { last } = this;
    this.remove(at);
    this.last = last;
  }

  /** Records that the last event was adopted from another node. The original times replace the event's own. */
  repeats({ first, last, contains }: ChangeOrigin): void {
    if (compareMoments(first, this.first) < 0) this.first = first;
    this.last = last;
    for (const [epoch, sequence] of contains) this.note(epoch, sequence);
  }

  private touch(at: Moment): void {
    this.last = at;
    this.note(at.epoch, at.sequence);
  }

  private note(epoch: number, sequence: number): void {
    if (sequence > (this.contains.get(epoch) ?? 0)) this.contains.set(epoch, sequence);
  }
}
