/**
 * Records that owners give each other before an epoch begins. A candidate that lacks some asks the owner that is furthest; that one
 * opens a link for the group, as if it led it, until the candidate has everything that was asked for.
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
  /** What this node has asked for, by group. */
  private readonly wanted = new Map<number, TailRequest>();
  /** The last of each group, also where it has been met, until this node begins the epoch or gives it up. */
  private readonly requests = new Map<number, TailRequest>();
  /** What this node gives, by group. */
  private readonly outgoing = new Map<number, TailTransfer>();
  /** Whose links have the group still. */
  private ended: TailTransfer[] = [];

  constructor(private readonly positions: GroupPositions) {}

  want(request: TailRequest): void {
    this.wanted.set(request.partition, request);
    this.requests.set(request.partition, request);
  }

  /**
   * Whether the other node may bring records of the group. Where this node borrows them, only the one that it has asked last: others, asked
   * before, may go on lending, and would void what has come. `sealedEpoch`: with a later epoch, that is over.
   */
  mayBring(group: number, peer: string, sealedEpoch: number): boolean {
    const request = this.requests.get(group);
    return request === undefined || request.epoch < sealedEpoch || request.from === peer;
  }

  /** Copied entries have come. A candidate that has no room for what it is lent asks another owner, or lets one lead. */
  onCopied(group: number, isTaken: boolean, candidate: Candidate, nowMs: number): void {
    const request = this.requests.get(group);
    if (isTaken) candidate.onTailProgress(group, nowMs);
    else if (request !== undefined) candidate.onTail(group, request.epoch, request.attempt, false, nowMs);
  }

  /** This node is no candidate of the group any more. */
  forget(group: number): void {
    this.wanted.delete(group);
    this.requests.delete(group);
  }

  /** Takes the requests out that have been met by what is here now. */
  takeMet(): readonly TailRequest[] {
    if (this.wanted.size === 0) return [];
    const met = [...this.wanted.values()].filter(({ partition, upTo }) => this.has(partition, upTo));
    for (const { partition } of met) this.wanted.delete(partition);
    return met;
  }

  /** False where this node has less than is asked for. */
  startTransfer(transfer: TailTransfer): boolean {
    const { partition: group, upTo } = transfer;
    if (!this.has(group, upTo)) return false;
    const before = this.outgoing.get(group);
    if (before !== undefined) this.ended.push(before);
    this.outgoing.set(group, transfer);
    return true;
  }

  /** A node has the group's records up to this one: whether that is all that it borrowed is found by {@link takeEnded}. */
  onAcknowledged(group: number, peer: string, sequence: number): void {
    const transfer = this.outgoing.get(group);
    if (transfer?.to === peer && sequence >= transfer.upTo.sequence) this.finish(transfer);
  }

  /**
   * Takes the loans out whose borrowers have everything, and those of epochs that are over: this node may have records of a later
   * one by now, which the borrower's epoch cannot hold.
   */
  takeEnded(sealedEpoch: (group: number) => number): readonly TailTransfer[] {
    for (const transfer of this.outgoing.values())
      if (sealedEpoch(transfer.partition) > transfer.epoch) this.finish(transfer);
    if (this.ended.length === 0) return NOTHING;
    // Whoever borrows again goes on with the same link.
    const ended = this.ended.filter(({ partition, to }) => this.outgoing.get(partition)?.to !== to);
    this.ended = [];
    return ended;
  }

  /** This node begins an epoch of the group: its links are those of a primary from now on. */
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
