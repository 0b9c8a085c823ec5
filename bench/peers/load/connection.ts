/** The generator's connections. They all read into one buffer, so a read allocates nothing. */
import { connect, type Socket } from 'node:net';
import { LOOPBACK } from '../../lib/ports.js';
import type { Protocol } from './protocol.js';

export interface Endpoint {
  readonly port: number;
  /** If set, the connections take these ports in turn. */
  readonly ports?: readonly number[];
  readonly protocol: Protocol;
}

export interface ConnectionListener {
  /** The bytes are valid during the call. An exception is passed to `onFailure`. */
  onBytes(connection: number, bytes: Buffer, length: number): void;
  onFailure(error: Error): void;
}

interface Opening {
  readonly socket: Socket;
  readonly ready: Promise<void>;
}

const READ_BUFFER = Buffer.alloc(256 * 1024);
/** Requests with a reply of one line. */
const GREETINGS: Readonly<Record<Protocol, string>> = { resp: '*1\r\n$4\r\nPING\r\n', memcached: 'version\r\n' };
const GREETING_LIMIT_MS = 30_000;
const LINE_FEED = 0x0a;

/** `ready` resolves when the server has replied once, so that a run does not measure how it accepts connections. */
function open(
  { port: first, ports = [first], protocol }: Endpoint,
  index: number,
  listener: ConnectionListener,
): Opening {
  let resolve: () => void;
  let reject: (error: Error) => void;
  const ready = new Promise<void>((...settle) => ([resolve, reject] = settle));
  let isReady = false;
  const fail = (error: Error): void => (isReady ? listener.onFailure(error) : reject(error));
  const callback = (length: number): boolean => {
    try {
      if (isReady) listener.onBytes(index, READ_BUFFER, length);
      else if (READ_BUFFER[length - 1] === LINE_FEED) {
        isReady = true;
        socket.setTimeout(0);
        resolve();
      }
    } catch (error) {
      fail(error as Error);
    }
    return true;
  };
  const port = ports[index % ports.length];
  const socket = connect({ port, host: LOOPBACK, noDelay: true, onread: { buffer: READ_BUFFER, callback } })
    .on('error', fail)
    .on('end', () => fail(new Error('the server closed a connection')))
    .setTimeout(GREETING_LIMIT_MS, () => fail(new Error(`no reply for ${GREETING_LIMIT_MS / 1_000} s`)));
  socket.write(GREETINGS[protocol]);
  return { socket, ready };
}

/** Opens `count` connections, and closes them when `use` has finished. */
export async function withConnections<T>(
  endpoint: Endpoint,
  count: number,
  listener: ConnectionListener,
  use: (sockets: readonly Socket[]) => Promise<T>,
): Promise<T> {
  const openings = Array.from({ length: count }, (_, index) => open(endpoint, index, listener));
  try {
    await Promise.all(openings.map(({ ready }) => ready));
    return await use(openings.map(({ socket }) => socket));
  } finally {
    for (const { socket } of openings) socket.destroy();
  }
}
