/**
 * Collects the long strings of which a former primary's records change only parts. They are needed if the current primary
 * has changed the string too, or no longer has it.
 */
import { CONFLICT_BOUNDS } from './bounds.js';
import type { KeyChange, KeyName } from './key-change.js';

export class FinalStrings {
  leftBytes: number = CONFLICT_BOUNDS.maxStringBytes;
  private readonly wanted: KeyChange[];

  /** `changes` summarizes all records of that node, also those that were never acknowledged. */
  constructor(private readonly changes: ReadonlyMap<string, KeyChange>) {
    this.wanted = [...changes.values()].filter(
      ({ parts, involvesTransaction }) => parts !== undefined && !involvesTransaction,
    );
  }

  /** The key to ask for, if any. */
  get next(): KeyName | undefined {
    return this.leftBytes > 0 ? this.wanted.at(-1)?.name : undefined;
  }

  /** Takes the answer for {@link next}. */
  add(value: Uint8Array | undefined): void {
    const parts = this.wanted.pop()?.parts;
    if (parts !== undefined) parts.final = value;
    this.leftBytes -= Math.max(value?.length ?? 0, CONFLICT_BOUNDS.minStringBytes);
  }

  /** Gives a change its string, unless a record that the change leaves out has replaced the value since. */
  complete(name: string, { parts }: KeyChange): void {
    const all = this.changes.get(name)?.parts;
    if (parts !== undefined && all !== undefined && all.firstSequence <= parts.lastSequence) parts.final = all.final;
  }
}
