import { hcAwaitothers, hcAwaitreplicas } from '#libs/commands';
import { DEFAULT_STORE_ID } from '#libs/control/cluster';
import { BOUNDS, type Task, waitFor } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { encodeCommand, RespError } from '#libs/protocol/resp';
import type { CommandSplitter } from '../../routing/command-splitter.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { GatewayOptions } from '../../context/options.js';
import { ReplicaWait } from './replica-wait.js';
import type { PartitionsByStore } from '../../sessions/written-partitions.js';
import type { LocalTraces } from '../../tracing/local-traces.js';

/** `error` is set if CLIENT UNBLOCK has asked for an error reply. */
export type OnReached = (reached: number, error?: string) => void;

/** The share of the operations in flight that WAIT may use. Further requests are delayed. */
const SHARE_IN_FLIGHT = 1 / 4;

/**
 * Runs WAIT. It polls the primaries of the client's writes, each time for less than the request timeout, until enough replicas
 * have them or the client's timeout ends. The connection executes nothing meanwhile, as in Redis.
 */
export class ReplicaWaits {
  private readonly waits = new Set<ReplicaWait>();
  private asking = 0;

  constructor(
    private readonly router: OperationRouter,
    private readonly splitter: CommandSplitter,
    private readonly clock: Clock,
    private readonly options: GatewayOptions,
    private readonly localTraces: LocalTraces,
  ) {}

  get count(): number {
    return this.waits.size;
  }

  /** Returns the number of replicas, or throws the error that CLIENT UNBLOCK has asked for. */
  *run(session: GatewaySession, replicas: number, timeoutMs: number): Task<number> {
    const outcome = yield* waitFor<number | string>((done) =>
      this.begin(session, replicas, timeoutMs, (reached, error) => done(error ?? reached)),
    );
    if (typeof outcome === 'string') throw new RespError(outcome);
    return outcome;
  }

  /**
   * Calls `onReached` once with the number of replicas, possibly before it returns. With `ignored`, even if it is empty,
   * the wait checks all writes again, and does not count the nodes with those ids.
   */
  begin(
    session: GatewaySession,
    replicas: number,
    timeoutMs: number,
    onReached: OnReached,
    ignored?: readonly string[],
  ): void {
    const written = ignored === undefined ? session.written : undefined;
    const asked = written?.toAsk(replicas) ?? session.written?.all();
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
    wait.trace = this.localTraces.current;
    if (ignored !== undefined) wait.ignored = ignored;
    this.waits.add(wait);
    const interrupt = (text?: string): boolean => {
      error = text;
      wait.deadlineMs = 0;
      return true;
    };
    session.wait = { isWaiting: true, interrupt };
    this.ask(wait, nowMs);
  }

  /** Repeats the requests that are due. Ends the waits that have timed out, or all if the gateway is stopping. */
  step(nowMs: number, isStopping: boolean): void {
    for (const wait of this.waits) {
      if (wait.flow.client.isClosed) this.waits.delete(wait);
      else if (wait.isAsking) continue;
      else if (isStopping || nowMs >= wait.deadlineMs) this.finish(wait);
      else if (nowMs >= wait.askedAtMs + BOUNDS.replicaWaitDelayMs) this.ask(wait, nowMs);
    }
  }

  /** A connection without writes to an existing store waits for all of its selected store. */
  private storesOf({ storeId }: GatewaySession, asked: PartitionsByStore = new Map()): ReplicaWait['stores'] {
    const stores = this.router.routing?.table.stores ?? [];
    const written = [...asked].filter(([id]) => stores.some((store) => store.id === id));
    return written.length === 0 ? [[storeId, undefined]] : written;
  }

  /** WAIT uses separate frames, because a frame takes up its link's credit until all its operations are answered. */
  private ask(wait: ReplicaWait, nowMs: number): void {
    const { router, splitter, options } = this;
    const { routing } = router;
    const nodes = routing?.nodes.length ?? 0;
    if (routing === undefined || this.asking * nodes > router.operations.capacity * SHARE_IN_FLIGHT) return;
    if (wait.flow.isDeferring) return;
    const sliceMs = Math.max(1, Math.floor(Math.min(options.requestTimeoutMs / 2, wait.deadlineMs - nowMs)));
    const row = wait.ignored.length === 0 ? hcAwaitreplicas : hcAwaitothers;
    const command = encodeCommand([row.name, String(wait.replicas), String(sliceMs), ...wait.ignored]);
    router.flush();
    this.asking++;
    wait.beginToAsk(nowMs);
    const trace = wait.trace?.nextOperations();
    const existing = wait.stores.filter(([id]) => routing.table.stores.some((store) => store.id === id));
    wait.stores.forEach((asked, position) => {
      // A dropped store would never answer.
      const [storeId, partitions] = existing.includes(asked)
        ? asked
        : (existing.at(0) ?? [DEFAULT_STORE_ID, undefined]);
      router.prepare(row.id, 0, storeId, 0, wait.flow);
      router.setCommand(command);
      router.setCaller(trace);
      splitter.sendToAll({ command: row, sink: wait, position, startedMs: nowMs }, partitions);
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
