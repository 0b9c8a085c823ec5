import { encodeMoveFinished, type MoveProgress } from '#libs/control/cluster';
import { EventBatch, EventReader, roleOfKind } from '#libs/data/events';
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

/** One copy under way; its outcome is reported until the coordinator's table ends it. */
interface OutgoingMove {
  readonly partition: number;
  readonly epoch: number;
  readonly moveId: number;
  readonly target: string;
  readonly token: number;
  readonly sender: PartSender;
  /** Those that there were when the copy began. Later ones need none: all their writes are changes. */
  readonly stores: readonly StoreShards[];
  readonly position: SnapshotPosition;
  /** What has changed in the partition since the copy began and has not been sent, as records. */
  readonly changes: ByteWriter;
  /** What is still to be sent of its history, which goes first. */
  entryHistory: OutgoingHistories | undefined;
  /** All entries have been copied, as they were when it was their turn. */
  isScanned: boolean;
  /** Nothing changes in the partition any more. */
  isSealed: boolean;
  index: number;
  kind: number;
  sentAtMs: number;
  bytesCopied: number;
  /** The next chunk waits until the budget allows it. */
  isHeldBack: boolean;
  /** The next chunk waits until operations have had their time. */
  rest: TimerHandle | undefined;
  /** The target's process that has acknowledged the whole copy. */
  targetIncarnation: number;
  outcome: 'copying' | 'copied' | 'failed';
  reason: string;
}

/** With so little that is not sent yet, one more frame ends the copy: the partition is sealed for it. */
const SEAL_BELOW_BYTES = 64 * 1024;
/** A partition that changes faster than it can be copied is sealed before more than this has come up. */
const MAX_CHANGES_BYTES = 4 * 1024 * 1024;
/**
 * Between two chunks a copy rests this many times as long as the last one took to be acknowledged: the busier source, bus and
 * target are, the more of their time stays with operations.
 */
const REST_SHARE = 2;
/** However busy they are, a copy makes progress. */
const MAX_REST_MS = 50;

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
}

