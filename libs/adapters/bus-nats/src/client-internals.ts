/**
 * Describes the client library's internals that the adapter uses. The shape is checked at each connect, so an upgrade that changes it
 * fails there and in the tests, not under load.
 *
 * The public API reports neither the unwritten bytes nor, immediately, whether the client is connected, and it cannot
 * restart the count of unanswered pings. It also allocates and copies every message in both directions, so a
 * {@link ServerSocket} moves the bytes once the library has completed its handshake.
 */
import type { Socket } from 'node:net';
import type { NatsConnection } from '@nats-io/transport-node';
import { ServerSocket } from './server-socket.js';

/** Once a turn has read and published this much, nothing waits for its end, because senders may need its receipts. */
const MAX_CORKED_BYTES = 128 * 1024;
const RESOLVED = Promise.resolve();

export interface ClientInternals {
  readonly connected: boolean;
  /** Encoded and not yet handed to the socket. */
  readonly outbound: { readonly buffers: readonly Uint8Array[]; size(): number; reset(): void };
  /** With `isStale`, too many pings are unanswered, and `cancel` also disconnects. */
  readonly heartbeats: { interval: number; start(): void; cancel(isStale?: boolean): void };
  /** `resolves` has the addresses of an entry that is a host name. */
  readonly servers: { length(): number; getCurrentServer(): { readonly resolves?: readonly ServerAddress[] } };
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
  /** Passes a parsed message to its subscription. All bytes are views of what the parser was given. */
  processMsg(line: MessageLine, data: Uint8Array): void;
}

interface ServerAddress {
  readonly hostname: string;
  readonly port: number;
}

interface MessageLine {
  readonly sid: number;
  subject: Uint8Array;
  reply: Uint8Array | undefined;
}

export function clientInternals(connection: NatsConnection): ClientInternals {
  const internals = (connection as unknown as { protocol?: Partial<ClientInternals> }).protocol;
  if (
    typeof internals?.connected !== 'boolean' ||
    typeof internals.outbound?.size !== 'function' ||
    typeof internals.outbound.reset !== 'function' ||
    !Array.isArray(internals.outbound.buffers) ||
    typeof internals.heartbeats?.start !== 'function' ||
    typeof internals.heartbeats.cancel !== 'function' ||
    typeof internals.heartbeats.interval !== 'number' ||
    typeof internals.servers?.length !== 'function' ||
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
    typeof internals.processMsg !== 'function'
  ) {
    throw new Error('this version of @nats-io/transport-node is not supported: its internals have changed');
  }
  return internals as ClientInternals;
}

/** Returns the published bytes that the operating system has not accepted yet. */
export function pendingBytes(internals: ClientInternals): number {
  return internals.outbound.size() + (internals.transport.socket?.writableLength ?? 0);
}

/**
 * Makes the connection use a {@link ServerSocket}, now and after each reconnect. Call it before the first subscription.
 * A message is copied out of the read buffer unless `isTransient` returns true for the id of its subscription.
 *
 * Such messages are frames. What a turn of the event loop publishes in answer to them is written together at its end.
 * Records, replies and acknowledgements would otherwise each wake the server and the receivers.
 */
export function takeOverSockets(connection: NatsConnection, isTransient: (subscriptionId: number) => boolean): void {
  const internals = clientInternals(connection);
  const processMsg = internals.processMsg.bind(internals);
  let isCorked = false;
  let turnBytes = 0;
  const uncork = (): void => {
    isCorked = false;
    turnBytes = 0;
    internals.flushPending();
  };
  // The microtask puts this behind the work that the handlers schedule for the end of the turn.
  const scheduleUncork = (): void => void setImmediate(uncork);
  internals.processMsg = (line, data) => {
    if (isTransient(line.sid)) {
      if (!isCorked) void RESOLVED.then(scheduleUncork);
      isCorked = true;
      turnBytes += data.length;
      if (turnBytes >= MAX_CORKED_BYTES) internals.flushPending();
      return processMsg(line, data);
    }
    line.subject = Buffer.from(line.subject);
    line.reply &&= Buffer.from(line.reply);
    processMsg(line, Buffer.from(data));
  };
  const sendCommand = internals.sendCommand.bind(internals);
  // The library's TextEncoder allocates a buffer for each line. Buffer.from takes it from Node's pool.
  internals.sendCommand = (line, ...payload) =>
    sendCommand(typeof line === 'string' ? Buffer.from(line) : line, ...payload);
  let current: ServerSocket | undefined;
  internals.flushPending = () => {
    const { connected, transport, outbound, parser } = internals;
    if (!connected || transport.isClosed || transport.socket === undefined) return;
    if (current?.socket !== transport.socket) current = replaceSocket(transport, parser);
    if (isCorked && turnBytes + outbound.size() < MAX_CORKED_BYTES) return;
    if (outbound.size() > 0) current.write(outbound.buffers, outbound.size());
    outbound.reset();
  };
  internals.flushPending();
}

function replaceSocket(transport: ClientInternals['transport'], parser: ClientInternals['parser']): ServerSocket {
  const replacement = new ServerSocket(transport.socket as Socket, (bytes) => parser.parse(bytes));
  if (replacement.socket === transport.socket) return replacement;
  transport.socket = replacement.socket;
  // The library still handles the errors and the end of the socket.
  transport.setupHandlers();
  return replacement;
}
