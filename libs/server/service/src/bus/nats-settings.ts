import type { NatsCredentials, NatsOptions, NatsTlsOptions } from '#libs/adapters/bus-nats';
import { type HyperCacheConfig, type NatsConfig, usesTls } from '#libs/server/config';

/**
 * A hung server is left within three pings, which must be well before its clients are declared down. With two of three
 * storage nodes on that server, requests would otherwise fail instead of waiting.
 */
const PINGS_UNTIL_DOWN = 6;
const MIN_PING_INTERVAL_MS = 100;

/** Returns the options for every connection of a cluster member, including that of its busy reporter. */
export function memberNatsOptions({ nats, cluster }: HyperCacheConfig): NatsOptions {
  return {
    ...natsOptions(nats),
    failoverPingIntervalMs: Math.max(MIN_PING_INTERVAL_MS, cluster.downAfterMs / PINGS_UNTIL_DOWN),
  };
}

/** Converts the section `nats` to the adapter's options. */
export function natsOptions(nats: NatsConfig): NatsOptions {
  const credentials = credentialsOf(nats);
  const tls = tlsOf(nats);
  return {
    servers: nats.servers,
    connectTimeoutMs: nats.startupTimeoutMs,
    attemptTimeoutMs: nats.connectTimeoutMs,
    maxReconnectAttempts: nats.maxReconnectAttempts,
    reconnectWaitMs: nats.reconnectWaitMs,
    pingIntervalMs: nats.pingIntervalMs,
    ...(credentials !== undefined && { credentials }),
    ...(tls !== undefined && { tls }),
  };
}

function credentialsOf({ user, password, token, credsFile, nkeySeedFile }: NatsConfig): NatsCredentials | undefined {
  if (user !== '') return { kind: 'user', user, password };
  if (token !== '') return { kind: 'token', token };
  if (credsFile !== '') return { kind: 'creds-file', credsFile };
  return nkeySeedFile === '' ? undefined : { kind: 'nkey-file', seedFile: nkeySeedFile };
}

/**
 * The client library treats `tls://` like `nats://`. Without TLS options it continues unencrypted if the server has no
 * TLS.
 */
function tlsOf(nats: NatsConfig): NatsTlsOptions | undefined {
  if (!usesTls(nats)) return undefined;
  const { caFile, certFile, keyFile, handshakeFirst } = nats.tls;
  return {
    ...(caFile !== '' && { caFile }),
    ...(certFile !== '' && { certFile }),
    ...(keyFile !== '' && { keyFile }),
    ...(handshakeFirst && { handshakeFirst }),
  };
}
