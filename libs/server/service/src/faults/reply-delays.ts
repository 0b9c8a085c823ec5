/** Delays what an embedded server sends. Held bytes count as queued output, so the limits for slow clients bound them. */
import type { ClientSocket, ClientSocketHandler } from '#libs/foundation/ports';
import type { GatewaySession } from '#libs/hosts/gateway-host';

export class ReplyDelays {
  private delayMs = 0;
  /** Oldest first. All have the same delay, so their timers fire in this order. */
  private readonly waiting = new Map<NodeJS.Timeout, () => void>();

  get isActive(): boolean {
    return this.delayMs > 0;
  }

  /** Releases everything that is held, so that no later reply overtakes it. */
  set(delayMs: number): void {
    this.delayMs = delayMs;
    for (const timer of Array.from(this.waiting.keys())) this.release(timer);
  }

  later(action: () => void): void {
    const timer: NodeJS.Timeout = setTimeout(() => this.release(timer), this.delayMs);
    this.waiting.set(timer, action);
  }

  holds(socket: ClientSocket): boolean {
    return socket instanceof DelayedSocket && socket.heldBytes > 0;
  }

  around(handler: ClientSocketHandler<GatewaySession>): ClientSocketHandler<GatewaySession> {
    return {
      ...handler,
      onConnect: (socket) => {
        const session: GatewaySession = handler.onConnect(
          new DelayedSocket(socket, this, () => handler.onDrain(session)),
        );
        return session;
      },
      onDrain: (session) => {
        if (!this.holds(session.socket)) handler.onDrain(session);
      },
      onClose: (session) => {
        (session.socket as DelayedSocket).isClosed = true;
        handler.onClose(session);
      },
    };
  }

  /** An HTTP request waits before it runs. */
  readonly middleware = (request: { readonly destroyed: boolean }, _response: unknown, next: () => void): void => {
    if (!this.isActive) return next();
    this.later(() => {
      if (!request.destroyed) next();
    });
  };

  private release(timer: NodeJS.Timeout): void {
    const action = this.waiting.get(timer);
    clearTimeout(timer);
    this.waiting.delete(timer);
    action?.();
  }
}

class DelayedSocket implements ClientSocket {
  readonly remoteAddress: string;
  readonly localAddress: string;
  heldBytes = 0;
  isClosed = false;
  private isEnding = false;

  constructor(
    private readonly socket: ClientSocket,
    private readonly delays: ReplyDelays,
    private readonly onDrain: () => void,
  ) {
    this.remoteAddress = socket.remoteAddress;
    this.localAddress = socket.localAddress;
  }

  get queuedBytes(): number {
    return this.heldBytes + this.socket.queuedBytes;
  }

  private get isDelayed(): boolean {
    return this.delays.isActive || this.heldBytes > 0;
  }

  write(bytes: Uint8Array, length = bytes.length): boolean {
    if (!this.isDelayed) return this.socket.write(bytes, length);
    const copy = new Uint8Array(bytes.subarray(0, length));
    this.heldBytes += length;
    this.delays.later(() => this.send(copy));
    return true;
  }

  tryWrite(bytes: Uint8Array, offset: number, length: number): number {
    return this.isDelayed ? 0 : (this.socket.tryWrite?.(bytes, offset, length) ?? 0);
  }

  pauseReading(): void {
    this.socket.pauseReading();
  }

  resumeReading(): void {
    this.socket.resumeReading();
  }

  end(): void {
    this.isEnding = true;
    if (this.heldBytes === 0) this.socket.end();
  }

  destroy(): void {
    this.socket.destroy();
  }

  private send(bytes: Uint8Array): void {
    this.heldBytes -= bytes.length;
    if (this.isClosed) return;
    this.socket.write(bytes);
    if (this.isEnding) this.end();
    else if (this.queuedBytes === 0) this.onDrain();
  }
}
