/** What has happened to one key in a stretch of a log, record by record. */
import type { ChangeOrigin, Moment } from '#libs/data/events';
import { compareMoments, type SideOfKey } from './resolve.js';

export interface KeyName {
  readonly storeId: number;
  readonly partition: number;
  readonly database: number;
  readonly key: Uint8Array;
}

/** What has become of the entry: another value, nothing but another expiry, or there is none any more. */
export type EntryState = 'set' | 'expiry' | 'removed';

export class KeyChange implements SideOfKey {
  last: Moment;
  state: EntryState = 'removed';
  /** Of the EntrySet that has brought the value. */
  body: Uint8Array | undefined;
  /** Where that was changed later than the value. */
  expiresAtMs: number | undefined;
  increment: bigint | undefined = 0n;
  /** By epoch, the last record that has changed the key: the version vector of its value. */
  readonly contains = new Map<number, number>();

  constructor(
    readonly name: KeyName,
    public first: Moment,
  ) {
    this.last = first;
  }

  set(at: Moment, body: Uint8Array): void {
    this.touch(at);
    this.state = 'set';
    this.body = body;
    this.expiresAtMs = undefined;
  }

  /** The number was this before the last `set`, and is that now; undefined: one of them is no number, or not known. */
  count(before: bigint | undefined, now: bigint | undefined): void {
    const { increment } = this;
    const isNumber = increment !== undefined && before !== undefined && now !== undefined;
    this.increment = isNumber ? increment + now - before : undefined;
  }

  setExpiry(at: Moment, expiresAtMs: number): void {
    this.touch(at);
    if (this.body === undefined) this.state = 'expiry';
    this.expiresAtMs = expiresAtMs;
  }

  remove(at: Moment): void {
    this.touch(at);
    this.state = 'removed';
    this.body = undefined;
    this.expiresAtMs = undefined;
    this.increment = undefined;
  }

  /** The entry has gone by itself, as its time was over or memory was short. Nobody wanted that: it is no later change than the one before. */
  lapse(at: Moment): void {
    const { last } = this;
    this.remove(at);
    this.last = last;
  }

  /** The last event repeats what happened elsewhere, at times that count in place of its own. */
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
