/**
 * The groups of each unacknowledged frame, with one number per group. It is a queue of short lists, stored in two
 * reusable ring buffers that grow on demand. The primary stores each group's last sequence, the replica its epoch.
 */
import { denseIndex, denseLength } from './group.js';

const FIRST_ENTRIES = 1024;
const FIRST_LISTS = 64;

export class GroupLists {
  private groups = new Uint32Array(FIRST_ENTRIES);
  private numbers = new Float64Array(FIRST_ENTRIES);
  /** The end of each closed list. Entries and lists are numbered from the queue's creation. */
  private ends = new Float64Array(FIRST_LISTS);
  private firstEntry = 0;
  private nextEntry = 0;
  private firstList = 0;
  private nextList = 0;
  /** Where the open list begins. */
  private openEntry = 0;
  /** Each group's last entry. It is in the open list unless it is before {@link openEntry}. */
  private readonly noted: Float64Array;

  constructor(groupCount: number) {
    this.noted = new Float64Array(denseLength(groupCount)).fill(-1);
  }

  /** The number of closed lists. */
  get lists(): number {
    return this.nextList - this.firstList;
  }

  get entries(): number {
    return this.nextEntry - this.firstEntry;
  }

  /** The number of entries in the open list. */
  get openLength(): number {
    return this.nextEntry - this.openEntry;
  }

  isNoted(group: number): boolean {
    return this.noted[denseIndex(group)] >= this.openEntry;
  }

  /** Adds the group to the open list with this number, or replaces its number if it is already there. */
  note(group: number, number: number): void {
    if (!this.isNoted(group)) this.add(group);
    this.numbers[this.noted[denseIndex(group)] & (this.numbers.length - 1)] = number;
  }

  /** Closes the open list, which may be empty, and opens a new one. */
  close(): void {
    if (this.lists === this.ends.length) this.growLists();
    this.ends[this.nextList++ & (this.ends.length - 1)] = this.nextEntry;
    this.openEntry = this.nextEntry;
  }

  /** The number of entries in the oldest list. */
  get oldestLength(): number {
    return this.endOf(this.firstList) - this.firstEntry;
  }

  oldestGroup(index: number): number {
    return this.groups[(this.firstEntry + index) & (this.groups.length - 1)];
  }

  oldestNumber(index: number): number {
    return this.numbers[(this.firstEntry + index) & (this.numbers.length - 1)];
  }

  shift(): void {
    this.firstEntry = this.endOf(this.firstList++);
  }

  clear(): void {
    this.firstEntry = this.openEntry = this.nextEntry;
    this.firstList = this.nextList;
  }

  private add(group: number): void {
    if (this.entries === this.groups.length) this.growEntries();
    this.groups[this.nextEntry & (this.groups.length - 1)] = group;
    this.noted[denseIndex(group)] = this.nextEntry++;
  }

  private endOf(list: number): number {
    return this.ends[list & (this.ends.length - 1)];
  }

  private growEntries(): void {
    const { groups, numbers } = this;
    const mask = groups.length - 1;
    this.groups = new Uint32Array(groups.length * 2);
    this.numbers = new Float64Array(groups.length * 2);
    for (let entry = this.firstEntry; entry < this.nextEntry; entry++) {
      this.groups[entry & (this.groups.length - 1)] = groups[entry & mask];
      this.numbers[entry & (this.groups.length - 1)] = numbers[entry & mask];
    }
  }

  private growLists(): void {
    const { ends } = this;
    this.ends = new Float64Array(ends.length * 2);
    for (let list = this.firstList; list < this.nextList; list++) {
      this.ends[list & (this.ends.length - 1)] = ends[list & (ends.length - 1)];
    }
  }
}
