/** What a node reports of its histories: their reach, their losses and the state of their disk. */
import type { HistoryValues } from '#libs/commands';
import { type LossCause, lossCode } from '#libs/data/history';
import { errorText } from '#libs/foundation/kernel';
import type { DiskError } from '#libs/foundation/ports';
import { NO_HISTORY } from '../../stores/store-report.js';
import type { StoreShards } from '../../stores/store-shards.js';
import type { HistoryPruner } from './history-pruner.js';
import type { HistoryReceiver } from '../transfer/history-receiver.js';
import type { HistoryReclaimer } from './history-reclaimer.js';
import type { RecordedParts } from '../recording/log-recorder.js';
import { neededBytesOf } from './needed-bytes.js';

/** After one write has taken the first time, writers no longer wait for the history. After a write or a read has taken the second, its disk counts as hung. */
const SLOW_WRITE_MS = 2_000;
const HUNG_MS = 15_000;

export interface HistoryStatusParts extends RecordedParts {
  readonly pruner: HistoryPruner;
  readonly receiver: HistoryReceiver;
  readonly reclaimer: HistoryReclaimer;
}

export class HistoryStatus {
  /** The error that keeps the histories of earlier processes from being loaded. */
  loadFault: DiskError | undefined;
  /** The disk's running step, and how long it has been running. */
  private ticket = 0;
  private writeMs = 0;
  /** The same for its reads. */
  private readTicket = 0;
  private readMs = 0;
  private tickAtMs = 0;

  constructor(private readonly parts: HistoryStatusParts) {}

  /** Call this several times a second. A long turn of this process is not the disk's fault, so it counts only in part. */
  tick(): void {
    const { runningTicket, readTicket } = this.parts.disk;
    const nowMs = this.parts.clock.monotonicMs();
    const passedMs = Math.min(nowMs - this.tickAtMs, SLOW_WRITE_MS / 2);
    this.writeMs = runningTicket > 0 && runningTicket === this.ticket ? this.writeMs + passedMs : 0;
    this.readMs = readTicket > 0 && readTicket === this.readTicket ? this.readMs + passedMs : 0;
    [this.ticket, this.readTicket, this.tickAtMs] = [runningTicket, readTicket, nowMs];
  }

  get isFailing(): boolean {
    return this.parts.disk.fault !== undefined || this.writeMs >= SLOW_WRITE_MS;
  }

  /** The reply to reads, if the history cannot catch up with the log. It does not reveal paths. */
  get readError(): string | undefined {
    if (this.failure === undefined) return undefined;
    return `IOERR the disk of the history ${this.parts.disk.fault?.code === 'no-space' ? 'is full' : 'fails'}`;
  }

  /** Returns why a shard lacks a part of its retention, if that is a loss. */
  lossIn({ definition }: StoreShards, partition: number): LossCause | undefined {
    const { historyIndex, shardTimeMs } = this.parts;
    const history = historyIndex.stores.get(definition.id);
    const reachMs = history?.reachMs(partition);
    return reachMs !== undefined && reachMs > shardTimeMs() - definition.historyMs
      ? history?.lossAtReach(partition)
      : undefined;
  }

  report(store: StoreShards): HistoryValues {
    const { historyIndex, pruner, receiver, recorder } = this.parts;
    const { definition, engine } = store;
    const history = historyIndex.stores.get(definition.id);
    const values = { ...NO_HISTORY };
    for (let partition = 0; partition < engine.partitionCount; partition++) {
      if (history?.shards[partition].isBroken === true) values.history_damaged_shards++;
      if (history !== undefined && receiver.lacksHistory(history, partition)) values.history_awaited_shards++;
      if (!store.decides(partition)) continue;
      const reachMs = history?.reachMs(partition);
      values.history_shards++;
      if (reachMs === undefined) continue;
      values.history_ready_shards++;
      values.history_since_ms = Math.max(values.history_since_ms, reachMs);
      const loss = this.lossIn(store, partition);
      if (loss === undefined || loss === 'size-limit') continue;
      values.history_lost_shards++;
      values.history_lost_ms = Math.max(values.history_lost_ms, reachMs);
      values.history_loss_code = Math.max(values.history_loss_code, lossCode(loss));
    }
    if (definition.historyMs === 0) return values;
    return {
      ...values,
      history_bytes: history?.bytes ?? 0,
      history_cut_ms: history !== undefined && pruner.isCutShort(history, definition) ? history.floorMs : 0,
      history_repairs: history?.repairs ?? 0,
      history_file_repairs: this.parts.disk.salvages,
      history_lag_bytes: recorder.lagBytes,
      history_needed_bytes: neededBytesOf(store),
      history_limit_bytes: this.parts.limits.bytesOf(store),
      history_disk_bytes: this.parts.reclaimer.diskBytes,
      history_failing_nodes: Number(this.failure !== undefined),
      history_suspended_nodes: Number(pruner.tooLarge.has(definition.id)),
    };
  }

  notices(): readonly string[] {
    const { pruner, stores } = this.parts;
    const names = [...pruner.tooLarge.keys()].flatMap((id) => stores.byId.get(id)?.definition.name ?? []);
    return [...(this.failure === undefined ? [] : [this.failure]), ...names.map(textTooLarge)];
  }

  /** Returns the error text for a store that has no history. */
  whyNone({ definition: { id, name, engine, historyMs } }: StoreShards): string {
    const none = errorText('NO_HISTORY');
    if (engine === 'tiered') return `${none}: tiered stores have none`;
    if (historyMs === 0) return `${none}: STORE ALTER ${name} HISTORY 24h begins one`;
    if (this.parts.pruner.tooLarge.has(id)) return `${none}: ${textTooLarge(name)}`;
    return 'TRYAGAIN the history of the store is being begun';
  }

  private get failure(): string | undefined {
    const { fault } = this.parts.disk;
    if (fault !== undefined) return `the history of entries cannot be written: ${fault.message}`;
    if (this.loadFault !== undefined) return `the history of entries cannot be read: ${this.loadFault.message}`;
    if (this.writeMs >= HUNG_MS) return 'the history of entries cannot be written: its disk hangs';
    return this.readMs >= HUNG_MS ? 'the history of entries cannot be read: its disk hangs' : undefined;
  }
}

function textTooLarge(name: string): string {
  return `the present values of store '${name}' alone exceed what its history may take`;
}
