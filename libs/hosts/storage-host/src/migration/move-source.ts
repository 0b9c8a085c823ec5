import { encodeMoveFinished, type MoveProgress } from '#libs/control/cluster';
import { EventBatch, EventReader, roleOfKind } from '#libs/data/events';
import { restAfterChunkMs } from '#libs/durability/replication';
import { ByteWriter } from '#libs/foundation/kernel';
import type { Bus, Clock, Logger, Rng, TimerHandle, Timers } from '#libs/foundation/ports';
import {
  beginMoveFrame,
  finishMoveFrame,
  MOVE_KINDS,
  type MoveAck,
  PartSender,
  type Subjects,
} from '#libs/protocol/wire';
import type { NodeState } from '../context/node-state.js';
import { PARTITION_STATES } from '../context/partition-ownership.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';
import { SnapshotBudget } from '../snapshot/snapshot-budget.js';
import type { OutgoingHistories } from '../node/moved-histories.js';
import { SnapshotPosition, ShardCopier } from '../snapshot/shard-copier.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { MoveTraces } from '../tracing/move-traces.js';

/** A move in progress. Its outcome is reported until the coordinator's table ends it. */
interface OutgoingMove {
  readonly partition: number;
  readonly epoch: number;
  readonly moveId: number;
  readonly target: string;
  readonly token: number;
  readonly sender: PartSender;
  /**
   * The stores that existed when the move began. Later stores need no scan, because all their writes are in `changes`.
   */
  readonly stores: readonly StoreShards[];
  readonly position: SnapshotPosition;
  /** The unsent records of changes to the partition since the move began. */
  readonly changes: ByteWriter;
  /** The unsent part of the partition's history, which is sent first. */
  entryHistory: OutgoingHistories | undefined;
  /** Whether all entries have been copied, each in its state when the scan reached it. */
  isScanned: boolean;
  /** Whether the partition no longer accepts changes. */
  isSealed: boolean;
  index: number;
  kind: number;
  sentAtMs: number;
  bytesCopied: number;
  /** Whether the next chunk waits for the rate limit. */
  isHeldBack: boolean;
  /** The pause before the next chunk, which leaves time for operations. */
  pause: TimerHandle | undefined;
  /** The incarnation of the target process that acknowledged the last frame. */
  targetIncarnation: number;
  outcome: 'copying' | 'copied' | 'failed';
  reason: string;
}

/** With at most this many unsent bytes, the partition is sealed and one more frame completes the move. */
const SEAL_BELOW_BYTES = 64 * 1024;
/** A partition that changes faster than it can be copied is sealed once its unsent changes exceed this. */
const MAX_CHANGES_BYTES = 4 * 1024 * 1024;

export interface MoveSourcePorts {
  readonly control: Bus;
  readonly data: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly logger: Logger;
}

export interface MoveSourceParts {
  readonly ports: MoveSourcePorts;
  readonly options: StorageOptions;
  readonly subjects: Subjects;
  readonly state: NodeState;
  readonly stores: NodeStores;
  readonly moveTraces: MoveTraces;
}

/**
 * Copies partitions to their next primary. Each chunk is sent when the previous one has been acknowledged. Operations
 * continue meanwhile, and their changes are sent along. The partition is sealed only for the last changes. Only the
 * coordinator decides how a move ends, so the partition stays sealed until its table does.
 */
export class MoveSource {
  /** Set with the first table. */
  clusterId = '';
  /** Total since the start. */
  bytesSent = 0;
  private readonly moves = new Map<number, OutgoingMove>();
  private readonly writer = new ByteWriter(64 * 1024);
  private readonly records = new EventBatch();
  private readonly copier: ShardCopier;
  private readonly budget: SnapshotBudget;
  private readonly maxFrameBytes: number;
  private readonly reader = new EventReader();
  /** The moves whose partitions are not sealed yet, by partition. */
  private readonly followed = new Map<number, OutgoingMove>();

  constructor(private readonly parts: MoveSourceParts) {
    const { ports, options } = parts;
    this.maxFrameBytes = ports.data.maxPayloadBytes;
    this.copier = new ShardCopier(this.records, options.moveChunkBytes);
    this.budget = new SnapshotBudget(options.moveBytesPerSecond, ports.clock);
  }

  /** Whether this exact move is in progress. An aborted move may be followed by another to the same node. */
  isInProgress(partition: number, moveId: number): boolean {
    return this.moves.get(partition)?.moveId === moveId;
  }

  progress(): readonly MoveProgress[] {
    return [...this.moves.values()].map(({ partition, bytesCopied }) => ({ partition, bytesCopied }));
  }

