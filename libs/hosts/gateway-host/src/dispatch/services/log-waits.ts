/**
 * WAITAOF. A round first waits as WAIT does, which also orders it after the client's writes, and then asks the owners of the
 * written partitions to sync their logs. WAIT does not say which replicas have the writes, so each replica that fails to sync
 * is taken for one of them. If too few remain, a second pass counts and syncs without the nodes that failed.
 */
import type { Procedure, SyncedLogs } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { allTasks, BOUNDS, errorText, latin1Bytes, type Task, waitFor } from '#libs/foundation/kernel';
import type { LoggingNodes } from '../../admin/storage-reports.js';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplicaWaits } from './replica-waits.js';

const RETRY_MS = 100;
const NO_LOG = 'ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.';

export interface LogWaitsParts extends GatewayBase {
  readonly waits: ReplicaWaits;
  logging(): LoggingNodes;
}

/** The node indexes of a partition's primary, and of the replicas that one store has there. */
interface Owners {
  readonly primary: number;
  readonly replicas: readonly number[];
}

interface Synced extends SyncedLogs {
  /** The ids of the owners that have not synced. */
  readonly failed: readonly string[];
}

export class LogWaits {
  constructor(private readonly parts: LogWaitsParts) {}

  /** A string is the text of an error. The last sync may end up to the request timeout after `timeoutMs`. */
  *run(
    procedure: Procedure,
    session: GatewaySession,
    wanted: SyncedLogs,
    timeoutMs: number,
  ): Task<SyncedLogs | string> {
    const { waits, logging, lifecycle, options, routing } = this.parts;
    const { monotonicMs, pause } = procedure.caller;
    if (routing() === undefined) return errorText('CLUSTER_DOWN');
    let endMs = monotonicMs() + Math.min(timeoutMs === 0 ? Infinity : timeoutMs, BOUNDS.maxReplicaWaitMs);
    /** Set if CLIENT UNBLOCK has asked for an error reply. */
    let error: string | undefined;
    const interrupt = (text?: string): boolean => {
      [error, endMs] = [text, 0];
      return true;
    };
    const isOver = (): boolean => lifecycle.isStopping || monotonicMs() >= endMs;
    const leftMs = (): number => Math.max(1, endMs - monotonicMs());
    for (; ; procedure.check()) {
      if (wanted.local > 0 && (logging() === 'none' || logging() === 'some')) return NO_LOG;
      const before = routing();
      const request = {
        replicas: wanted.replicas,
        timeoutMs: leftMs(),
        ignored: wanted.replicas === 0 ? undefined : [],
      };
      const [reached, unblocked] = yield* waits.reach(session, request);
      if (reached < wanted.replicas || unblocked !== undefined) interrupt(unblocked);
      session.wait = { isWaiting: true, interrupt };
      const possible = Math.min(reached, wanted.replicas);
      let synced = yield* this.sync(session, possible === 0 ? 0 : reached, before);
      if (synced.replicas < possible && !lifecycle.isStopping) {
        const current = routing() as RoutingTable;
        const ignored = synced.failed;
        if (ignored.length > 0 || current !== before) {
          const shortMs = Math.min(leftMs(), options.requestTimeoutMs / 2);
          // This wait is short, and CLIENT UNBLOCK must end the whole command.
          const [others] = yield* waits.reach(session, { replicas: possible, timeoutMs: shortMs, ignored, interrupt });
          session.wait = { isWaiting: true, interrupt };
          if (others > synced.replicas) synced = yield* this.sync(session, others, current, ignored);
        }
      }
      const isReached = synced.local >= wanted.local && synced.replicas >= wanted.replicas;
      if (!isReached && !isOver()) yield* pause(Math.max(0, Math.min(RETRY_MS, endMs - monotonicMs())));
      session.wait = undefined;
      if (isReached || isOver()) return error ?? synced;
    }
  }

  /** `reached` was counted without `ignored`. It is void if the table is no longer `counted`, because owners may differ. */
  private *sync(
    session: GatewaySession,
    reached: number,
    counted: RoutingTable | undefined,
    ignored: readonly string[] = [],
  ): Task<Synced> {
    const { ports, options, subjects } = this.parts;
    const routing = this.parts.routing() as RoutingTable;
    const isIgnored = (node: number): boolean => ignored.includes(routing.nodes[node]?.nodeId);
    const owners = ownersOfWrites(routing, session, reached > 0).map(({ primary, replicas }) => ({
      primary,
      replicas: replicas.filter((node) => !isIgnored(node)),
    }));
    const nodes = new Set(owners.flatMap(({ primary, replicas }) => [primary, ...replicas]));
    const request = latin1Bytes(routing.table.clusterId);
    const ask = (node: number): Task<number[]> =>
      waitFor((done) =>
        ports.data.request(subjects.syncLog(routing.nodes[node].nodeId), request, options.requestTimeoutMs, (outcome) =>
          done(outcome.ok && outcome.message.payload[0] === 1 ? [node] : []),
        ),
      );
    const replies = yield* allTasks(
      [...nodes].filter((node) => routing.reachable[node] === 1 && !isIgnored(node)).map(ask),
    );
    const synced = new Set(replies.flat());
    const failed = routing.nodes.filter((_, node) => nodes.has(node) && !synced.has(node)).map(({ nodeId }) => nodeId);
    return { ...countSynced(owners, synced, routing === counted ? reached : 0), failed };
  }
}

/** As for WAIT, a connection that has written to no existing store gets the answer for the whole store that it has selected. */
function ownersOfWrites(routing: RoutingTable, session: GatewaySession, withReplicas: boolean): Owners[] {
  const { stores } = routing.table;
  const written = session.written?.all();
  const used = stores.filter(({ id }) => written?.has(id) === true);
  const owners: Owners[] = [];
  for (const store of used.length > 0 ? used : stores.filter(({ id }) => id === session.storeId)) {
    const partitions = written?.get(store.id);
    for (let partition = 0; partition < routing.partitionCount; partition++) {
      if (partitions?.has(partition) === false) continue;
      const primary = routing.primaryOf[partition];
      const holders = withReplicas ? routing.ownersOf(partition).slice(0, store.replicas) : [];
      owners.push({ primary, replicas: holders.filter((node) => node !== primary) });
    }
  }
  return owners;
}

function countSynced(owners: readonly Owners[], synced: ReadonlySet<number>, reached: number): SyncedLogs {
  const failed = owners.reduce(
    (most, { replicas }) => Math.max(most, replicas.filter((node) => !synced.has(node)).length),
    0,
  );
  return { local: Number(owners.every(({ primary }) => synced.has(primary))), replicas: Math.max(0, reached - failed) };
}
