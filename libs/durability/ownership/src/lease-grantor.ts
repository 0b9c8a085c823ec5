/**
 * Tracks an owner's two promises per partition: never to acknowledge anything below an epoch, even after a restart, and
 * not to seal while a lease is valid (Gray and Cheriton, "Leases", 1989; granted by replicas as in Moraru et al.,
 * "Paxos Quorum Leases", 2014).
 *
 * An epoch passes through three stages:
 *
 * - Known: all lower epochs are rejected from then on. An owner learns an epoch from a SEAL or, if it was not in the
 *   sealing majority, from a message of that epoch's primary.
 * - Saved: the epoch is durable. Nothing is acknowledged before then. A committed epoch may be saved before it is known.
 * - Answered, if a candidate requested the seal: this waits until every lease to an earlier primary has expired.
 */
import { assert } from '#libs/foundation/kernel';
import { OWNERSHIP_BOUNDS, type OwnershipTimes } from './bounds.js';
import type { OwnershipRules } from './rules.js';

/** `unsaved` means that the epoch is not durable yet; ask again once it has been saved. */
export type GrantVerdict = 'granted' | 'refused' | 'unsaved';

export interface SealRecord {
  readonly partition: number;
  readonly epoch: number;
}

/** A durable seal that may now be confirmed to its candidate. */
export interface DueSeal extends SealRecord {
  readonly to: string;
}

const NOTHING: readonly SealRecord[] = [];

export class LeaseGrantor {
  private readonly known: Uint32Array;
  private readonly saved: Uint32Array;
  private readonly promisedUntilMs: Float64Array;
  /** The latest epoch whose primary was granted a lease, or may have been before this process started. */
  private readonly promisedTo: Uint32Array;
  /** The last epoch whose primary has said that it stopped. */
  private readonly released: Uint32Array;
  /** Partitions whose epoch has grown since the last {@link takeUnsaved}. */
  private readonly dirty = new Set<number>();
  /** The candidate that waits for the seal of the known epoch. Each epoch has one candidate. */
  private readonly requesters = new Map<number, string>();

  /** `stored` holds each partition's saved epoch, or 0 if there is none. It is copied. */
  constructor(
    stored: Uint32Array,
    nowMs: number,
    private readonly times: OwnershipTimes,
    private readonly rules: OwnershipRules,
  ) {
    const { length } = stored;
    assert(length > 0 && length <= OWNERSHIP_BOUNDS.maxPartitions, `${length} partitions`);
    this.known = stored.slice();
    this.saved = stored.slice();
    this.promisedTo = stored.slice();
    this.released = new Uint32Array(length);
    this.promisedUntilMs = new Float64Array(length).fill(nowMs + rules.forgottenPromiseMs(times.leaseMs));
  }

  get partitionCount(): number {
    return this.known.length;
  }

  /** Whether no candidate waits for a seal. */
  get isSteady(): boolean {
    return this.requesters.size === 0;
  }

  get hasUnsaved(): boolean {
    return this.dirty.size > 0;
  }

  /** Returns the lowest epoch whose records this owner accepts. */
  knownEpoch(partition: number): number {
    return this.known[partition];
  }

  savedEpoch(partition: number): number {
    return this.saved[partition];
  }

  /** Checks whether a record of this epoch may be accepted now. A later epoch becomes the known epoch. */
  admits(partition: number, epoch: number): GrantVerdict {
    if (this.rules.isStale(epoch, this.known[partition])) return 'refused';
    if (epoch > this.known[partition]) this.raise(partition, epoch);
    return this.saved[partition] < epoch ? 'unsaved' : 'granted';
  }

  /** Call immediately before sending an acknowledgement. If it returns `granted`, a lease has been granted. */
  grant(partition: number, epoch: number, nowMs: number): GrantVerdict {
    const verdict = this.admits(partition, epoch);
    // Records that were still in flight when their primary stopped must not delay its successor by a whole lease.
    if (verdict !== 'granted' || epoch === this.released[partition]) return verdict;
    const untilMs = nowMs + this.times.leaseMs;
    if (untilMs > this.promisedUntilMs[partition]) this.promisedUntilMs[partition] = untilMs;
    if (epoch > this.promisedTo[partition]) this.promisedTo[partition] = epoch;
    return verdict;
  }

  /**
   * Ends the leases of an epoch's primary, which has stopped and no longer relies on them, so that they do not delay a
   * seal. Leases to earlier primaries end too: a majority had let theirs expire before this primary began.
   */
  release(partition: number, epoch: number): void {
    if (epoch < this.promisedTo[partition]) return;
    this.promisedUntilMs[partition] = -Infinity;
    this.released[partition] = epoch;
  }

  /** Whether the last primary that got a lease has said that it stopped. */
  isReleased(partition: number): boolean {
    return this.released[partition] >= this.promisedTo[partition];
  }

  /** Records a candidate's seal request; returns false if a later epoch is known. {@link takeDue} yields the reply. */
  seal(partition: number, epoch: number, requester: string): boolean {
    if (epoch < this.known[partition]) return false;
    if (epoch > this.known[partition]) this.raise(partition, epoch);
    this.requesters.set(partition, requester);
    return true;
  }

  /** Returns the seals that must be made durable now. Pass the same list to {@link onSaved} afterwards. */
  takeUnsaved(): readonly SealRecord[] {
    if (this.dirty.size === 0) return NOTHING;
    const records: SealRecord[] = [];
    for (const partition of this.dirty) records.push({ partition, epoch: this.known[partition] });
    this.dirty.clear();
    return records;
  }

  onSaved(records: readonly SealRecord[]): void {
    for (const { partition, epoch } of records) {
      if (epoch > this.saved[partition]) this.saved[partition] = epoch;
    }
  }

  /** Returns the seals that may now be confirmed, of the partitions that `isFree` accepts. Each is returned once per request. */
  takeDue(nowMs: number, isFree: (partition: number) => boolean = () => true): readonly DueSeal[] {
    const due: DueSeal[] = [];
    for (const [partition, to] of this.requesters) {
      const epoch = this.known[partition];
      if (this.saved[partition] < epoch || !this.rules.hasRunOut(this.promisedUntilMs[partition], nowMs)) continue;
      if (!isFree(partition)) continue;
      due.push({ partition, epoch, to });
      this.requesters.delete(partition);
    }
    return due;
  }

  private raise(partition: number, epoch: number): void {
    this.known[partition] = epoch;
    if (this.saved[partition] < epoch) this.dirty.add(partition);
    this.requesters.delete(partition);
  }
}
