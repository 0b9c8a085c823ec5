import { type ClientWait, hcAwaitothers, hcAwaitreplicas } from '#libs/commands';
import { DEFAULT_STORE_ID } from '#libs/control/cluster';
import { BOUNDS, type Task, waitFor } from '#libs/foundation/kernel';
import { encodeCommand, RespError } from '#libs/protocol/resp';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { CommandSplitter } from '../../routing/command-splitter.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import { ReplicaWait } from './replica-wait.js';
import type { PartitionsByStore } from '../../sessions/written-partitions.js';
import type { LocalTraces } from '../../tracing/local-traces.js';

export interface WaitRequest {
  readonly replicas: number;
  readonly timeoutMs: number;
  /** If this is set, even to an empty list, the wait checks all writes again, and does not count the nodes with these ids. */
  readonly ignored?: readonly string[] | undefined;
  /** Takes CLIENT UNBLOCK instead of the wait. */
  readonly interrupt?: ClientWait['interrupt'];
}

/** `error` is set if CLIENT UNBLOCK has asked for an error reply. */
type Reached = readonly [replicas: number, error?: string | undefined];

/** The share of the operations in flight that WAIT may use. Further requests are delayed. */
const SHARE_IN_FLIGHT = 1 / 4;

export interface ReplicaWaitsParts extends GatewayBase {
  readonly router: OperationRouter;
  readonly splitter: CommandSplitter;
  readonly localTraces: LocalTraces;
}

/**
 * Runs WAIT. It polls the primaries of the client's writes, each time for less than the request timeout, until enough replicas
 * have them or the client's timeout ends. The connection executes nothing meanwhile, as in Redis.
 */
export class ReplicaWaits {
  /** Each with the function that resumes its command. */
  private readonly waits = new Map<ReplicaWait, () => void>();
  private asking = 0;

  constructor(private readonly parts: ReplicaWaitsParts) {}

  get count(): number {
    return this.waits.size;
  }

  /** Returns the number of replicas, or throws the error that CLIENT UNBLOCK has asked for. */
  *run(session: GatewaySession, replicas: number, timeoutMs: number): Task<number> {
    const [reached, error] = yield* this.reach(session, { replicas, timeoutMs });
    if (error !== undefined) throw new RespError(error);
    return reached;
  }

  *reach(session: GatewaySession, { replicas, timeoutMs, ignored, interrupt }: WaitRequest): Task<Reached> {
    const written = ignored === undefined ? session.written : undefined;
    const asked = written?.toAsk(replicas) ?? session.written?.all();
    if (written !== undefined && asked?.size === 0) return [written.settle(Infinity)];
    const nowMs = this.parts.clock.monotonicMs();
    const deadlineMs = nowMs + Math.min(timeoutMs === 0 ? Infinity : timeoutMs, BOUNDS.maxReplicaWaitMs);
    const wait = new ReplicaWait(this.storesOf(session, asked), replicas, deadlineMs, session.flow, this.onAnswered);
    wait.trace = this.parts.localTraces.current;
    if (ignored !== undefined) wait.ignored = ignored;
    session.wait = { isWaiting: true, interrupt: interrupt ?? wait.interrupt };
    yield* waitFor((done) => {
      this.waits.set(wait, done);
      this.ask(wait, nowMs);
    });
    session.wait = undefined;
    return [written?.settle(wait.reached) ?? wait.reached, wait.error];
  }

  /** Repeats the requests that are due. Ends the waits that have timed out, or all if the gateway is stopping. */
  step(nowMs: number, isStopping: boolean): void {
    for (const wait of this.waits.keys()) {
      if (wait.flow.client.isClosed) this.waits.delete(wait);
      else if (wait.isAsking) continue;
      else if (isStopping || nowMs >= wait.deadlineMs) this.finish(wait);
      else if (nowMs >= wait.askedAtMs + BOUNDS.replicaWaitDelayMs) this.ask(wait, nowMs);
    }
  }

  /** A connection without writes to an existing store waits for all of its selected store. */
  private storesOf({ storeId }: GatewaySession, asked: PartitionsByStore = new Map()): ReplicaWait['stores'] {
    const stores = this.parts.routing()?.table.stores ?? [];
    const written = [...asked].filter(([id]) => stores.some((store) => store.id === id));
    return written.length === 0 ? [[storeId, undefined]] : written;
  }

  /** WAIT uses separate frames, because a frame takes up its link's credit until all its operations are answered. */
  private ask(wait: ReplicaWait, nowMs: number): void {
    const { router, splitter, options } = this.parts;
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

  private readonly onAnswered = (wait: ReplicaWait): void => {
    this.asking--;
    if (wait.reached >= wait.replicas) this.finish(wait);
  };

  private finish(wait: ReplicaWait): void {
    const resume = this.waits.get(wait);
    this.waits.delete(wait);
    resume?.();
  }
}
