/**
 * Describes the client library's internals that the adapter uses. The shape is checked at each connect, so an upgrade that changes it
 * fails there and in the tests, not under load.
 *
 * The public API reports neither the unwritten bytes nor, immediately, whether the client is connected, and it cannot
 * restart the count of unanswered pings. It also allocates and copies every message in both directions, so
 * `take-over-sockets.ts` moves the bytes once the library has completed its handshake.
 */
import type { Socket } from 'node:net';
import type { NatsConnection } from '@nats-io/transport-node';

export interface ClientInternals {
  readonly connected: boolean;
  /** The server's latest INFO. */
  readonly info: { readonly max_payload: number } | undefined;
  /** Encoded and not yet handed to the socket. */
  outbound: { size(): number; fill(bytes: Uint8Array): void; reset(): void };
  /** The numbers of received and published messages. */
  inMsgs: number;
  outMsgs: number;
  /** True once a drain has ended the subscriptions. */
  readonly noMorePublishing: boolean;
  /** With `isStale`, too many pings are unanswered, and `cancel` also disconnects. */
  readonly heartbeats: { interval: number; start(): void; cancel(isStale?: boolean): void };
  /** `resolves` has the addresses of an entry that is a host name. */
  readonly servers: {
    /** The host name of the last server that was reached by name with TLS, or an empty string. */
    tlsName: string;
    length(): number;
    getServers(): readonly ListedServer[];
    getCurrentServer(): { readonly resolves?: readonly ServerAddress[] };
  };
  /** Each `dial` reads its timeout from here. */
  readonly options: { timeout: number };
  /** Resolves one entry of the server list, and calls `dial` for its addresses until one succeeds. */
  _doDial(entry: unknown): Promise<void>;
  dial(address: ServerAddress): Promise<void>;
  /** The library creates a transport and a parser for each connection attempt. */
  readonly transport: { socket?: Socket | undefined; readonly isClosed: boolean; setupHandlers(): void };
  readonly parser: { parse(bytes: Uint8Array): void };
  /** Writes `outbound` to the transport. The library also calls it at the end of each handshake. */
  flushPending(): void;
  /** Appends a protocol line and its payload to `outbound`. */
  sendCommand(line: string | Uint8Array, ...payload: Uint8Array[]): void;
  /** The adapter adds this. It appends a message without headers to `outbound`, or returns false if the library must. */
  sendMessage?(subject: string, reply: string, payload: Uint8Array): boolean;
}

interface ServerAddress {
  readonly hostname: string;
  readonly port: number;
}

interface ListedServer extends ServerAddress {
  readonly listen: string;
  /** Whether another server has announced this one. */
  readonly gossiped: boolean;
  /** The name that the certificate must cover, if `hostname` is an IP address. */
  tlsName: string;
}

export function clientInternals(connection: NatsConnection): ClientInternals {
  const internals = (connection as unknown as { protocol?: Partial<ClientInternals> }).protocol;
  if (
    typeof internals?.connected !== 'boolean' ||
    typeof internals.info?.max_payload !== 'number' ||
    typeof internals.outbound?.size !== 'function' ||
    typeof internals.outbound.reset !== 'function' ||
    typeof internals.outbound.fill !== 'function' ||
    typeof internals.heartbeats?.start !== 'function' ||
    typeof internals.heartbeats.cancel !== 'function' ||
    typeof internals.heartbeats.interval !== 'number' ||
    typeof internals.servers?.length !== 'function' ||
    typeof internals.servers.tlsName !== 'string' ||
    typeof internals.servers.getServers !== 'function' ||
    typeof internals.servers.getCurrentServer !== 'function' ||
    typeof internals.options?.timeout !== 'number' ||
    typeof internals._doDial !== 'function' ||
    typeof internals.dial !== 'function' ||
    typeof internals.transport?.socket?.writableLength !== 'number' ||
    typeof internals.transport.isClosed !== 'boolean' ||
    typeof internals.transport.setupHandlers !== 'function' ||
    typeof internals.parser?.parse !== 'function' ||
    typeof internals.flushPending !== 'function' ||
    typeof internals.sendCommand !== 'function' ||
    typeof internals.noMorePublishing !== 'boolean' ||
    typeof internals.outMsgs !== 'number' ||
    typeof internals.inMsgs !== 'number'
  ) {
    throw new Error('this version of @nats-io/transport-node is not supported: its internals have changed');
  }
  return internals as ClientInternals;
}

/** Returns the published bytes that the operating system has not accepted yet. */
export function pendingBytes(internals: ClientInternals): number {
  return internals.outbound.size() + (internals.transport.socket?.writableLength ?? 0);
}

/** Returns the list of servers. Unlike {@link clientInternals}, it also works while the connection is down. */
export function serverList(connection: NatsConnection): ClientInternals['servers'] {
  return (connection as unknown as { protocol: ClientInternals }).protocol.servers;
}
