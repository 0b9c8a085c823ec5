/**
 * Fetches current statistics from the storage nodes, for INFO. The request travels on the same link as the clients'
 * operations, so a node's reply reflects all that were sent to it before. Clients use INFO as a readiness check, so a
 * node that is known to be unreachable is not asked, and a slow one is not awaited for long. The caller chooses whether to
 * wait for a busy node.
 */
import { hcNodestats } from '#libs/commands';
import {
  decodeMemberStats,
  DEFAULT_STORE_ID,
  DEFAULT_STORE_NAME,
  isLive,
  type MemberStats,
} from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import { decodeReply, encodeCommand } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import type { LocalTraces } from '../tracing/local-traces.js';
import type { NodeStats, StorageReports } from './storage-reports.js';

const MAX_WAIT_MS = 500;
/** The nodes are not asked while more than this share of the gateway's operation slots is in use. */
const MAX_SHARE_IN_FLIGHT = 3 / 4;

const FIELDS = {
  commandId: hcNodestats.id,
  flags: consistencyFlags(CONSISTENCY.one),
  database: 0,
  storeId: DEFAULT_STORE_ID,
  flow: undefined,
  offset: 0,
};

export interface NodeStatsRequestsParts extends GatewayBase {
  readonly router: OperationRouter;
  readonly reports: StorageReports;
  readonly localTraces: LocalTraces;
  isSilent(nodeId: string): boolean;
}

export class NodeStatsRequests {
  constructor(private readonly parts: NodeStatsRequestsParts) {}

  /**
   * Calls back once, possibly before it returns. A node that has not replied is reported from its last heartbeat. The
   * others describe the databases of `store`.
   */
  fetch(waitsWhileBusy: boolean, onStats: (stats: NodeStats) => void, store = DEFAULT_STORE_NAME): void {
    const { router, reports, clock, timers, extensions, guard } = this.parts;
    const partitions = this.partitionsToAsk();
    const { count, capacity } = router.operations;
    const isLoaded = count + partitions.size > capacity * MAX_SHARE_IN_FLIGHT;
    if (partitions.size === 0 || isLoaded) return onStats(reports.current());
    const storeId = this.parts.stores().find(({ name }) => name === store)?.id ?? DEFAULT_STORE_ID;
    const buffer = encodeCommand(storeId === DEFAULT_STORE_ID ? [hcNodestats.name] : [hcNodestats.name, `${storeId}`]);
    const fresh = new Map<string, MemberStats>();
    let missing = partitions.size;
    const finish = (): void => {
      missing = 0;
      timer.cancel();
      onStats(new Map([...reports.current(), ...fresh]));
    };
    // The router's deadline bounds the wait, because it answers each operation.
    const onLate = (): void => {
      const late = [...partitions.keys()].filter((nodeId) => !fresh.has(nodeId));
      if (!waitsWhileBusy || extensions.extensionFor(late, clock.monotonicMs()) === 0) return finish();
      timer = timers.after(MAX_WAIT_MS, onLate);
    };
    let timer = timers.after(MAX_WAIT_MS, onLate);
    const sink: ReplySink = {
      failsFast: true,
      onReply: (_position, reply, offset, length) => {
        if (missing === 0) return;
        guard(() => addReply(fresh, reply.subarray(offset, offset + length), storeId));
        if (--missing === 0) finish();
      },
    };
    const nowMs = clock.monotonicMs();
    // Monitoring tools poll INFO, so it does not ask the sampler.
    const { current } = this.parts.localTraces;
    const trace = current?.context && current.nextOperations();
    for (const partition of partitions.values()) {
      Object.assign(router.fields, FIELDS, { trace, buffer, length: buffer.length });
      router.send(sink, 0, partition, nowMs);
    }
  }

  /** Returns one partition of each node that can reply, by node id. */
  private partitionsToAsk(): ReadonlyMap<string, number> {
    const { router, isSilent } = this.parts;
    const { routing, routes } = router;
    const partitions = new Map<string, number>();
    if (routing === undefined) return partitions;
    for (const [index, { nodeId, status }] of routing.nodes.entries()) {
      if (!isLive(status) || isSilent(nodeId)) continue;
      const partition = routing.partitionsOf(index).find((each) => !routes.isHeld(each));
      if (partition !== undefined) partitions.set(nodeId, partition);
    }
    return partitions;
  }
}

/** Ignores an error reply. */
function addReply(stats: Map<string, MemberStats>, reply: Uint8Array, describedStoreId: number): void {
  const value = decodeReply(reply);
  const [nodeId, encoded] = Array.isArray(value) ? value : [];
  if (nodeId instanceof Uint8Array && encoded instanceof Uint8Array) {
    stats.set(latin1Text(nodeId, 0, nodeId.length), { ...decodeMemberStats(encoded), describedStoreId });
  }
}
