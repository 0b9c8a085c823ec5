/** Opens sockets, and reads the fixed-length greeting with which each side of a connection starts. */
import net, { type Socket } from 'node:net';
import tls, { type ConnectionOptions } from 'node:tls';
import type { DirectAddress, OpenSocket } from './direct-options.js';

/** All outgoing connections read into this buffer. */
const READ_BUFFER = new Uint8Array(256 * 1024);

/** A socket whose owner changes as the handshake proceeds. The owner sets the callbacks. */
export class PeerSocket {
  onChunk: (chunk: Uint8Array) => void = () => undefined;
  /** Called once, with the error's message if there was one. It is not called after {@link destroy}. */
  onClose: (error: string | undefined) => void = () => undefined;
  readonly socket: Socket;
  private error: string | undefined;

  constructor(open: OpenSocket) {
    this.socket = open((chunk) => this.onChunk(chunk));
    this.socket.setNoDelay(true);
    this.socket.on('error', (error: NodeJS.ErrnoException) => (this.error ??= error.message.trim() || error.code));
    this.socket.on('end', () => this.socket.end());
    this.socket.on('close', () => this.onClose(this.error));
  }

  /** Reads a greeting of `bytes`. The other side must wait for a response, so `isExact` is false if it sent more. */
  readGreeting(bytes: number, onGreeting: (greeting: Buffer, isExact: boolean) => void): void {
    const greeting = Buffer.alloc(bytes);
    let received = 0;
    this.onChunk = (chunk) => {
      greeting.set(chunk.subarray(0, bytes - received), received);
      received += chunk.length;
      if (received < bytes) return;
      this.onChunk = () => undefined;
      onGreeting(greeting, received === bytes);
    };
  }

  destroy(): void {
    this.onChunk = this.onClose = () => undefined;
    this.socket.destroy();
  }
}

/** With TLS, nothing is written before the listener's certificate has been verified for `host`. */
export function dial({ host, port }: DirectAddress, secure: ConnectionOptions | undefined, hello: Buffer): PeerSocket {
  return new PeerSocket((onChunk) => {
    const callback = (length: number): boolean => {
      onChunk(READ_BUFFER.subarray(0, length));
      return true;
    };
    const options = { host, port, allowHalfOpen: true, onread: { buffer: READ_BUFFER, callback } };
    const greet = (): void => void socket.write(hello);
    const socket: Socket =
      secure === undefined
        ? net.connect(options, greet)
        : tls.connect({ ...secure, ...options, rejectUnauthorized: true }, greet);
    return socket;
  });
}
