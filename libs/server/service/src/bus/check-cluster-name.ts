import {
  type ClusterTable,
  decodeClusterTable,
  encodeTableRequest,
  FULL_STOP_UPGRADE,
  isOldTable,
} from '#libs/control/cluster';
import { otherClusterText } from '#libs/hosts/coordinator-host';
import { unlessMalformed } from '#libs/foundation/kernel';
import type { Bus } from '#libs/foundation/ports';
import { subjectsOf } from '#libs/protocol/wire';
import { StartError } from '../listeners/ports.js';

/** Without a subscriber, the request fails at once. */
const ANSWER_LIMIT_MS = 3000;

/**
 * Rejects with StartError if this name is in use on this NATS by a cluster that is too old to mix with, or whose id is not
 * the configured one. Must be called before the coordinator subscribes itself, because the first reply counts.
 */
export async function checkClusterName(bus: Bus, cluster: string, clusterId: string, nodeId: string): Promise<void> {
  const table = await runningTable(bus, cluster, nodeId);
  if (table === undefined) return;
  if (clusterId !== '' && table.clusterId !== clusterId)
    throw new StartError(otherClusterText(table.clusterId, clusterId));
  if (!isOldTable(table)) return;
  const problem = `an older cluster is running at feature level ${table.featureLevel}, so nothing was changed`;
  throw new StartError(`${problem}: ${FULL_STOP_UPGRADE}`);
}

/** Returns undefined if no coordinator replies, or the one that does has no table yet. */
function runningTable(bus: Bus, cluster: string, nodeId: string): Promise<ClusterTable | undefined> {
  const request = encodeTableRequest({ nodeId, tableVersion: 0, clusterId: '' });
  return new Promise((resolve) => {
    bus.request(subjectsOf(cluster).tableRequest, request, ANSWER_LIMIT_MS, (outcome) =>
      resolve(outcome.ok ? tableIn(outcome.message.payload) : undefined),
    );
  });
}

function tableIn(reply: Uint8Array): ClusterTable | undefined {
  return reply.length === 0 ? undefined : unlessMalformed(() => decodeClusterTable(reply));
}
