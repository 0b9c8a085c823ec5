/**
 * A primary node's link to one replica. It supplies log tails and snapshots to the link, and sends large frames in
 * parts.
 */
import { EventBatch } from '#libs/data/events';
import type { Position } from '#libs/durability/ownership';
import {
  type CatchUpBudget,
  type GroupPositions,
  partitionOf,
  type PrimaryHost,
  type PrimaryOwnership,
  ReplicationLink,
  type TailOutcome,
  type TailRead,
  type TailVisitor,
} from '#libs/durability/replication';
import type { Logger } from '#libs/foundation/ports';
import type { Frame, PartSender } from '#libs/protocol/wire';
import type { NodeStores } from '../node/node-stores.js';
import { SnapshotPosition, ShardCopier } from '../snapshot/shard-copier.js';
import type { StoreShards } from '../stores/store-shards.js';

/** The dependencies that all links of a node share. */
export interface ReplicaLinkParts {
  readonly incarnation: number;
  readonly logger: Logger;
  readonly positions: GroupPositions;
  readonly stores: NodeStores;
  readonly ownership: PrimaryOwnership;
  readonly budget: CatchUpBudget;
  readonly chunkBytes: number;
  /** Reads a group's records after a position. May call back later. */
  readTail(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void;
  onAcknowledged(group: number, peer: string, sequence: number): void;
  onForgotten(group: number, peer: string): void;
  /** See {@link PrimaryHost.mayReplace}. */
  mayReplace(group: number, peer: string, last: Position): boolean;
  /** See {@link PrimaryHost.canWait}. */
  canWait(group: number, peer: string): boolean;
  /** Whether a restart of this node would take the group for lost. */
  isDistrusted(group: number): boolean;
  readonly scheduleTurn: () => void;
  nowMs(): number;
}

interface Snapshot {
  readonly position: SnapshotPosition;
  /** The stores when the snapshot began. Later stores are covered by the records of the turns. */
  readonly stores: readonly StoreShards[];
}

export class ReplicaLink implements PrimaryHost {
  readonly link: ReplicationLink;
  private readonly snapshots = new Map<number, Snapshot>();
  private readonly records = new EventBatch();
  private readonly copier: ShardCopier;
  private reads: TailRead[] = [];
  private isOver = false;

  constructor(
    readonly peer: string,
    private readonly parts: ReplicaLinkParts,
    readonly sender: PartSender,
  ) {
    const { incarnation, positions, ownership, budget, chunkBytes } = parts;
    this.copier = new ShardCopier(this.records, chunkBytes);
    this.link = new ReplicationLink({
      peer,
      incarnation,
      positions,
      host: this,
      ownership,
      nowMs: parts.nowMs(),
      budget,
    });
  }

  send(frame: Frame): void {
    const { logger } = this.parts;
    if (logger.isEnabled('TRACE', 'REPLICATION')) {
      const details = { replica: this.peer, bytes: frame.length };
      logger.log('TRACE', 'REPLICATION', 'replication frame sent', { details });
    }
    this.sender.send(frame);
  }

  readTail(read: TailRead): void {
    this.reads.push(read);
  }

  /** Starts the reads that the link has requested since the last call. */
  answerReads(): void {
    const { reads, link, parts } = this;
    if (reads.length === 0) return;
    this.reads = [];
    for (const read of reads) {
      const { group, request } = read;
      parts.readTail(
        read,
        (records, offset, length, wallMs, logical) => {
          if (this.isOver) return;
          link.onTailRecords(group, request, records, offset, length, wallMs, logical, parts.nowMs());
        },
        (outcome) => {
          if (!this.isOver) link.onTailEnd(group, request, outcome, parts.nowMs());
        },
      );
    }
  }

  /** Call this when the replica has left the cluster. Reads in progress are ignored. */
  end(): void {
    this.isOver = true;
    for (const group of this.snapshots.keys()) this.endSnapshot(group);
  }

  /** Shows the turn's events to the snapshots in progress. Call it before the link sends them. */
  follow(events: EventBatch): void {
    if (this.snapshots.size > 0) for (const { position } of this.snapshots.values()) position.follow(events);
  }

  /** A snapshot clears the other replica. If this one did not survive a crash, no complete replica might be left. */
  withholdsSnapshot(group: number): boolean {
    return this.parts.isDistrusted(group);
  }

  beginSnapshot(group: number): void {
    this.endSnapshot(group);
    const stores = this.parts.stores.ofGroup(group);
    this.snapshots.set(group, { position: new SnapshotPosition(partitionOf(group), stores), stores });
  }

  nextChunk(group: number): Uint8Array | undefined {
    const copy = this.snapshots.get(group);
    if (copy === undefined || !this.copier.collect(copy.position, copy.stores)) return undefined;
    return this.records.writer.buffer.subarray(0, this.records.length);
  }

  awaitsChunk(group: number): boolean {
    return this.snapshots.get(group)?.position.onDisk.awaits(this.parts.scheduleTurn) === true;
  }

  canWait(group: number): boolean {
    return this.parts.canWait(group, this.peer);
  }

  endSnapshot(group: number): void {
    this.snapshots.get(group)?.position.end();
    this.snapshots.delete(group);
  }

  onAcknowledged(group: number, sequence: number): void {
    this.parts.onAcknowledged(group, this.peer, sequence);
  }

  onForgotten(group: number): void {
    this.parts.onForgotten(group, this.peer);
  }

  mayReplace(group: number, last: Position): boolean {
    return this.parts.mayReplace(group, this.peer, last);
  }

  /** Divergent records are handled by {@link mayReplace}. */
  onDivergent(): void {}
}
