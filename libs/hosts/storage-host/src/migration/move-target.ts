import { type EventBatch, EventReader } from '#libs/data/events';
import { ByteWriter, DecodeError } from '#libs/foundation/kernel';
import {
  encodeMoveAck,
  MOVE_HEADER_BYTES,
  MOVE_KINDS,
  type MoveHeader,
  readMoveEnd,
  readMoveHeader,
} from '#libs/protocol/wire';
import type { NodeState } from '../context/node-state.js';
import type { NodeStores } from '../node/node-stores.js';
import { EventApplier } from '../keyspace/event-applier.js';
import { PARTITION_STATES } from '../context/partition-ownership.js';

export interface MoveTargetParts {
  readonly state: NodeState;
  readonly stores: NodeStores;
  /** The events of the current turn. Received entries reach the WAL through this batch. */
  readonly events: EventBatch;
  shardTimeMs(): number;
}

interface IncomingMove {
  /** The table version that began the move. */
  readonly token: number;
  readonly epoch: number;
  nextIndex: number;
  complete: boolean;
}

/**
 * Receives moved partitions. Entries go directly into this node's shards, which are unreachable until the coordinator's
 * table makes this node the partition's primary.
 */
export class MoveTarget {
  private readonly moves = new Map<number, IncomingMove>();
  private readonly reader = new EventReader();
  private readonly writer = new ByteWriter();
  private applier: EventApplier;

  constructor(private readonly parts: MoveTargetParts) {
    this.applier = new EventApplier(parts.stores.pressured);
  }

  /** Forgets all incoming moves. Called when the partition count changes. */
  reset(): void {
    this.moves.clear();
    this.applier = new EventApplier(this.parts.stores.pressured);
  }

  /** Applies one MOVE frame and returns its acknowledgement. */
  onFrame(frame: Uint8Array): Uint8Array {
    const header = readMoveHeader(frame);
    const { partition, epoch, token, index } = header;
    const { incarnation, ownership } = this.parts.state;
    const accepted = partition < ownership.partitionCount && this.apply(header, frame);
    return encodeMoveAck(this.writer, { partition, epoch, token, index, accepted, incarnation });
  }

  /** Whether the whole partition has arrived. */
  isComplete(partition: number): boolean {
    return this.moves.get(partition)?.complete === true;
  }

  /**
   * Whether an incoming move began with a later table than this one. That is possible because tables and moves arrive
   * on different connections.
   */
  isAheadOf(tableVersion: number, partition: number): boolean {
    const move = this.moves.get(partition);
    return move !== undefined && move.token > tableVersion;
  }

  /** Forgets a move that has completed or was aborted. */
  forget(partition: number): void {
    this.moves.delete(partition);
  }

  /** Drops this node's data of the partition, and records that in its log. */
  clearShard(partition: number): void {
    let isEmpty = true;
    for (const store of this.parts.stores.byId.values()) {
      isEmpty &&= store.count(partition) === 0 && store.sequenceIn(partition) === 0;
      store.discard(partition);
    }
    this.parts.stores.positions.forget(partition);
    this.parts.stores.entryHistory?.forget(partition);
    if (!isEmpty) this.parts.events.partitionDropped(partition);
  }

  private apply(header: MoveHeader, frame: Uint8Array): boolean {
    if (header.kind === MOVE_KINDS.begin) return this.begin(header);
    const move = this.moves.get(header.partition);
    if (move === undefined || move.token !== header.token || move.epoch !== header.epoch) return false;
    if (header.index < move.nextIndex) return true;
    if (header.index > move.nextIndex || move.complete) return false;
    const isApplied = this.applyContent(move, header, frame);
    if (isApplied) move.nextIndex++;
    return isApplied;
  }

  private applyContent(move: IncomingMove, header: MoveHeader, frame: Uint8Array): boolean {
    const { kind, partition } = header;
    if (kind === MOVE_KINDS.records) return this.applyRecords(partition, frame);
    if (kind === MOVE_KINDS.end) return this.complete(move, header, frame);
    this.parts.stores.entryHistory?.take(partition, frame, MOVE_HEADER_BYTES);
    return true;
  }

  private begin({ partition, epoch, token }: MoveHeader): boolean {
    const { states } = this.parts.state.ownership;
    const current = this.moves.get(partition);
    if (current?.token === token) return true;
    if (current !== undefined && token < current.token) return false;
    // A process that the table does not list yet would drop the partition with the next table.
    if (!this.parts.state.isMember) return false;
    if (epoch < this.parts.state.ownership.epochs[partition]) return false;
    if (states[partition] === PARTITION_STATES.serving || states[partition] === PARTITION_STATES.sealed) return false;
    this.clearShard(partition);
    states[partition] = PARTITION_STATES.receiving;
    this.moves.set(partition, { token, epoch, nextIndex: 1, complete: false });
    return true;
  }

  private applyRecords(partition: number, frame: Uint8Array): boolean {
    const { reader, applier } = this;
    reader.open(frame, MOVE_HEADER_BYTES);
    while (reader.advance()) {
      if (reader.partition !== partition) throw new DecodeError('a move carries entries of one partition');
      const store = this.parts.stores.byId.get(reader.storeId);
      store?.engine.compression?.inherit();
      if (store === undefined || !applier.apply(store, reader, this.parts.shardTimeMs())) return false;
    }
    this.parts.events.addRecords(frame, MOVE_HEADER_BYTES, frame.length - MOVE_HEADER_BYTES);
    return true;
  }

  private complete(move: IncomingMove, header: MoveHeader, frame: Uint8Array): boolean {
    for (const [storeId, sequence] of readMoveEnd(frame)) {
      const store = this.parts.stores.byId.get(storeId);
      store?.continueFrom(header.partition, sequence);
    }
    move.complete = true;
    return true;
  }
}
