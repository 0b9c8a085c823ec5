/** A replica's intake of records from one primary node. The records go to the log and the stores at once. */
import { EventReader, roleOfKind } from '#libs/data/events';
import { BOUNDS, DecodeError, registerInput, viewFor } from '#libs/foundation/kernel';
import {
  groupOf,
  type GroupPositions,
  partitionOf,
  type RecordRuns,
  REFUSAL_REASONS,
  type RefusalReason,
  type ReplicaHost,
  ReplicaIntake,
  type ReplicaOwnership,
} from '#libs/durability/replication';
import { PartAssembler } from '#libs/protocol/wire';
import type { EventApplier } from '../keyspace/event-applier.js';
import type { NodeStores } from '../node/node-stores.js';
import { ReplicatedRequests, type ReplicatedRequestsParts } from '../tracing/replicated-requests.js';
import type { PartialCopies } from './partial-copies.js';
import { RecordLookAhead } from './record-look-ahead.js';
import type { ReplicatedLog } from './replicated-log.js';

/** The dependencies that all intakes of a node share. */
export interface PrimaryIntakeParts {
  readonly positions: GroupPositions;
  readonly stores: NodeStores;
  readonly applier: EventApplier;
  readonly ownership: ReplicaOwnership;
  readonly log: ReplicatedLog;
  readonly partialCopies: PartialCopies;
  readonly requests: ReplicatedRequestsParts;
  nowMs(): number;
  /** Whether this node is, or is to be, an owner of the partition. */
  holds(partition: number): boolean;
  /**
   * Whether this node leads the group. If so, late records from the owner that sent its log tail must not replace its
   * data.
   */
  leads(group: number): boolean;
  /** Whether the other node may send the group's records. A candidate accepts them only from the node that it asked. */
  maySend(group: number, peer: string): boolean;
  /** Called when snapshot entries of the group have arrived. `isTaken` is false if they were refused. */
  onCopied(group: number, isTaken: boolean): void;
}

export class PrimaryIntake implements ReplicaHost {
  readonly intake: ReplicaIntake;
  readonly requests: ReplicatedRequests;
  readonly assembler = new PartAssembler(BOUNDS.maxAssemblyBytes);
  /** The intake's ticket when the log was last asked for durability, and when it last confirmed it. */
  private askedTicket = 0;
  private durableTicket = 0;
  private readonly reader = new EventReader();
  private readonly lookAhead = new RecordLookAhead();
  /** Groups that were refused among the records that are being applied. */
  private readonly refused = new Set<number>();

  constructor(
    private readonly peer: string,
    private readonly parts: PrimaryIntakeParts,
    nonce: number,
    /** Sends a reply to the primary. */
    private readonly publish: (frame: Uint8Array) => void,
  ) {
    const { positions, ownership } = parts;
    this.intake = new ReplicaIntake({ nonce, positions, ownership, host: this });
    this.requests = new ReplicatedRequests(peer, parts.requests);
  }

  /** Processes a REPLICATE frame. Throws DecodeError. */
  receive(frame: Uint8Array, nowMs: number): void {
    registerInput(frame, viewFor(frame));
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

  refusalOf(group: number, epoch: number): RefusalReason | undefined {
    const { parts, peer } = this;
    // A primary from before a raise would send snapshots with other stores than the group has now.
    if (epoch < parts.stores.raisedEpoch) return REFUSAL_REASONS.notOwner;
    if (parts.partialCopies.isOutdated(group, epoch)) return REFUSAL_REASONS.notOwner;
    const isWanted = parts.holds(partitionOf(group)) && !parts.leads(group);
    return isWanted && parts.maySend(group, peer) ? undefined : REFUSAL_REASONS.notOwner;
  }

  take(records: Uint8Array, offset: number, length: number, wallMs: number, logical: number, runs?: RecordRuns): void {
    this.parts.log.add(records, offset, length, wallMs, logical, runs);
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
    const { log, partialCopies } = this.parts;
    if (!partialCopies.has(group)) log.add(records, offset, length, wallMs, logical);
    else
      for (const [from, to] of this.wantedRanges(group, records, offset, length))
        log.add(records, from, to - from, wallMs, logical);
    this.apply(records, offset, length, wallMs, group);
    this.parts.onCopied(group, !this.refused.has(group));
  }

  endSnapshot(group: number, epoch: number, sequence: number): void {
    this.parts.log.snapshotEnded(group, epoch, sequence, this.parts.partialCopies.isPartial(group));
  }

  /** Replies if there is anything to report, and again once the received records are durable. */
  endTurn(nowMs: number, settle: () => void): void {
    const { intake } = this;
    if (intake.ticket > this.askedTicket) this.askLog(settle);
    intake.endTurn(nowMs);
  }

  /** Asks the log again, because a failure drops callbacks and the log may have recovered since. */
  tick(settle: () => void): void {
    if (this.durableTicket < this.intake.ticket) this.askLog(settle);
  }

  /** Returns the start and end offsets of the snapshot records that are not left out. */
  private wantedRanges(group: number, records: Uint8Array, offset: number, length: number): [number, number][] {
    const { reader } = this;
    const { stores, partialCopies } = this.parts;
    const ranges: [number, number][] = [];
    reader.open(records, offset, length);
    while (reader.advance()) {
      const store = stores.byId.get(reader.storeId);
      if (store !== undefined && partialCopies.leavesOut(group, store)) continue;
      const [last, end] = [ranges.at(-1), reader.recordOffset + reader.recordLength];
      if (last?.[1] === reader.recordOffset) last[1] = end;
      else ranges.push([reader.recordOffset, end]);
    }
    return ranges;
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
      // The write ends after the turn. Replying here saves another turn, and joins this one's messages.
      intake.endTurn(this.parts.nowMs());
      if (intake.awaitsSeals) settle();
    });
  }

  /** `copyOf` is the group of a snapshot, whose records do not name it. */
  private apply(records: Uint8Array, offset: number, length: number, wallMs: number, copyOf?: number): void {
    const { reader } = this;
    reader.open(records, offset, length);
    this.lookAhead.begin(offset + length);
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
   * Applies the reader's record, or returns why it cannot. If this node's table lacks the store, the group gets a
   * snapshot once the table has arrived. A malformed record comes from a faulty primary, and a snapshot is the only
   * remedy.
   */
  private applyRecord(group: number, wallMs: number): RefusalReason | undefined {
    const { reader, parts } = this;
    const store = parts.stores.byId.get(reader.storeId);
    if (store === undefined) return REFUSAL_REASONS.notOwner;
    if (parts.partialCopies.leavesOut(group, store)) return undefined;
    this.lookAhead.prepare(store, reader);
    // Only the records of a snapshot have no group.
    if (reader.group === 0) store.engine.compression?.inherit();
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
   * Invalidates the group's data here, also across restarts. If memory is short, the data is dropped at once, because
   * the group will apply no further removals that would free it.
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
