/**
 * Transfers log tails between owners before an epoch begins. A candidate that lacks records asks the most advanced
 * owner. That owner opens a link for the group, as if it led it, until the candidate has all requested records.
 */
import {
  comparePositions,
  type OwnershipNode,
  type Position,
  type TailTransfer,
  type TailRequest,
} from '#libs/durability/ownership';
import type { GroupPositions } from '#libs/durability/replication';

const NOTHING: readonly TailTransfer[] = [];

type Candidate = Pick<OwnershipNode, 'onTail' | 'onTailProgress'>;

export class TailTransfers {
  /** This node's open requests, by group. */
  private readonly wanted = new Map<number, TailRequest>();
  /** The last request of each group, even if fulfilled, until this node begins or abandons the epoch. */
  private readonly requests = new Map<number, TailRequest>();
  /** The tails that this node is sending, by group. */
  private readonly outgoing = new Map<number, TailTransfer>();
  /** Finished transfers whose links still have the group. */
  private ended: TailTransfer[] = [];

  constructor(private readonly positions: GroupPositions) {}

  /** Whether this node neither waits for a tail nor sends one. */
  get isEmpty(): boolean {
    return this.wanted.size + this.outgoing.size + this.ended.length === 0;
  }

  want(request: TailRequest): void {
    this.wanted.set(request.partition, request);
    this.requests.set(request.partition, request);
  }

  /**
   * Whether the other node may send records of the group. A candidate accepts them only from the owner that it asked
   * last: owners asked earlier may still be sending, and would invalidate what has arrived. The restriction ends once
   * `sealedEpoch` is later than the request's epoch.
   */
  maySend(group: number, peer: string, sealedEpoch: number): boolean {
    const request = this.requests.size > 0 ? this.requests.get(group) : undefined;
    return request === undefined || request.epoch < sealedEpoch || request.from === peer;
  }

  /**
   * Called when snapshot entries have arrived. A candidate without memory for them asks another owner, or lets one
   * lead.
   */
  onCopied(group: number, isTaken: boolean, candidate: Candidate, nowMs: number): void {
    const request = this.requests.get(group);
    if (isTaken) candidate.onTailProgress(group, nowMs);
    else if (request !== undefined) candidate.onTail(group, request.epoch, request.attempt, false, nowMs);
  }

  /** Call this when this node is no longer the group's candidate. */
  forget(group: number): void {
    this.wanted.delete(group);
    this.requests.delete(group);
  }

  /** Removes and returns the requests that this node's records now fulfil. */
  takeMet(): readonly TailRequest[] {
    if (this.wanted.size === 0) return [];
    const met = [...this.wanted.values()].filter(({ partition, upTo }) => this.has(partition, upTo));
    for (const { partition } of met) this.wanted.delete(partition);
    return met;
  }

  /** Returns false if this node lacks some of the requested records. */
  startTransfer(transfer: TailTransfer): boolean {
    const { partition: group, upTo } = transfer;
    if (!this.has(group, upTo)) return false;
    const before = this.outgoing.get(group);
    if (before !== undefined) this.ended.push(before);
    this.outgoing.set(group, transfer);
    return true;
  }

  /**
   * Records that a peer has the group up to `sequence`. {@link takeEnded} returns the transfer if that completes it.
   */
  onAcknowledged(group: number, peer: string, sequence: number): void {
    const transfer = this.outgoing.size > 0 ? this.outgoing.get(group) : undefined;
    if (transfer?.to === peer && sequence >= transfer.upTo.sequence) this.finish(transfer);
  }

  /**
   * Removes and returns the completed transfers and those of past epochs. In the latter case this node may have records
   * of a later epoch, which the candidate's epoch must not contain.
   */
  takeEnded(sealedEpoch: (group: number) => number): readonly TailTransfer[] {
    for (const transfer of this.outgoing.values())
      if (sealedEpoch(transfer.partition) > transfer.epoch) this.finish(transfer);
    if (this.ended.length === 0) return NOTHING;
    // A candidate that has asked again keeps its link.
    const ended = this.ended.filter(({ partition, to }) => this.outgoing.get(partition)?.to !== to);
    this.ended = [];
    return ended;
  }

  /** Call this when this node begins an epoch of the group. Its links are then those of a primary. */
  end(group: number): void {
    this.forget(group);
    this.outgoing.delete(group);
    this.ended = this.ended.filter(({ partition }) => partition !== group);
  }

  private finish(transfer: TailTransfer): void {
    this.outgoing.delete(transfer.partition);
    this.ended.push(transfer);
  }

  private has(group: number, upTo: Position): boolean {
    return comparePositions(this.positions.last(group), upTo) >= 0;
  }
}
