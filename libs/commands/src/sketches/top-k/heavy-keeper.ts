/**
 * A Top-K list with the HeavyKeeper algorithm (Gong and others, 2018). A cell is a fingerprint and a count, both
 * little-endian u32. Another item decrements the count with the probability decay^count, and takes the cell at 0.
 *
 * Only the primary draws random numbers. Replicas and replays get the resulting pages.
 */
import { latin1Text } from '#libs/foundation/kernel';
import type { Request } from '../../arguments/request.js';
import type { Mutation } from '../../context/collections.js';
import type { Keyspace, StorageContext } from '../../context/storage-context.js';
import { refuse } from '../../module-types/refusing-command.js';
import { Grid, GRID_FIELDS } from '../base/grid.js';
import { integerIn, numberInKey } from '../base/sketch.js';
import { COUNT_BYTES, ITEM_PREFIX, TopList } from './top-list.js';

export const FIELDS = {
  ...GRID_FIELDS,
  k: integerIn(1, 2 ** 31 - 1),
  decay: (value: number) => value > 0 && value <= 1,
};
const COUNT_AT = 4;
const MAX_COUNT = 2 ** 32 - 1;
const RANDOM_STEPS = 2 ** 30;
/** Bounds the random numbers that one command draws after the first one for each cell. An increment of 1 needs no more. */
const MAX_DECAY_DRAWS = 2 ** 21;
const TOO_MUCH_DECAY = `ERR the command would take more than ${MAX_DECAY_DRAWS} steps to decay counters: use fewer items or smaller increments`;

export class HeavyKeeper extends Grid<'k' | 'decay'> {
  readonly list = new TopList();
  protected readonly cellBytes = 8;
  private fingerprint = 0;
  private draws = 0;

  /** Counts the item in an argument. Returns the item that it has expelled from the list, if any. */
  add({ keyspace, request }: StorageContext, index: number, increment: number): string | undefined {
    if (increment === 0) return undefined;
    let estimate = 0;
    this.beginItem(request, index);
    for (let row = 0; row < this.head.depth; row++)
      estimate = Math.max(estimate, this.addTo(this.nextCell(), increment, keyspace));
    return estimate < this.list.leastCount ? undefined : this.list.offer(itemOf(request, index), estimate);
  }

  /** The list keeps an item's highest estimate, which decay does not lower. */
  count(request: Request, index: number): number {
    let estimate = this.list.storedCountOf(itemOf(request, index));
    this.beginItem(request, index);
    for (let row = 0; row < this.head.depth; row++) {
      const at = this.nextCell();
      const { view } = this.copies;
      if (view.getUint32(at, true) === this.fingerprint)
        estimate = Math.max(estimate, view.getUint32(at + COUNT_AT, true));
    }
    return estimate;
  }

  override store(mutation: Mutation): void {
    super.store(mutation);
    this.list.store(mutation);
  }

  /** Chunks leave out the ranking, so it cannot disagree with the items. */
  override loadElement(key: Uint8Array, value: Uint8Array): boolean {
    if (key[0] !== ITEM_PREFIX) return super.loadElement(key, value);
    if (value.length !== COUNT_BYTES) return false;
    this.list.offer(latin1Text(key, 1, key.length - 1), numberInKey(value, -1));
    return true;
  }

  protected override layOut(): void {
    super.layOut();
    this.draws = 0;
    this.list.open(this.elements, this.head.k);
  }

  protected override beginItem(request: Request, index: number): void {
    super.beginItem(request, index);
    this.fingerprint = this.hash.next(2 ** 32);
  }

  /** Returns the cell's new count if it is the item's, and otherwise 0. */
  private addTo(at: number, increment: number, keyspace: Keyspace): number {
    const { view } = this.copies;
    const before = view.getUint32(at + COUNT_AT, true);
    let count = before;
    let left = increment;
    if (count > 0 && view.getUint32(at, true) !== this.fingerprint) {
      const { decay } = this.head;
      // One random number decides a whole run of failed or of successful attempts, and the attempt that ends it.
      while (count > 0 && left > 0) {
        if (left < increment && ++this.draws > MAX_DECAY_DRAWS) refuse(TOO_MUCH_DECAY);
        const chance = decay ** count;
        const random = (keyspace.randomBelow(RANDOM_STEPS) + 0.5) / RANDOM_STEPS;
        if (random < chance) {
          const decrements = left === 1 ? 1 : Math.min(left, decrementsInRow(decay, count, random));
          count -= decrements;
          left -= count > 0 ? decrements + 1 : decrements;
        } else {
          left -= left === 1 ? Infinity : attemptsToDecay(chance, random);
          if (left >= 0) count--;
        }
      }
      if (count > 0) {
        view.setUint32(at + COUNT_AT, count, true);
        if (count < before) this.touch(at);
        return 0;
      }
      // The attempt that has emptied the cell also counts for the item.
      left++;
    }
    count = Math.min(count + left, MAX_COUNT);
    view.setUint32(at, this.fingerprint, true);
    view.setUint32(at + COUNT_AT, count, true);
    this.touch(at);
    return count;
  }
}

/** Returns how many attempts the next decrement takes, for a random number that makes the first one fail. */
function attemptsToDecay(chance: number, random: number): number {
  return Math.ceil(Math.log1p(-random) / Math.log1p(-chance));
}

/**
 * Returns how many attempts in a row decrement a count, for a random number that makes the first one succeed. At least m do
 * with the probability decay^(count + (count - 1) + ... + (count - m + 1)), so m is the root of a quadratic equation.
 */
function decrementsInRow(decay: number, count: number, random: number): number {
  const exponent = Math.abs(Math.log(random) / Math.log(decay));
  if (exponent >= (count * (count + 1)) / 2) return count;
  const linear = 2 * count + 1;
  return Math.max(1, Math.floor((4 * exponent) / (linear + Math.sqrt(Math.max(0, linear ** 2 - 8 * exponent)))));
}

export function itemOf({ buffer, offsets, lengths }: Request, index: number): string {
  return latin1Text(buffer, offsets[index], lengths[index]);
}
