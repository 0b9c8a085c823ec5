/** A storage node's cluster port is a member of its own: a gateway without REST, whose id is derived from the node's. */
import type { ClusterTable, TableNode } from './cluster-table.js';

const SUFFIX = '--port';

/** The entry among a table's settings that exists while the gateways are configured with a login. It configures nothing. */
export const GATEWAY_LOGIN_PATH = 'security.gateway_login';

export function hasGatewayLogin({ settings }: Pick<ClusterTable, 'settings'>): boolean {
  return settings.some(({ path }) => path === GATEWAY_LOGIN_PATH);
}

export function portIdOf(storageNodeId: string): string {
  return storageNodeId + SUFFIX;
}

/** Returns the id of the storage node whose cluster port this member is, or undefined for any other member. */
export function storageIdOf({
  nodeId,
  role,
  endpoints,
}: Pick<TableNode, 'nodeId' | 'role' | 'endpoints'>): string | undefined {
  const isPort = role === 'gateway' && endpoints.httpPort === 0 && nodeId.endsWith(SUFFIX);
  return isPort ? nodeId.slice(0, -SUFFIX.length) : undefined;
}

/** Returns the cluster port in the process of a storage node. The entry of an earlier process does not count. */
export function portOf(nodes: readonly TableNode[], { nodeId, endpoints }: TableNode): TableNode | undefined {
  return nodes.find((node) => storageIdOf(node) === nodeId && node.endpoints.adminPort === endpoints.adminPort);
}
