/** The author of a request's changes. */
import type { Socket } from 'node:net';
import { utf8Bytes } from '#libs/foundation/kernel';
import type { RestCaller, RestClient } from '../rest-gateway.js';

/** A token belongs to no user. */
const TOKEN_USER = '(token)';
const CLIENT_LIST = ['CLIENT', 'LIST'].map(utf8Bytes);

/** The requests of one connection and user share an object, and therefore an author id. */
const CLIENTS = new WeakMap<Socket, RestClient>();

export function requestClient(socket: Socket, caller: RestCaller | undefined): RestClient {
  const user = caller?.isToken === true ? TOKEN_USER : (caller?.user ?? 'default');
  const seesAuthors = caller?.mayRun(CLIENT_LIST) === true;
  const known = CLIENTS.get(socket);
  if (known?.user === user && known.seesAuthors === seesAuthors) return known;
  const client = { user, address: known?.address ?? addressOf(socket), name: 'rest', seesAuthors };
  CLIENTS.set(socket, client);
  return client;
}

function addressOf({ remoteAddress: host = 'unknown', remotePort = 0 }: Socket): string {
  return `${host.includes(':') ? `[${host}]` : host}:${remotePort}`;
}
