/**
 * Publishes a storage node's own cluster events. They are derived from counters and states on each tick, so nothing is
 * added to the write path, and repetitions within {@link EVENT_INTERVAL_MS} are merged into one event.
 */
import type { Logger } from '#libs/foundation/ports';
import type { PublishEvent } from '#libs/hosts/cluster-member';
import type { NodeStores } from '../node/node-stores.js';
import type { NodePersistence } from '../persistence/node-persistence.js';
import type { ReplicaReport } from '../replication/replica-lags.js';

/** The minimum time between two events of one name about the same store or replica. */
const EVENT_INTERVAL_MS = 10_000;

export interface NodeEventsParts {
  readonly nodeId: string;
  readonly stores: NodeStores;
  readonly persistence: NodePersistence | undefined;
  readonly logger: Logger;
  readonly publish: PublishEvent;
}

/** Reports the growth of a counter, at a limited rate. */
class CounterWatch {
  private reported = 0;
  private reportedAtMs = -Infinity;

  isDue(total: number, nowMs: number): boolean {
    return total > this.reported && nowMs >= this.reportedAtMs + EVENT_INTERVAL_MS;
  }

  /** Returns the growth that is due to be reported, or 0. */
  take(total: number, nowMs: number): number {
    if (!this.isDue(total, nowMs)) return 0;
    const growth = total - this.reported;
    this.reported = total;
    this.reportedAtMs = nowMs;
    return growth;
  }
}

export class NodeEvents {
  private hasCheckedRecovery = false;
  private readonly checkpoints = new CounterWatch();
  private readonly rotations = new CounterWatch();
  /** By name of each store under pressure, when it was last short of memory. */
  private readonly shortAtMs = new Map<string, number>();
  /** By replica. */
  private readonly catchUps = new Map<string, CounterWatch>();

  constructor(private readonly parts: NodeEventsParts) {}

  /** Call this several times a second while the node is a connected member. */
  tick(nowMs: number, replicas: readonly ReplicaReport[]): void {
    const { persistence } = this.parts;
    if (persistence !== undefined) {
      this.reportRecovery(persistence);
      this.reportLog(persistence, nowMs);
    }
    this.reportMemory(nowMs);
    this.reportHistories();
    this.reportReplicas(replicas, nowMs);
  }

  private reportRecovery({ recovery }: NodePersistence): void {
    if (this.hasCheckedRecovery) return;
    this.hasCheckedRecovery = true;
    if (recovery === undefined) return;
    const { nodeId, publish } = this.parts;
    publish('NodeRecovered', { nodeId, keys: `${recovery.keys}`, durationMs: `${Math.round(recovery.durationMs)}` });
  }

  private reportLog({ log: { events: log } }: NodePersistence, nowMs: number): void {
    if (log === undefined) return;
    const { nodeId, logger, publish } = this.parts;
    const checkpoints = this.checkpoints.take(log.statistics.checkpoints, nowMs);
    if (checkpoints > 0) {
      publish('CheckpointCompleted', { nodeId, count: `${checkpoints}`, bytes: `${log.checkpoint.bytes}` });
    }
    const count = this.rotations.take(log.statistics.rotations, nowMs);
    if (count === 0) return;
    logger.log('INFO', 'PERSISTENCE', 'the log rotated to a new segment', { details: { event: 'LogRotated', count } });
    publish('LogRotated', { nodeId, count: `${count}` });
  }

  private reportMemory(nowMs: number): void {
    const { nodeId, stores, publish } = this.parts;
    for (const { isShort, definition, engine, share } of stores.byId.values()) {
      if (!isShort) continue;
      const store = definition.name;
      if (!this.shortAtMs.has(store)) {
        publish('MemoryPressure', {
          nodeId,
          store,
          usedBytes: `${engine.usedBytes}`,
          limitBytes: `${share.targetBytes}`,
        });
      }
      this.shortAtMs.set(store, nowMs);
    }
    for (const [store, atMs] of this.shortAtMs) {
      if (nowMs < atMs + EVENT_INTERVAL_MS) continue;
      this.shortAtMs.delete(store);
      publish('MemoryPressureEnded', { nodeId, store });
    }
  }

  /** The history has already merged and logged its incidents. */
  private reportHistories(): void {
    const { nodeId, stores, publish } = this.parts;
    for (const { name, store, cause, partitions, untilMs } of stores.entryHistory?.takeIncidents() ?? []) {
      const fields = { nodeId, store, cause, partitions: `${partitions.length}` };
      if (name === 'HistoryLost') publish(name, { ...fields, untilMs: `${untilMs}` });
      else publish(name, fields);
    }
  }

  private reportReplicas(replicas: readonly ReplicaReport[], nowMs: number): void {
    const { nodeId: primary, logger, publish } = this.parts;
    if (this.catchUps.size > replicas.length) {
      const linked = new Set(replicas.map(({ nodeId }) => nodeId));
      for (const nodeId of this.catchUps.keys()) if (!linked.has(nodeId)) this.catchUps.delete(nodeId);
    }
    for (const { nodeId, catchUps, isSynced } of replicas) {
      const watch = this.catchUps.get(nodeId) ?? new CounterWatch();
      this.catchUps.set(nodeId, watch);
      if (!watch.isDue(catchUps, nowMs) || !isSynced()) continue;
      watch.take(catchUps, nowMs);
      const details = { event: 'ReplicaSynced', target: nodeId };
      logger.log('INFO', 'REPLICATION', `the replicas on ${nodeId} have caught up with this node`, { details });
      publish('ReplicaSynced', { nodeId, primary });
    }
  }
}
