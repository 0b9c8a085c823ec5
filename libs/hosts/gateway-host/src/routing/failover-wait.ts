/**
 * Decides which operations wait for a failover or for the bus.
 * An operation waits only if the cluster can recover by itself. See "Retries and fencing" in docs/internals/architecture.md.
 */
import { NO_NODE, type RoutingTable } from '#libs/control/cluster';
import type { Bus } from '#libs/foundation/ports';
import { CONSISTENCY, consistencyOf } from '#libs/protocol/wire';
import { ReplicaGaps } from './replica-gaps.js';

/** After this gateway has reconnected to the bus, storage nodes get this long to do the same. */
const RECONNECT_GRACE_MS = 10_000;

export class FailoverWait {
  /** How often an operation's timeout has been restarted. */
  restarts = 0;
  readonly gaps = new ReplicaGaps();
  private routing: RoutingTable | undefined;
  private isStopped = false;
  private disconnectedAtMs: number | undefined;
  private reconnectedAtMs = -Infinity;

  constructor(
    private readonly bus: Pick<Bus, 'status'>,
    private readonly isStandalone: boolean,
    readonly maxPauseMs: () => number,
  ) {}

  get isOn(): boolean {
    return this.routing !== undefined && !this.isStandalone && !this.isStopped && this.maxPauseMs() > 0;
  }

  onTable(routing: RoutingTable): void {
    this.routing = routing;
    this.gaps.onTable(routing);
  }

  onDisconnect(nowMs: number): void {
    this.disconnectedAtMs ??= nowMs;
  }

  onReconnect(nowMs: number): void {
    this.disconnectedAtMs = undefined;
    this.reconnectedAtMs = nowMs;
  }

  /** A gateway that is stopping waits for no failover. */
  stop(): void {
    this.isStopped = true;
  }

  /** Whether the shard can be expected to have a reachable primary soon. */
  expects(storeId: number, partition: number, nowMs: number): boolean {
    const { routing, bus } = this;
    if (!this.isOn || routing === undefined || bus.status === 'closed') return false;
    if (bus.status !== 'connected') return nowMs < (this.disconnectedAtMs ?? nowMs) + this.maxPauseMs();
    if (this.gaps.errorOf(partition) !== undefined) return false;
    if (nowMs < this.reconnectedAtMs + RECONNECT_GRACE_MS && routing.servingOf[partition] !== NO_NODE) return true;
    const { stores } = routing.table;
    const factor = stores.find(({ id }) => id === storeId)?.replicas ?? 1;
    // Stores with the same replication factor fail over together.
    const needsMajority = stores.some(({ replicas, failover }) => replicas === factor && failover === 'safe');
    return this.hasOwners(partition, factor, needsMajority);
  }

  /** Whether an operation that got NOREPLICAS can reach its level with the owners that are up. */
  expectsQuorum(storeId: number, partition: number, flags: number): boolean {
    const store = this.routing?.table.stores.find(({ id }) => id === storeId);
    const level = consistencyOf(flags);
    if (store === undefined || (level === CONSISTENCY.store ? store.consistency : level) === 'all') return false;
    return level !== CONSISTENCY.all && this.hasOwners(partition, store.replicas, true);
  }

  private hasOwners(partition: number, factor: number, needsMajority: boolean): boolean {
    const routing = this.routing as RoutingTable;
    const owners = routing.ownersOf(partition).slice(0, factor);
    const up = owners.filter((node) => routing.reachable[node] === 1).length;
    return owners.length > 1 && (needsMajority ? 2 * up > owners.length : up > 0);
  }
}
