/** The Sentinel port. It opens after the Redis port, and the gateway stops being the master before either closes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RespListener } from '#libs/adapters/resp-listener';
import { passwordHash } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import type { GatewayOptions, SentinelServer } from '#libs/hosts/gateway-host';
import type { HyperCacheConfig } from '#libs/server/config';
import type { ServiceContext } from '../service-context.js';
import { listenError } from './ports.js';

/** The distance between Redis's default port and Sentinel's. */
const PORT_OFFSET = 20_000;
const MAX_PORT = 65_535;
const HIGH_WATER_BYTES = 16 * 1024;
const JOIN_POLL_MS = 10;
/** How long a gateway keeps serving after it has left, so that the other gateways and the clients can switch first. */
const HANDOVER_MS = 250;
const CLOSE_GRACE_MS = 1_000;

/** Undefined without master names, or without a Redis port to announce. */
export function sentinelOptions({ sentinel, protocols, network }: HyperCacheConfig): GatewayOptions['sentinel'] {
  const { masterNames, user, password, emulateReplication } = sentinel;
  if (masterNames.length === 0 || !protocols.respEnabled || network.unixSocketOnly) return undefined;
  const login = password === '' ? undefined : { name: user, hash: passwordHash(utf8Bytes(password)) };
  return { masterNames, login, emulateReplication };
}

export function addSentinelListener(context: ServiceContext, server: SentinelServer): void {
  const { config, addresses, lifecycle, logger } = context;
  const { limits, network, sentinel } = config;
  const { group } = server;
  const tls = sentinel.tls ? context.tls.resp : undefined;
  const listener = new RespListener({
    addresses,
    port: portOf(config),
    reusePort: network.reusePort,
    tls: tls?.serverOptions,
    handler: server,
    maxClients: limits.maxClients,
    keepAliveMs: limits.tcpKeepAliveMs,
    idleTimeoutMs: limits.clientIdleTimeoutMs,
    highWaterBytes: HIGH_WATER_BYTES,
    isIdle: () => true,
    isListening: (session) => session.subscriptionCount > 0,
    onHandlerError: (error, remoteAddress) =>
      logger.log('ERROR', 'RESP_SERVER', 'a connection was closed by a defect', { error, details: { remoteAddress } }),
  });
  lifecycle.onStart('open-listeners', 'Sentinel', async () => {
    const port = await listener
      .start()
      .catch((error: unknown) => Promise.reject(listenError('sentinel_port', error, network.reusePort)));
    tls?.watch((credentials) => listener.setCredentials(credentials));
    group.join(sentinel.advertisePort || port);
    const details = { port, masterNames: sentinel.masterNames.join(',') };
    logger.log('INFO', 'RESP_SERVER', 'the Sentinel port is open', { details });
    // The gateway should not report that it has started while it still turns Sentinel clients away.
    const deadlineMs = performance.now() + limits.requestTimeoutMs;
    while (group.roster === undefined && performance.now() < deadlineMs) await sleep(JOIN_POLL_MS);
  });
  lifecycle.onStop('withdraw', 'Sentinel', async () => {
    const hasSuccessor = (group.roster?.members.length ?? 0) > 1;
    group.leave();
    if (hasSuccessor) await sleep(HANDOVER_MS);
  });
  lifecycle.onStop('close-listeners', 'Sentinel', () => listener.close({ graceMs: CLOSE_GRACE_MS }));
}

function portOf({ sentinel, network: { respPort } }: HyperCacheConfig): number {
  return sentinel.port || (respPort === 0 || respPort + PORT_OFFSET > MAX_PORT ? 0 : respPort + PORT_OFFSET);
}
