/** Redis's directives for a Unix socket. */
import { isAbsolute, join } from 'node:path';
import { SOCKET_PERMISSIONS } from '../sections/network-config.js';
import type { Merge } from './merge.js';

const SOCKET = 'network.unix_socket';

const FORMS = [
  { name: 'unixsocket', path: SOCKET, pattern: undefined, allowed: 'one path, in quotes if it has spaces' },
  { name: 'unixsocketperm', path: 'network.unix_socket_perm', ...SOCKET_PERMISSIONS },
];

/** As in Redis, a relative path starts at `dir`, and `port 0` leaves only the socket. Without one, it picks a free port. */
export function applySocket(merge: Merge): void {
  const socket = merge.layer.get(SOCKET);
  if (typeof socket?.value !== 'string' || socket.value === '') return dropInvalidSocket(merge, merge.warnings);
  const dir = merge.last('dir');
  if (dir !== undefined && socket.origin === merge.last('unixsocket')?.origin && !isAbsolute(socket.value))
    merge.layer.set(SOCKET, { ...socket, value: join(dir.words[0], socket.value) });
  const port = merge.last('port');
  const isOnly =
    port !== undefined && Number(port.words[0]) === 0 && merge.layer.get('network.resp_port')?.origin === port.origin;
  if (isOnly) merge.set('network.unix_socket_only', true, port);
  dropInvalidSocket(merge, isOnly ? merge.errors : merge.warnings);
}

/** Releases up to 0.5.0 start with any value of these directives. Guessed permissions could expose the socket, so it stays closed. */
function dropInvalidSocket(merge: Merge, problems: string[]): void {
  for (const { name, path, pattern, allowed } of FORMS) {
    const directive = merge.last(name);
    if (directive === undefined || merge.layer.get(path)?.origin !== directive.origin) continue;
    if (directive.words.length === 1 && pattern?.test(directive.words[0]) !== false) continue;
    problems.push(`${name}: use only ${allowed}; no Unix socket is opened (${directive.origin})`);
    merge.layer.delete(path);
    merge.layer.delete(SOCKET);
  }
}
