import { decodeClusterTable, encodeTableRequest } from '#libs/control/cluster';
import { otherClusterText } from '#libs/hosts/coordinator-host';
import { unlessMalformed } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import { subjectsOf } from '#libs/protocol/wire';
import { StartError } from '../listeners/ports.js';

/** Without a subscriber, the request fails at once. */
const ANSWER_LIMIT_MS = 500;

/**
 * Rejects with StartError if a cluster with another id already uses this name on this NATS. Must be called before the
 * coordinator subscribes itself, because the first reply counts.
 */
export async function checkClusterName(bus: Bus, cluster: string, clusterId: string, nodeId: string): Promise<void> {
  const holder = await holderOf(bus, cluster, nodeId);
  if (holder !== undefined && holder !== clusterId) throw new StartError(otherClusterText(holder, clusterId));
}

/** Returns the id of the cluster that uses the name, or undefined if none replies or it has no table yet. */
function holderOf(bus: Bus, cluster: string, nodeId: string): Promise<string | undefined> {
  const request = encodeTableRequest({ nodeId, tableVersion: 0, clusterId: '' });
  return new Promise((resolve) => {
    bus.request(subjectsOf(cluster).tableRequest, request, ANSWER_LIMIT_MS, (outcome) =>
      resolve(outcome.ok ? clusterIdOf(outcome.message.payload) : undefined),
    );
  });
}

function clusterIdOf(table: Uint8Array): string | undefined {
  return table.length === 0 ? undefined : unlessMalformed(() => decodeClusterTable(table).clusterId);
}
