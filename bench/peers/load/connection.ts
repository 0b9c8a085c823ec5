/** The generator's connections. They all read into one buffer, so a read allocates nothing. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { LOOPBACK } from '../../lib/ports.js';
import type { Protocol } from './protocol.js';

export interface Endpoint {
  readonly port: number;
  readonly protocol: Protocol;
}

export interface ConnectionListener {
  /** The bytes are valid during the call. An exception is passed to `onFailure`. */
  onBytes(connection: number, bytes: Buffer, length: number): void;
  onFailure(error: Error): void;
}

const READ_BUFFER = Buffer.alloc(256 * 1024);

/** Opens `count` connections, and closes them when `use` has finished. */
export async function withConnections<T>(
  port: number,
  count: number,
  listener: ConnectionListener,
  use: (sockets: readonly Socket[]) => Promise<T>,
): Promise<T> {
  const sockets = Array.from({ length: count }, (_, connection) => {
    const callback = (length: number): boolean => {
      try {
        listener.onBytes(connection, READ_BUFFER, length);
      } catch (error) {
        listener.onFailure(error as Error);
      }
      return true;
    };
    return connect({ port, host: LOOPBACK, noDelay: true, onread: { buffer: READ_BUFFER, callback } })
      .on('error', (error) => listener.onFailure(error))
      .on('end', () => listener.onFailure(new Error('the server closed a connection')));
  });
  try {
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    return await use(sockets);
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}
