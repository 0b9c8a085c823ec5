import { errors, type NatsConnection } from '@nats-io/transport-node';
import type { BusStatus } from '#libs/foundation/ports';
import { clientInternals } from './client-internals.js';
import { nameAnnouncedServers } from './listed-servers.js';
import type { NatsErrorKind, NatsOptions } from './nats-options.js';
import { takeOverStaleCheck } from './silent-server.js';

export interface StatusListener {
  onStatus(status: BusStatus, server: string): void;
  /** The server has announced that it will shut down. */
  onLameDuck(server: string): void;
  onError(kind: NatsErrorKind, error: unknown): void;
}

/** Watches the connection until it is closed, and translates its events to the port's statuses. */
export function watchStatus(connection: NatsConnection, options: NatsOptions, listener: StatusListener): void {
  void follow(connection, options.failoverPingIntervalMs ?? Infinity, listener);
  void connection.closed().then(() => listener.onStatus('closed', ''));
}

async function follow(connection: NatsConnection, failoverPingMs: number, listener: StatusListener): Promise<void> {
  const internals = clientInternals(connection);
  const { heartbeats, servers } = internals;
  const pingMs = heartbeats.interval;
  const choosePingInterval = (): void => {
    const intervalMs = servers.length() > 1 ? Math.min(pingMs, failoverPingMs) : pingMs;
    if (intervalMs === heartbeats.interval) return;
    heartbeats.interval = intervalMs;
    if (internals.connected) heartbeats.start();
  };
  choosePingInterval();
  nameAnnouncedServers(connection);
  let messagesAtPing = 0;
  // The reply to a ping can wait behind a backlog in either direction. Arriving messages also prove that the server is alive.
  const isAlive = (): boolean => connection.stats().inMsgs > messagesAtPing && internals.connected;
  takeOverStaleCheck(internals, isAlive);
  for await (const status of connection.status()) {
    switch (status.type) {
      case 'disconnect':
        listener.onStatus('disconnected', status.server);
        break;
      case 'reconnect':
        listener.onStatus('connected', status.server);
        break;
      case 'ldm':
        listener.onLameDuck(status.server);
        break;
      case 'update':
        nameAnnouncedServers(connection);
        choosePingInterval();
        break;
      case 'ping':
        if (status.pendingPings > 1 && isAlive()) heartbeats.start();
        messagesAtPing = connection.stats().inMsgs;
        break;
      case 'staleConnection':
        listener.onError('stale-connection', new Error('the server does not answer pings'));
        break;
      case 'error':
        listener.onError(kindOf(status.error), status.error);
        break;
    }
  }
}

export function kindOf(error: Error): NatsErrorKind {
  if (error instanceof errors.PermissionViolationError) return 'permission';
  if (isAuthorizationError(error)) return 'authorization';
  return /slow consumer/i.test(error.message) ? 'slow-consumer' : 'server';
}

export function isAuthorizationError(error: unknown): boolean {
  return error instanceof errors.AuthorizationError || error instanceof errors.UserAuthenticationExpiredError;
}