  /** Collects the changes to partitions that are being moved. Call this with each turn's events. */
  follow(events: EventBatch): void {
    if (this.followed.size === 0) return;
    const { reader } = this;
    const { buffer } = events.writer;
    reader.open(buffer, 0, events.length);
    while (reader.advance()) {
      const move = this.followed.get(reader.partition);
      // The start of an epoch changes no entry.
      if (move === undefined || roleOfKind(reader.kind) === 'epoch-start') continue;
      move.changes.bytes(buffer, reader.recordOffset, reader.recordLength);
    }
    for (const move of this.followed.values()) {
      move.position.follow(events);
      if (move.changes.length <= MAX_CHANGES_BYTES) continue;
      this.sealFor(move);
      if (move.entryHistory?.isReading !== true) continue;
      // Cancel the read. Its piece would be sent with the same index as the changes, and the target accepts only one
      // frame per index.
      move.entryHistory = undefined;
      move.pause = this.parts.ports.timers.after(0, () => this.resume(move));
    }
  }

  /** Starts copying a partition that this node serves. */
  begin(partition: number, epoch: number, moveId: number, target: string): void {
    const subject = this.parts.subjects.moves(target);
    const replyTo = this.parts.subjects.moves(this.parts.options.nodeId);
    const stores = this.currentStores();
    const move: OutgoingMove = {
      partition,
      epoch,
      moveId,
      target,
      token: moveId >>> 0,
      sender: new PartSender(this.parts.ports.rng.nextU32(), this.maxFrameBytes, (frame) =>
        this.parts.ports.data.publish(subject, frame, { replyTo }),
      ),
      stores,
      position: new SnapshotPosition(partition, stores),
      changes: new ByteWriter(),
      entryHistory: this.parts.stores.entryHistory?.startTransfer(partition),
      isScanned: false,
      isSealed: false,
      index: 0,
      kind: MOVE_KINDS.begin,
      sentAtMs: 0,
      bytesCopied: 0,
      isHeldBack: false,
      pause: undefined,
      targetIncarnation: 0,
      outcome: 'copying',
      reason: '',
    };
    this.moves.get(partition)?.position.end();
    this.moves.set(partition, move);
    this.followed.set(partition, move);
    this.send(move);
  }

  /** Call this when the coordinator's table has completed or aborted the move. */
  end(partition: number): void {
    this.moves.get(partition)?.pause?.cancel();
    this.moves.get(partition)?.position.end();
    this.moves.delete(partition);
    this.followed.delete(partition);
  }

  onAck(ack: MoveAck): void {
    const move = this.moves.get(ack.partition);
    if (move === undefined || ack.token !== move.token || ack.index !== move.index || move.outcome !== 'copying')
      return;
    if (!ack.accepted) return this.fail(move, 'the target refused it: out of memory or no longer the target');
    if (move.kind === MOVE_KINDS.end) {
      move.targetIncarnation = ack.incarnation;
      return this.finish(move, 'copied', '');
    }
    move.index++;
    const pauseMs = restAfterChunkMs(this.parts.ports.clock.monotonicMs() - move.sentAtMs);
    if (move.isSealed || pauseMs < 1) this.resume(move);
    else move.pause = this.parts.ports.timers.after(pauseMs, () => this.resume(move));
  }

  /** Cancels the timers that would send further chunks. */
  stop(): void {
    for (const move of this.moves.values()) move.pause?.cancel();
  }

  onPartAck(incarnation: number, messageId: number, index: number): void {
    for (const move of this.moves.values()) move.sender.onAck(incarnation, messageId, index);
  }

  /** Detects overdue acknowledgements, and repeats reports that the coordinator has not acted on. */
  tick(nowMs: number): void {
    for (const move of this.moves.values()) {
      if (move.isHeldBack) this.resume(move);
      if (move.isHeldBack || move.pause !== undefined) continue;
      const extensionMs =
        move.outcome === 'copying' ? this.parts.state.extensions.extensionFor([move.target], nowMs) : 0;
      if (nowMs - move.sentAtMs < this.parts.options.moveAckMs + extensionMs) continue;
      if (move.outcome === 'copying') this.fail(move, `no acknowledgement within ${this.parts.options.moveAckMs} ms`);
      else this.report(move);
    }
  }

  /**
   * Continues once the target has acknowledged everything. A sealed partition ignores the rate limit, because
   * operations wait for it.
   */
  private resume(move: OutgoingMove): void {
    move.pause = undefined;
    move.isHeldBack = !move.isSealed && !this.budget.isOpen;
    if (!move.isHeldBack) this.sendNext(move);
  }

  /**
   * A frame holds the changes first and then the next scanned entries, so later records always reflect later states.
   */
  private sendNext(move: OutgoingMove): void {
    if (this.sendHistory(move)) return;
    this.records.reset();
    if (!move.isScanned) move.isScanned = !this.collect(move);
    if (this.records.count === 0 && move.position.onDisk.awaits(() => this.resumeTransfer(move))) return;
    if (move.isScanned && move.entryHistory === undefined && move.changes.length <= SEAL_BELOW_BYTES)
      this.sealFor(move);
    const isLast = move.isScanned && move.isSealed && move.changes.length === 0;
    move.kind = isLast ? MOVE_KINDS.end : MOVE_KINDS.records;
    this.send(move);
  }

