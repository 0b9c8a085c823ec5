/** Publishes the changes of one group that this node leads, in order, each as soon as it is committed. */
import {
  type ChangeExtractor,
  type ChangeId,
  FIRST_ID,
  hideValuesUpTo,
  LAST_ID,
  lastIdIn,
  laterId,
} from '#libs/data/change-feed';
import { ByteWriter } from '#libs/foundation/kernel';
import type { Timers } from '#libs/foundation/ports';
import type { TailStart } from '#libs/durability/replication';
import { FoundChanges } from './found-changes.js';
import { GroupLane } from './group-lane.js';
import type { LedGroups } from './led-groups.js';

const PIECE_BYTES = 256 * 1024;
const RETRY_MS = 500;

export interface ChangeSink {
  /** Calls back with the id after which to continue, or with undefined if that is currently unknown. */
  begin(done: (after: ChangeId | undefined) => void): void;
  /** Takes changes in order. Calls back with false if they must be passed again. */
  take(changes: Uint8Array, done: (isTaken: boolean) => void): void;
  /** Called if the changes before this id were trimmed before the sink got them. */
  onLost(first: ChangeId): void;
}

export interface GroupOutletParts {
  readonly group: number;
  readonly groups: LedGroups;
  readonly extractor: ChangeExtractor;
  readonly sink: ChangeSink;
  readonly timers: Timers;
  /** The store's changes up to this id precede its feed, or were published from another group. */
  readonly from: ChangeId;
  readonly valuesAfterMs: number;
  /** Returns the changes without their erased values. */
  shown(changes: Uint8Array): Uint8Array;
}

export class GroupOutlet {
  private readonly found = new FoundChanges();
  private lane: GroupLane | undefined;
  private after: ChangeId = FIRST_ID;
  private isBusy = false;
  private isStopped = false;

  constructor(private readonly parts: GroupOutletParts) {
    this.begin();
  }

  /** Whether the sink has every change of the group. */
  get isIdle(): boolean {
    return this.lane?.hasMore === false && !this.isBusy;
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Call this when the commit position has advanced. */
  wake(): void {
    const { lane, found, after } = this;
    if (lane?.hasMore !== true || this.isBusy || this.isStopped) return;
    this.isBusy = true;
    lane.read(PIECE_BYTES, found, (isAvailable) => {
      if (!isAvailable) return this.begin();
      const changes = new ByteWriter();
      found.take(after, LAST_ID, Infinity, changes);
      if (changes.length > 0) return this.give(changes.written());
      this.isBusy = false;
      if (!lane.isHeldUp) this.wake();
    });
  }

  private begin(): void {
    const { sink, groups, group, from } = this.parts;
    this.lane = undefined;
    sink.begin((last) => {
      if (this.isStopped) return;
      if (last === undefined) return this.later(() => this.begin());
      const after = laterId(last, from);
      groups.find(group, after.ms, (start) => this.resume(after, start));
    });
  }

  private resume(after: ChangeId, start: TailStart): void {
    const { sink, groups, group, extractor } = this.parts;
    const { wholeFromMs } = start;
    if (wholeFromMs > after.ms && after.ms > 0) sink.onLost(lastIdIn(wholeFromMs));
    this.after = after;
    this.lane = new GroupLane(group, start, after, groups, extractor);
    this.isBusy = false;
    this.wake();
  }

  private give(changes: Uint8Array): void {
    const shown = this.parts.shown(changes);
    hideValuesUpTo(shown, this.parts.valuesAfterMs);
    this.parts.sink.take(shown, (isTaken) => {
      if (!isTaken) return this.later(() => this.give(changes));
      this.isBusy = false;
      this.wake();
    });
  }

  private later(action: () => void): void {
    this.parts.timers.after(RETRY_MS, () => {
      if (!this.isStopped) action();
    });
  }
}
