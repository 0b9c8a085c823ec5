/**
 * Decides when to check whether a temporary search index has expired. The storage nodes know how long it has been idle, and
 * are asked only when it could have. As in Redis, the idle time is not stored, so it begins again after a restart.
 */
import { IndexExpiry, maxIdleMsOf, type Procedure, settled } from '#libs/commands';
import { isLive, type RoutingTable, type TableIndex, type TableStore } from '#libs/control/cluster';
import { startTask, type Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { GatewayBase } from '../context/gateway-base.js';

const TICK_INTERVAL_MS = 250;
const RETRY_DELAY_MS = 10_000;

export interface TemporaryIndexesParts extends GatewayBase {
  /** Returns a procedure of the gateway's own in a store. */
  procedureIn(store: TableStore): Procedure;
}

interface Watched {
  store: TableStore;
  index: TableIndex;
  checkAtMs: number;
}

export class TemporaryIndexes {
  /** By store id, name and period. */
  private watched = new Map<string, Watched>();
  private routing: RoutingTable | undefined;
  /** The sum of the epochs, which grows with each new primary, and when it last did. */
  private epochs = -1;
  private steadySinceMs = 0;
  private tickAtMs = 0;
  private isChecking = false;

  constructor(private readonly parts: TemporaryIndexesParts) {}

  tick(nowMs: number): void {
    if (nowMs < this.tickAtMs) return;
    this.tickAtMs = nowMs + TICK_INTERVAL_MS;
    this.follow(nowMs);
    if (this.isChecking || this.watched.size === 0) return;
    // A second gateway would do no harm, but would repeat the work.
    const first = this.routing?.nodes.find(({ role, status }) => role === 'gateway' && isLive(status));
    if (first?.nodeId !== this.parts.options.nodeId) return;
    this.isChecking = true;
    startTask(this.checkAll(nowMs), () => (this.isChecking = false));
  }

  private follow(nowMs: number): void {
    const routing = this.parts.routing();
    if (routing === undefined || routing === this.routing) return;
    this.routing = routing;
    let epochs = 0;
    for (const epoch of routing.epochOf) epochs += epoch;
    if (epochs !== this.epochs) [this.epochs, this.steadySinceMs] = [epochs, nowMs];
    const known = this.watched;
    this.watched = new Map();
    for (const store of routing.table.stores) {
      for (const index of store.indexes ?? []) {
        const maxIdleMs = maxIdleMsOf(index);
        if (maxIdleMs === undefined) continue;
        const id = `${store.id} ${maxIdleMs} ${index.name}`;
        this.watched.set(id, Object.assign(known.get(id) ?? { checkAtMs: nowMs + maxIdleMs }, { store, index }));
      }
    }
  }

  private readonly steadyMs = (): number => {
    const nowMs = this.parts.clock.monotonicMs();
    this.follow(nowMs);
    return nowMs - this.steadySinceMs;
  };

  private *checkAll(nowMs: number): Task {
    const { procedureIn, clock, logger } = this.parts;
    for (const [id, watched] of this.watched) {
      const { store, index, checkAtMs } = watched;
      if (nowMs < checkAtMs || !this.watched.has(id)) continue;
      const result = yield* settled(new IndexExpiry(procedureIn(store), index, this.steadyMs).run());
      watched.checkAtMs = clock.monotonicMs() + (result instanceof RespError ? RETRY_DELAY_MS : result);
      const details = { store: store.name, index: index.name };
      if (result === 0) logger.log('INFO', 'GATEWAY', 'a temporary index has expired, with its documents', { details });
      else if (result instanceof RespError)
        logger.log('WARN', 'GATEWAY', `a temporary index cannot expire yet: ${result.message}`, { details });
    }
  }
}
