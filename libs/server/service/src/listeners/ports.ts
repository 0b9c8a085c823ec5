/** Chooses the ports to listen on, checks that they are free, and builds the error message if they are not. */
import { randomInt } from 'node:crypto';
import { ListenError, SocketServer } from '#libs/adapters/resp-listener';
import type { Endpoints } from '#libs/control/cluster';
import {
  errorCode,
  hostAndPort,
  isMissingAddress,
  PORT_SHARING_SYSTEMS,
  reasonOf,
  resolveAdvertiseHost,
  usableAddresses,
  type HyperCacheConfig,
  type ListenAddress,
  type Role,
} from '#libs/server/config';

/**
 * The range that is tried first for free ports. It is below the ephemeral range, where an outgoing connection could
 * take the port before the service listens on it.
 */
const QUIET_PORTS = { first: 20_000, end: 32_000 };
const QUIET_TRIES = 8;

/** A startup failure with a one-line message. The service prints the message and exits. */
export class StartError extends Error {
  override readonly name = 'StartError';
}

export type PortSetting = 'resp_port' | 'cluster_port' | 'http_port' | 'admin_port' | 'binary_port' | 'sentinel_port';

/** Returns the addresses to listen on. Rejects with a StartError if there is none. */
export async function chooseAddresses({ network }: HyperCacheConfig): Promise<readonly ListenAddress[]> {
  const addresses = await usableAddresses(network.host);
  if (addresses.length > 0) return addresses;
  throw new StartError(`network.host: this machine has none of the optional addresses ${network.host}`);
}

/**
 * Returns a service's endpoints, with each port 0 replaced by a free port, because members announce their ports before
 * they listen. Another process may take such a port in between, which the listener then reports.
 */
export async function chooseEndpoints(
  config: HyperCacheConfig,
  role: Role,
  addresses: readonly ListenAddress[],
): Promise<Endpoints> {
  const { respPort, clusterPort, httpPort, adminPort } = config.network;
  const isGateway = role === 'gateway' || role === 'standalone';
  const hasRespPort = isGateway && config.protocols.respEnabled && !config.network.unixSocketOnly;
  const choose = (port: number, isUsed: boolean): Promise<number> | number =>
    isUsed ? port || freePort(addresses) : 0;
  return {
    host: resolveAdvertiseHost(config),
    respPort: role === 'storage-node' ? clusterPort : await choose(respPort, hasRespPort),
    httpPort: await choose(httpPort, isGateway && config.protocols.restEnabled),
    adminPort: await choose(adminPort, true),
  };
}

async function freePort(addresses: readonly ListenAddress[]): Promise<number> {
  for (let tries = 0; tries < QUIET_TRIES; tries++) {
    const port = randomInt(QUIET_PORTS.first, QUIET_PORTS.end);
    const found = await listenBriefly(addresses, port).catch(() => undefined);
    if (found !== undefined) return found;
  }
  return listenBriefly(addresses, 0);
}

/** Returns the port. 0 lets the system choose one. */
async function listenBriefly(addresses: readonly ListenAddress[], wanted: number): Promise<number> {
  const server = new SocketServer({
    addresses,
    port: wanted,
    socket: {},
    hasCapacity: () => false,
    onSocket: () => {},
  });
  const port = await server.start().catch((error: unknown) => Promise.reject(listenError('admin_port', error)));
  await server.close();
  return port;
}

/** Converts a ListenError to a StartError that names the setting to change. Other errors are returned unchanged. */
export function listenError(setting: PortSetting, error: unknown, isShared = false): unknown {
  return error instanceof ListenError
    ? new StartError(advice(setting, error, isShared), { cause: error.cause })
    : error;
}

function advice(setting: PortSetting, { host, port, cause }: ListenError, isShared: boolean): string {
  if (isMissingAddress(cause)) {
    return `network.host: ${host} is no address of this machine; choose another with HC_HOST or --host, 0.0.0.0 for all`;
  }
  const how = `HC_${setting.toUpperCase()} or --${setting.replace('_', '-')}`;
  const path = setting === 'sentinel_port' ? 'sentinel.port' : `network.${setting}`;
  const code = errorCode(cause);
  if (isShared && code === 'ENOTSUP') return `network.reuse_port: a shared port needs ${PORT_SHARING_SYSTEMS}`;
  if (isShared && code === 'EADDRINUSE') {
    return `${path}: port ${port} is in use on ${host} by a process that does not share it; run all its gateways as one user and with network.reuse_port, or choose another port with ${how}`;
  }
  switch (code) {
    case 'EADDRINUSE':
      return `${path}: port ${port} is in use on ${host}; stop the program that has it, or choose another port with ${how}`;
    case 'EACCES':
      return `${path}: port ${port} needs more rights; choose one above 1023 with ${how}`;
    default:
      return `${path}: cannot listen on ${hostAndPort(host, port)}: ${reasonOf(cause)}`;
  }
}
