/**
 * Sends binary Memcached requests through the `Server` class of memjs. Its `Client` class is not used: it has no CAS,
 * logs to the console, resends writes, and hashes keys modulo the number of servers.
 *
 * A `Server` serves a single socket here, because memjs does not reconnect safely: it keeps a partial reply of the old
 * socket, and does not fail pending requests when the server closes the connection.
 */
import type { Socket } from 'node:net';
import { BackendError } from '../errors.js';
import type { ServerOptions } from '../options.js';
import type { Dial } from './connection.js';
import { loadClient } from './load-client.js';

/** The timeouts of memjs restart with every write and leave the socket open, so they are set out of reach. */
const UNREACHED_TIMEOUT_SECONDS = 86_400;
const CAS_OFFSET = 16;
/** The ID under which memjs reports errors of the socket. Requests never use it. */
const SOCKET_ID = 0;
const MAX_REQUEST_ID = 2 ** 31 - 1;

export interface MemcachedRequest {
  readonly opcode: number;
  readonly key: string;
  readonly extras?: Buffer;
  readonly value?: Buffer;
  readonly cas?: Buffer | undefined;
}

export interface MemcachedReply {
  readonly header: { readonly status: number; readonly cas: Buffer };
  readonly val: Buffer;
}

export type MemcachedClient = (request: MemcachedRequest) => Promise<MemcachedReply>;

interface MemjsServer {
  username: string | undefined;
  password: string | undefined;
  readonly _socket: Socket | undefined;
  sock(isSasl: boolean, onReady: (socket: Socket) => void): void;
  onResponse(id: number, callback: (reply: MemcachedReply) => void): void;
  onError(id: number, callback: (error: Error | string) => void): void;
}

interface Memjs {
  Server: new (host: string, port: number, username: undefined, password: undefined, options: object) => MemjsServer;
  Utils: {
    makeRequestBuffer(opcode: number, key: string, extras: Buffer | '', value: Buffer | '', id: number): Buffer;
  };
}

export function memcachedDial({ username, password }: ServerOptions): Dial<MemcachedClient> {
  const { Server, Utils } = loadClient<Memjs>('memjs', 'memcached');
  return ({ host, port }, onLost) => {
    const server = new Server(host, port, undefined, undefined, {
      timeout: UNREACHED_TIMEOUT_SECONDS,
      keepAlive: true,
    });
    // The constructor would fall back to credentials from the environment.
    server.username = username;
    server.password = password;
    // memjs reports a failed authentication as a string.
    server.onError(SOCKET_ID, (error) => onLost(typeof error === 'string' ? new BackendError(error) : error));
    const ready = new Promise((resolve) => server.sock(false, resolve));
    const socket = server._socket!.setNoDelay().on('close', () => onLost('closed by the server'));

    let id = SOCKET_ID;
    const client: MemcachedClient = ({ opcode, key, extras, value, cas }) =>
      new Promise((resolve) => {
        id = (id % MAX_REQUEST_ID) + 1;
        const bytes = Utils.makeRequestBuffer(opcode, key, extras ?? '', value ?? '', id);
        cas?.copy(bytes, CAS_OFFSET);
        server.onResponse(id, resolve);
        socket.write(bytes);
      });
    return { client, ready, destroy: () => socket.destroy() };
  };
}
