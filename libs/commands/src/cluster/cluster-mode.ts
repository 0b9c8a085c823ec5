import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import type { ClusterView } from '../context/cluster-view.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';

/**
 * Returns true if the gateway presents itself as a Redis Cluster node. Otherwise, writes the error that makes cluster
 * clients fall back to a plain connection.
 */
export function isClusterMode(context: GatewayContext): boolean {
  const { mode, chosenMode = mode } = context.cluster;
  return chosenMode === 'cluster' || refuse(context);
}

/** Like {@link isClusterMode}, for the commands from which clients conclude that they must route by slot. */
export function announcesSlots(context: GatewayContext): boolean {
  return context.cluster.emulatedRole === undefined ? isClusterMode(context) : refuse(context);
}

/** Like {@link announcesSlots}, for CLUSTER NODES. StackExchange.Redis takes any server that answers it for a cluster. */
export function announcesNodes(context: GatewayContext): boolean {
  return looksLikeOwnServer(context) ? refuse(context) : announcesSlots(context);
}

/** Whether the client is confined, and so expects a plain Redis of its own unless the operator has chosen a mode. */
function looksLikeOwnServer({ cluster, session }: GatewayContext): boolean {
  return session.ownStore !== undefined && cluster.chosenMode === undefined && cluster.isClusterPort !== true;
}

/** Like {@link isClusterMode}, regardless of what clients are shown. */
export function isRealCluster(context: GatewayContext): boolean {
  return context.cluster.mode === 'cluster' || refuse(context);
}

/**
 * Returns the mode that INFO and HELLO report to this client. A Redis Cluster has only database 0, so a tool that saw
 * `cluster` would leave the database or store that it has selected, and then change the wrong keys.
 */
export function modeShownTo(context: GatewayContext): ClusterView['mode'] {
  if (looksLikeOwnServer(context)) return 'standalone';
  const { cluster, session } = context;
  const { database, missingDatabase, store, ownStore = DEFAULT_STORE_NAME } = session;
  const hasLeftDefault = database !== 0 || missingDatabase !== undefined || store !== ownStore;
  return hasLeftDefault && cluster.isClusterPort !== true ? 'standalone' : (cluster.shownMode ?? cluster.mode);
}

function refuse(context: GatewayContext): false {
  failWith(context, 'ERR This instance has cluster support disabled');
  return false;
}
