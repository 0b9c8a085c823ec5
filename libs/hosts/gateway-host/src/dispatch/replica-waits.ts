import { hcAwaitreplicas } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { encodeCommand } from '#libs/protocol/resp';
import type { CommandPlanner } from './command-planner.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewayOptions } from '../context/options.js';
import { ReplicaWait } from './replica-wait.js';
import type { PartitionsByStore } from '../sessions/written-partitions.js';

/** `error` is set if CLIENT UNBLOCK has asked for an error reply. */
export type OnReached = (reached: number, error?: string) => void;

/** The part of the operations in flight that may belong to WAIT; further ones are asked a little later. */
const SHARE_IN_FLIGHT = 1 / 4;

/**
 * WAIT of clients. The primaries of what a connection has written are asked, each time for less than the request deadline, until
 * enough replicas have it or the client's time is over. Meanwhile the connection executes nothing, as in Redis.
 */
export class ReplicaWaits {
  private readonly waits = new Set<ReplicaWait>();
  private asking = 0;

  constructor(
    private readonly router: OperationRouter,
    private readonly planner: CommandPlanner,
    private readonly clock: Clock,
    private readonly options: GatewayOptions,
  ) {}

  get count(): number {
    return this.waits.size;
  }

  /** `onReached` hears once how many replicas have it, possibly before this returns. */
  begin(session: GatewaySession, replicas: number, timeoutMs: number, onReached: OnReached): void {
    const { written } = session;
    const asked = written?.toAsk(replicas);
    if (written !== undefined && asked?.size === 0) return onReached(written.settle(Infinity));
    const nowMs = this.clock.monotonicMs();
    let error: string | undefined;
    const wait = new ReplicaWait(
      this.storesOf(session, asked),
      replicas,
      nowMs + Math.min(timeoutMs === 0 ? Infinity : timeoutMs, BOUNDS.maxReplicaWaitMs),
      session.flow,
      (reached) => {
        session.wait = undefined;
        onReached(written === undefined ? reached : written.settle(reached), error);
      },
      (answered) => this.onAnswered(answered),
    );
    this.waits.add(wait);
    const interrupt = (text?: string): boolean => {
      error = text;
      wait.deadlineMs = 0;
      return true;
    };
    session.wait = { isWaiting: true, interrupt };
    this.ask(wait, nowMs);
  }

  /** Asks again where it is time to, and answers those whose time is over, or all where the gateway stops. */
  step(nowMs: number, isStopping: boolean): void {
    for (const wait of this.waits) {
      if (wait.flow.client.isClosed) this.waits.delete(wait);
      else if (wait.isAsking) continue;
      else if (isStopping || nowMs >= wait.deadlineMs) this.finish(wait);
      else if (nowMs >= wait.askedAtMs + BOUNDS.replicaWaitPauseMs) this.ask(wait, nowMs);
    }
  }

  /** A connection that has written nothing, or only to stores that are gone, hears of the whole store that it has selected. */
  private storesOf({ storeId }: GatewaySession, asked: PartitionsByStore = new Map()): ReplicaWait['stores'] {
    const stores = this.router.routing?.table.stores ?? [];
    const written = [...asked].filter(([id]) => stores.some((store) => store.id === id));
    return written.length === 0 ? [[storeId, undefined]] : written;
  }

  /** In frames of its own: a frame is kept until all its operations are answered, and counts against the link until then. */
  private ask(wait: ReplicaWait, nowMs: number): void {
    const { router, planner, options } = this;
    const { routing } = router;
    const nodes = routing?.nodes.length ?? 0;
    if (routing === undefined || this.asking * nodes > router.operations.capacity * SHARE_IN_FLIGHT) return;
    if (wait.flow.isDeferring) return;
    const sliceMs = Math.max(1, Math.floor(Math.min(options.requestTimeoutMs / 2, wait.deadlineMs - nowMs)));
    const command = encodeCommand([hcAwaitreplicas.name, String(wait.replicas), String(sliceMs)]);
    router.flush();
    this.asking++;
    wait.beginToAsk(nowMs);
    wait.stores.forEach(([storeId, partitions], position) => {
      Object.assign(router.fields, { commandId: hcAwaitreplicas.id, flags: 0, database: 0, storeId, trace: undefined });
      Object.assign(router.fields, { buffer: command, offset: 0, length: command.length });
      router.deferred.join(wait.flow);
      const operation = { command: hcAwaitreplicas, sink: wait, position, writer: undefined };
      planner.planAll({ ...operation, version: 2, startedMs: nowMs }, routing, partitions);
    });
    router.flush();
  }

  private onAnswered(wait: ReplicaWait): void {
    this.asking--;
    if (wait.reached >= wait.replicas && this.waits.has(wait)) this.finish(wait);
  }

  private finish(wait: ReplicaWait): void {
    this.waits.delete(wait);
    wait.finish(wait.reached);
  }
}