  /** Skips dropped stores, because the target refuses their entries. */
  private collect({ position, stores }: OutgoingMove): boolean {
    const present = this.currentStores();
    return this.copier.collect(position, stores, (store) => !present.includes(store));
  }

  /** Returns false if no history is left or the changes are more urgent. Operations never wait for history. */
  private sendHistory(move: OutgoingMove): boolean {
    if (move.isSealed) move.entryHistory = undefined;
    const { entryHistory } = move;
    if (entryHistory === undefined || (entryHistory.hasBegun && move.changes.length > SEAL_BELOW_BYTES)) return false;
    entryHistory.next((piece) => {
      if (this.moves.get(move.partition) !== move || move.outcome !== 'copying' || move.entryHistory !== entryHistory)
        return;
      if (piece === undefined) {
        move.entryHistory = undefined;
        return this.sendNext(move);
      }
      move.kind = MOVE_KINDS.history;
      this.send(move, piece);
    });
    return true;
  }

  /** Called when values that the move waited for have been read from disk. */
  private resumeTransfer(move: OutgoingMove): void {
    if (this.moves.get(move.partition) === move && move.outcome === 'copying') this.sendNext(move);
  }

  private currentStores(): readonly StoreShards[] {
    return [...this.parts.stores.byId.values()];
  }

  /** Stops executing operations in the partition, which is about to get another primary. */
  private sealFor(move: OutgoingMove): void {
    move.isSealed = true;
    this.followed.delete(move.partition);
    const { state, stores } = this.parts;
    state.ownership.states[move.partition] = PARTITION_STATES.sealed;
    for (const store of stores.byId.values()) store.setRole(move.partition, false, true);
  }

  private send(move: OutgoingMove, piece?: Uint8Array): void {
    const { partition, epoch, token, index, kind, changes } = move;
    beginMoveFrame(this.writer, { kind, partition, epoch, token, index });
    if (kind === MOVE_KINDS.records) {
      this.writer.bytes(changes.buffer, 0, changes.length);
      this.writer.bytes(this.records.writer.buffer, 0, this.records.writer.length);
      changes.reset();
    }
    if (piece !== undefined) this.writer.bytes(piece, 0, piece.length);
    if (kind === MOVE_KINDS.end) this.writeSequences(partition);
    const frame = finishMoveFrame(this.writer);
    move.bytesCopied += frame.length;
    this.bytesSent += frame.length;
    this.budget.spend(frame.length);
    move.sentAtMs = this.parts.ports.clock.monotonicMs();
    if (!move.sender.send(frame)) this.fail(move, 'the bus refused the frame');
  }

  private writeSequences(partition: number): void {
    const stores = this.currentStores();
    this.writer.u16(stores.length);
    for (const store of stores) {
      this.writer.u16(store.definition.id);
      this.writer.u53(store.sequenceIn(partition));
    }
  }

  private fail(move: OutgoingMove, reason: string): void {
    this.finish(move, 'failed', reason);
  }

  private finish(move: OutgoingMove, outcome: 'copied' | 'failed', reason: string): void {
    if (move.outcome !== 'copying') return;
    move.outcome = outcome;
    move.position.end();
    this.followed.delete(move.partition);
    move.reason = reason;
    this.parts.moveTraces.onCopied(move.partition, move.bytesCopied, outcome === 'failed' ? reason : undefined);
    this.report(move);
  }

  private report(move: OutgoingMove): void {
    move.sentAtMs = this.parts.ports.clock.monotonicMs();
    const report = encodeMoveFinished({
      clusterId: this.clusterId,
      partition: move.partition,
      epoch: move.epoch,
      source: this.parts.options.nodeId,
      target: move.target,
      moveId: move.moveId,
      incarnation: this.parts.state.incarnation,
      targetIncarnation: move.targetIncarnation,
      ok: move.outcome === 'copied',
      reason: move.reason,
    });
    this.parts.ports.control.request(
      this.parts.subjects.moveFinished,
      report,
      this.parts.options.moveAckMs,
      (outcome) => {
        if (!outcome.ok)
          this.log(move, `coordinator did not answer about partition ${move.partition}: ${outcome.reason}`);
      },
    );
    if (move.outcome === 'failed')
      this.log(move, `move of partition ${move.partition} to ${move.target} failed: ${move.reason}`);
  }

  private log({ partition }: OutgoingMove, message: string): void {
    const { ports, options, moveTraces } = this.parts;
    ports.logger.log('WARN', 'REPLICATION', message, {
      nodeId: options.nodeId,
      traceId: moveTraces.traceIdOf(partition),
    });
  }
}
