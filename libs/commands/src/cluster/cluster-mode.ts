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

/** Like {@link isClusterMode}, regardless of what clients are shown. */
export function isRealCluster(context: GatewayContext): boolean {
  return context.cluster.mode === 'cluster' || refuse(context);
}

function refuse(context: GatewayContext): false {
  failWith(context, 'ERR This instance has cluster support disabled');
  return false;
}
