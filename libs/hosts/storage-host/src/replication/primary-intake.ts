/** One primary's node as this node, a replica, sees it: the intake of its records, which go to the log and the stores at once. */
import { EventReader, roleOfKind } from '#libs/data/events';
import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import {
  groupOf,
  type GroupPositions,
  partitionOf,
  REFUSAL_REASONS,
  type RefusalReason,
  ReplicaIntake,
  type ReplicaHost,
  type ReplicaOwnership,
} from '#libs/durability/replication';
import { PartAssembler } from '#libs/protocol/wire';
import type { EventApplier } from '../keyspace/event-applier.js';
import type { NodeStores } from '../node/node-stores.js';
import { ReplicatedRequests, type ReplicatedRequestsParts } from '../tracing/replicated-requests.js';
import type { ReplicatedLog } from './replicated-log.js';

/** What the intakes of a node share. */
export interface PrimaryIntakeParts {
  readonly positions: GroupPositions;
  readonly stores: NodeStores;
  readonly applier: EventApplier;
  readonly ownership: ReplicaOwnership;
  readonly log: ReplicatedLog;
  readonly requests: ReplicatedRequestsParts;
  /** Whether this node is, or is to be, an owner of the partition. */
  holds(partition: number): boolean;
  /** Whether this node leads the group: what a lender of its last records still sends must not take the place of what it has. */
  leads(group: number): boolean;
  /** Whether the other node may bring the group's records: where this node is to lead it, only the one that it has asked for them. */
  mayBring(group: number, peer: string): boolean;
  /** Copied entries of the group have come; `isTaken`: and have found room. */
  onCopied(group: number, isTaken: boolean): void;
}

export class PrimaryIntake implements ReplicaHost {
  readonly intake: ReplicaIntake;
  readonly requests: ReplicatedRequests;
  readonly assembler = new PartAssembler(BOUNDS.maxAssemblyBytes);
  /** Frames that the log had been given when it was asked last whether it has them, and when it was durable last. */
  private askedTicket = 0;
  private durableTicket = 0;
  private readonly reader = new EventReader();
  /** Groups that were refused among the records that are being applied. */
  private readonly refused = new Set<number>();

  constructor(
    private readonly peer: string,
    private readonly parts: PrimaryIntakeParts,
    nonce: number,
    /** Puts an answer on the bus. */
    private readonly publish: (frame: Uint8Array) => void,
  ) {
    const { positions, ownership } = parts;
    this.intake = new ReplicaIntake({ nonce, positions, ownership, host: this });
    this.requests = new ReplicatedRequests(peer, parts.requests);
  }

  /** Takes a REPLICATE frame. Throws DecodeError. */
  receive(frame: Uint8Array, nowMs: number): void {
    this.intake.receive(frame, nowMs);
    this.requests.onRecords(nowMs);
  }

  send(frame: Uint8Array): void {
    this.publish(frame);
    this.requests.onAcknowledged();
  }

  get isPressed(): boolean {
    return this.parts.stores.memory.isPressed;
  }

  refusalOf(group: number): RefusalReason | undefined {
    const { parts, peer } = this;
    const isWanted = parts.holds(partitionOf(group)) && !parts.leads(group);
    return isWanted && parts.mayBring(group, peer) ? undefined : REFUSAL_REASONS.notOwner;
  }

  take(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number): void {
    this.parts.log.add(records, offset, length, wallMs, logical);
    this.apply(records, offset, length, wallMs);
    const { logger } = this.parts.requests.ports;
    if (!logger.isEnabled('TRACE', 'REPLICATION')) return;
    const details = { primary: this.peer, bytes: length, refusedGroups: this.refused.size };
    logger.log('TRACE', 'REPLICATION', 'records applied', { details });
  }

  beginSnapshot(group: number): void {
    this.clear(group);
    this.logVoid(group);
  }

  takeSnapshotRecords(
    group: number,
    records: Uint8Array,
    offset: number,
    length: number,
    wallMs: number,
    logical: number,
  ): void {
    this.parts.log.add(records, offset, length, wallMs, logical);
    this.apply(records, offset, length, wallMs, group);
    this.parts.onCopied(group, !this.refused.has(group));
  }

  endSnapshot(group: number, epoch: number, sequence: number): void {
    this.parts.log.snapshotEnded(group, epoch, sequence);
  }

  /** Answers where there is something to say, and once more when the log has what was taken. */
  endTurn(nowMs: number, settle: () => void): void {
    const { intake } = this;
    if (intake.ticket > this.askedTicket) this.askLog(settle);
    intake.endTurn(nowMs);
  }

  /** Where the log has failed since it was asked, it is asked again: it may have everything by now. */
  tick(settle: () => void): void {
    if (this.durableTicket < this.intake.ticket) this.askLog(settle);
  }

  private clear(group: number): void {
    const partition = partitionOf(group);
    for (const store of this.parts.stores.ofGroup(group)) store.discard(partition);
  }

  private askLog(settle: () => void): void {
    const { intake } = this;
    const { ticket } = intake;
    this.askedTicket = ticket;
    this.parts.log.whenDurable(() => {
      if (ticket <= this.durableTicket) return;
      this.durableTicket = ticket;
      intake.onDurable(ticket);
      settle();
    });
  }

  /** `copyOf`: the group that entries are copied of, which their records do not say. */
  private apply(records: Uint8Array, offset: number, length: number, wallMs: number, copyOf?: number): void {
    const { reader } = this;
    reader.open(records, offset, length);
    if (this.refused.size > 0) this.refused.clear();
    while (reader.advance()) {
      if (roleOfKind(reader.kind) === 'epoch-start') continue;
      const group = copyOf ?? groupOf(reader.partition, reader.group);
      if (this.refused.size > 0 && this.refused.has(group)) continue;
      const reason = this.applyRecord(group, wallMs);
      if (reason !== undefined) this.refuse(group, reason);
    }
  }

  /**
   * Why the reader's record could not be applied. One of a store that this node's table does not have yet comes again: its group
   * is copied once the table is here. One that does not read was written by a faulty primary: another copy is the way back.
   */
  private applyRecord(group: number, wallMs: number): RefusalReason | undefined {
    const { reader, parts } = this;
    const store = parts.stores.byId.get(reader.storeId);
    if (store === undefined) return REFUSAL_REASONS.notOwner;
    try {
      parts.applier.hasMetMismatch = false;
      if (!parts.applier.apply(store, reader, wallMs)) return REFUSAL_REASONS.outOfMemory;
      // Outside a snapshot, a collection with another stamp has diverged, and only a snapshot can replace it.
      const hasDiverged = parts.applier.hasMetMismatch && parts.positions.incomplete[group] === 0;
      return hasDiverged ? REFUSAL_REASONS.incomplete : undefined;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return REFUSAL_REASONS.incomplete;
    }
  }

  /**
   * What the group has here is of no use any more, also after a restart. Where memory is short it makes room at once: nothing that
   * is removed from the group would do so later.
   */
  private refuse(group: number, reason: RefusalReason): void {
    this.refused.add(group);
    this.intake.refuse(group, reason);
    if (reason === REFUSAL_REASONS.outOfMemory) this.clear(group);
    this.logVoid(group);
  }

  private logVoid(group: number): void {
    const { epoch, sequence } = this.parts.positions.floor(group);
    this.parts.log.snapshotBegun(group, epoch, sequence);
  }
}
