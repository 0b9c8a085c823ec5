/**
 * Drives the switch of stores to their requested replication factors. It begins once the owners have copied the
 * stores, and ends when all are ready or time runs out. No partition is served meanwhile, so failed attempts back off.
 */
import {
  type ClusterTable,
  hasRaisingStore,
  type HeartbeatOf,
  switchObstacle,
  switchTimeMs,
} from '#libs/control/cluster';
import { backoffMs } from '#libs/foundation/kernel';
import type { LimitedLog } from '../context/limited-log.js';
import type { StateManager } from '../state/state-manager.js';

/** The longest pause of service. It grows with each attempt that times out, so that a slow cluster succeeds too. */
const FIRST_TIMEOUT_MS = 3_000;
const MAX_TIMEOUT_MS = 12_000;
/** The wait after a failed attempt, in heartbeat intervals. It doubles with each one. */
const FIRST_RETRY_HEARTBEATS = 4;
const MAX_RETRY_HEARTBEATS = 120;

export interface FactorSwitchesParts {
  readonly stateManager: StateManager;
  readonly heartbeatOf: HeartbeatOf;
  readonly heartbeatMs: number;
  readonly log: LimitedLog;
}

export class FactorSwitches {
  /** The switch in progress, and when this leader first saw it. */
  private attempt: { readonly epoch: number; readonly sinceMs: number } | undefined;
  private timeoutMs = FIRST_TIMEOUT_MS;
  private retries = 0;
  private retryAtMs = 0;

  constructor(private readonly parts: FactorSwitchesParts) {}

  /** Call this on the leader, periodically and when a storage node reports that it is ready. */
  advance(nowMs: number): void {
    const { stateManager, heartbeatOf } = this.parts;
    const { table } = stateManager.state;
    if (table === undefined) return;
    if (this.attempt !== undefined && this.attempt.epoch !== table.switchEpoch) this.backOff(nowMs);
    if (table.switchEpoch !== undefined) return this.finish(table, table.switchEpoch, nowMs);
    if (!hasRaisingStore(table)) {
      this.timeoutMs = FIRST_TIMEOUT_MS;
      this.retries = 0;
    } else if (nowMs >= this.retryAtMs && switchObstacle(table, heartbeatOf) === undefined) {
      stateManager.apply({ type: 'BeginFactorSwitch' });
      const epoch = stateManager.state.table?.switchEpoch;
      if (epoch !== undefined) this.attempt = { epoch, sinceMs: nowMs };
    }
  }

  private finish(table: ClusterTable, epoch: number, nowMs: number): void {
    const { stateManager, heartbeatOf, log } = this.parts;
    const { sinceMs } = (this.attempt ??= { epoch, sinceMs: nowMs });
    const atMs = switchTimeMs(table, heartbeatOf);
    if (atMs === undefined) {
      if (nowMs - sinceMs < this.timeoutMs || !stateManager.apply({ type: 'AbortFactorSwitch', epoch }).ok) return;
      this.timeoutMs = Math.min(this.timeoutMs + FIRST_TIMEOUT_MS, MAX_TIMEOUT_MS);
      return;
    }
    if (!stateManager.apply({ type: 'FinishFactorSwitch', epoch, atMs }).ok) return;
    this.attempt = undefined;
    for (const { name, replicas, raisingTo } of table.stores) {
      if (raisingTo === undefined) continue;
      log.log(
        'INFO',
        'REPLICATION',
        `the replication factor of store "${name}" rises from ${replicas} to ${raisingTo}`,
      );
    }
  }

  private backOff(nowMs: number): void {
    this.attempt = undefined;
    const { heartbeatMs, log } = this.parts;
    const retryMs = backoffMs(this.retries++, FIRST_RETRY_HEARTBEATS * heartbeatMs, MAX_RETRY_HEARTBEATS * heartbeatMs);
    this.retryAtMs = nowMs + retryMs;
    const message = 'the switch to higher replication factors timed out or was interrupted, and will be repeated';
    log.log('WARN', 'REPLICATION', message, { details: { retryMs } });
  }
}
