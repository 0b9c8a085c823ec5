/**
 * Listens on a Unix socket without ever removing another server's. Node removes the path that it has bound when it
 * closes, even if another server owns it by then. The server therefore binds a temporary name, and links the real one to it.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, linkSync, lstatSync, type Stats, unlinkSync } from 'node:fs';
import net from 'node:net';
import { dirname, join } from 'node:path';

/** Node may cut a longer path off without an error. */
const MAX_PATH_BYTES = process.platform === 'linux' ? 107 : 103;

export interface UnixSocket {
  readonly path: string;
  /** 0 leaves the permissions to the umask. */
  readonly mode: number;
}

/** Resolves with a function that removes the socket's file. Call that before closing the server. */
export async function listenOnPath(
  server: net.Server,
  { path, mode }: UnixSocket,
  backlog: number,
): Promise<() => void> {
  const temporary = join(dirname(path), `.${randomBytes(4).toString('base64url')}`);
  if ([path, temporary].some((each) => Buffer.byteLength(each) > MAX_PATH_BYTES))
    throw new Error(`the path is too long for a socket, which allows ${MAX_PATH_BYTES} bytes`);
  // Node reports a missing folder as a lack of rights.
  if (statOf(dirname(path)) === undefined) throw new Error('its folder does not exist');
  await removeIfStale(path);
  await once(server.listen({ path: temporary, backlog }), 'listening');
  try {
    if (mode !== 0) chmodSync(temporary, mode);
    const { ino } = lstatSync(temporary);
    linkSync(temporary, path);
    unlinkSync(temporary);
    return () => removeOwn(path, ino);
  } catch (error) {
    server.close();
    throw error;
  }
}

/** Removes the socket of a server that has ended. Rejects if anything else is at the path. */
async function removeIfStale(path: string): Promise<void> {
  const found = statOf(path);
  if (found === undefined) return;
  if (!found.isSocket()) throw new Error('a file that is not a socket has this name');
  const probe = net.connect({ path });
  const failure = await once(probe, 'connect').then(
    (): NodeJS.ErrnoException => new Error('another server is listening on it'),
    (error: NodeJS.ErrnoException) => error,
  );
  probe.destroy();
  if (failure.code !== 'ECONNREFUSED') throw failure;
  const now = statOf(path);
  if (now?.ino === found.ino && now.ctimeMs === found.ctimeMs) unlinkSync(path);
}

function removeOwn(path: string, inode: number): void {
  try {
    if (statOf(path)?.ino === inode) unlinkSync(path);
  } catch {
    // The next start replaces a socket that is left behind.
  }
}

function statOf(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false });
}