/**
 * Copies partitions to their next primary: chunk by chunk, each sent when the one before has been acknowledged, while
 * operations go on and their changes are sent along. Only for the last of them is the partition sealed. The coordinator
 * alone decides how a move ends; until its table says so, the partition stays sealed.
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
  /** By partition: the moves whose partition still changes. */
  private readonly followed = new Map<number, OutgoingMove>();

  constructor(private readonly parts: MoveSourceParts) {
    const { ports, options } = parts;
    this.maxFrameBytes = ports.data.maxPayloadBytes;
    this.copier = new ShardCopier(this.records, options.moveChunkBytes);
    this.budget = new SnapshotBudget(options.moveBytesPerSecond, ports.clock);
  }

  /** Whether that very move is under way: an aborted one may be followed by another to the same node. */
  isUnderWay(partition: number, moveId: number): boolean {
    return this.moves.get(partition)?.moveId === moveId;
  }

  progress(): readonly MoveProgress[] {
    return [...this.moves.values()].map(({ partition, bytesCopied }) => ({ partition, bytesCopied }));
  }

  /** Notes what has happened in partitions that are being copied; to be called with the events of each turn. */
  follow(events: EventBatch): void {
    if (this.followed.size === 0) return;
    const { reader } = this;
    const { buffer } = events.writer;
    reader.open(buffer, 0, events.length);
    while (reader.advance()) {
      const move = this.followed.get(reader.partition);
      // An epoch that starts is no change of an entry.
      if (move === undefined || roleOfKind(reader.kind) === 'epoch-start') continue;
      move.changes.bytes(buffer, reader.recordOffset, reader.recordLength);
    }
    for (const move of this.followed.values()) {
      move.position.follow(events);
      if (move.changes.length <= MAX_CHANGES_BYTES) continue;
      this.sealFor(move);
      if (move.entryHistory?.isReading !== true) continue;
      // Its answer would be sent beside the changes with the same index, of which the target takes one frame alone.
      move.entryHistory = undefined;
      move.rest = this.parts.ports.timers.after(0, () => this.resume(move));
    }
  }

  /** Starts copying a partition that this node serves. */
  begin(partition: number, epoch: number, moveId: number, target: string): void {
    const subject = this.parts.subjects.moves(target);
    const replyTo = this.parts.subjects.moves(this.parts.options.nodeId);
    const move: OutgoingMove = {
      partition,
      epoch,
      moveId,
      target,
      token: moveId >>> 0,
      sender: new PartSender(this.parts.ports.rng.nextU32(), this.maxFrameBytes, (frame) =>
        this.parts.ports.data.publish(subject, frame, { replyTo }),
      ),
      stores: this.currentStores(),
      position: new SnapshotPosition(partition),
      changes: new ByteWriter(),
      entryHistory: this.parts.stores.entryHistory?.startTransfer(partition),
      isScanned: false,
      isSealed: false,
      index: 0,
      kind: MOVE_KINDS.begin,
      sentAtMs: 0,
      bytesCopied: 0,
      isHeldBack: false,
      rest: undefined,
      targetIncarnation: 0,
      outcome: 'copying',
      reason: '',
    };
    this.moves.get(partition)?.position.release();
    this.moves.set(partition, move);
    this.followed.set(partition, move);
    this.send(move);
  }

  /** The coordinator's table has ended the move, one way or the other. */
  end(partition: number): void {
    this.moves.get(partition)?.rest?.cancel();
    this.moves.get(partition)?.position.release();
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
    const tookMs = this.parts.ports.clock.monotonicMs() - move.sentAtMs;
    const restMs = Math.min(REST_SHARE * tookMs, MAX_REST_MS);
    if (move.isSealed || restMs < 1) this.resume(move);
    else move.rest = this.parts.ports.timers.after(restMs, () => this.resume(move));
  }

  /** Nothing is sent any more. */
  stop(): void {
    for (const move of this.moves.values()) move.rest?.cancel();
  }

  onPartAck(incarnation: number, messageId: number, index: number): void {
    for (const move of this.moves.values()) move.sender.onAck(incarnation, messageId, index);
  }

  /** Looks for acknowledgements that are overdue, and repeats reports that the coordinator has not answered. */
  tick(nowMs: number): void {
    for (const move of this.moves.values()) {
      if (move.isHeldBack) this.resume(move);
      if (move.isHeldBack || move.rest !== undefined) continue;
      if (nowMs - move.sentAtMs < this.parts.options.moveAckMs) continue;
      if (move.outcome === 'copying') this.fail(move, `no acknowledgement within ${this.parts.options.moveAckMs} ms`);
      else this.report(move);
    }
  }

  /** The target has acknowledged everything so far. Operations wait for a sealed partition, so it waits for nothing. */
  private resume(move: OutgoingMove): void {
    move.rest = undefined;
    move.isHeldBack = !move.isSealed && !this.budget.isOpen;
    if (!move.isHeldBack) this.sendNext(move);
  }

  /** A frame has what has changed, then what comes next of the copy: each is as things were later than what is before it. */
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

  /** The target refuses entries of stores that have been dropped. */
  private collect({ position, stores }: OutgoingMove): boolean {
    const present = this.currentStores();
    return this.copier.collect(position, stores, (store) => !present.includes(store));
  }

  /** False where there is none left, or something else is more urgent: operations never wait for it. */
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

  /** Values that the copy waited for have come from disk. */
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
    move.position.release();
    this.followed.delete(move.partition);
    move.reason = reason;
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
        if (!outcome.ok) this.log(`coordinator did not answer about partition ${move.partition}: ${outcome.reason}`);
      },
    );
    if (move.outcome === 'failed')
      this.log(`move of partition ${move.partition} to ${move.target} failed: ${move.reason}`);
  }

  private log(message: string): void {
    this.parts.ports.logger.log('WARN', 'REPLICATION', message, { nodeId: this.parts.options.nodeId });
  }
}
