import net from 'node:net';
import { registerView } from '#libs/foundation/kernel';

/**
 * Reads all connections into one buffer. A socket that `net.Server` accepts allocates a new buffer for every read and
 * passes it through a stream. The `onread` option of `net.Socket` avoids both, which saves a seventh to a fifth of a
 * gateway's CPU time per request, but the server offers no way to set it. So the accepted socket's handle is moved to a
 * new socket with that option.
 *
 * `_handle` and the option `handle` are not documented, although Node's own server uses them this way. If they are
 * missing, and for TLS, connections are read as streams.
 */
const READ_BUFFER_BYTES = 64 * 1024;
const shared = new Uint8Array(READ_BUFFER_BYTES);
const sharedView = new DataView(shared.buffer);

/** Views of the buffer by length, for short reads. Creating a view costs more than scanning a short command. */
const MAX_KEPT_VIEW_BYTES = 4096;
const views = new Array<Uint8Array | undefined>(MAX_KEPT_VIEW_BYTES + 1).fill(undefined);

function viewOf(length: number): Uint8Array {
  return length > MAX_KEPT_VIEW_BYTES ? shared.subarray(0, length) : (views[length] ??= keptView(length));
}

function keptView(length: number): Uint8Array {
  const bytes = shared.subarray(0, length);
  registerView(bytes, sharedView);
  return bytes;
}

interface WithHandle {
  _handle?: object | null;
}

/** Receives a socket's bytes. Its owner sets the callback once it exists. */
export class SharedReader {
  onChunk: (chunk: Uint8Array) => void = () => undefined;

  /** Bound once per connection. Returns true to continue reading. */
  readonly read = (length: number): boolean => {
    this.onChunk(viewOf(length));
    return true;
  };
}

/**
 * Returns the accepted connection as a socket that reads through `reader`, or undefined if this Node version does not
 * allow it.
 */
export function withSharedReads(accepted: net.Socket, reader: SharedReader): net.Socket | undefined {
  const donor = accepted as unknown as WithHandle;
  const handle = donor._handle;
  if (handle === undefined || handle === null || typeof Reflect.get(handle, 'useUserBuffer') !== 'function')
    return undefined;
  donor._handle = null;
  const options = { handle, allowHalfOpen: true, onread: { buffer: shared, callback: reader.read } };
  const socket = new net.Socket(options as net.SocketConstructorOpts);
  // The server counts the original socket until it is destroyed.
  socket.once('close', () => accepted.destroy());
  return socket;
}
