/** Redis's directives for a Unix socket. */
import { isAbsolute, join } from 'node:path';
import type { Merge } from './merge.js';

const SOCKET = 'network.unix_socket';

/** As in Redis, a relative path starts at `dir`, and `port 0` leaves only the socket. Without one, it picks a free port. */
export function applySocket(merge: Merge): void {
  const socket = merge.layer.get(SOCKET);
  if (typeof socket?.value !== 'string' || socket.value === '') return;
  const dir = merge.last('dir');
  if (dir !== undefined && socket.origin === merge.last('unixsocket')?.origin && !isAbsolute(socket.value))
    merge.layer.set(SOCKET, { ...socket, value: join(dir.words[0], socket.value) });
  const port = merge.last('port');
  const isOnly =
    port !== undefined && Number(port.words[0]) === 0 && merge.layer.get('network.resp_port')?.origin === port.origin;
  if (isOnly) merge.set('network.unix_socket_only', true, port);
}
