import type { Socket } from 'node:net';
import type { RespListenerOptions } from './listener-options.js';
import type { SharedReader } from './shared-reads.js';
import { TcpClientSocket, type ListenerState } from './tcp-client-socket.js';

/** The consecutive checks that must find a connection quiet, if the host cannot report that it is idle. */
const QUIET_CHECKS = 2;

/** A connection and its session. It turns the socket's events into calls of the host's handler. */
export class RespConnection<Session> {
  readonly client: TcpClientSocket;
  /** The monotonic time at which a connection that is waiting for its last reply is destroyed. */
  finishByMs = Infinity;
  /** While false, input is discarded, so none of it is executed. */
  acceptsInput = true;
  private readonly session: Session;
  private quietChecks = 0;
  private wasAtRest = false;
  private closed = false;
  private seenWrittenBytes = 0;

  constructor(
    socket: Socket,
    /** The source of the socket's bytes. Undefined if the socket is read as a stream. */
    reader: SharedReader | undefined,
    private readonly state: ListenerState,
    private readonly options: RespListenerOptions<Session>,
    onEnd: (connection: RespConnection<Session>) => void,
    onClose: (connection: RespConnection<Session>) => void,
  ) {
    const { handler } = options;
    this.client = new TcpClientSocket(socket, state, () => this.guard(() => handler.onDrain(this.session)));
    this.session = handler.onConnect(this.client);
    if (reader === undefined) socket.on('data', this.onData);
    else {
      reader.onChunk = this.onData;
      socket.resume();
    }
    socket.on('end', () => {
      this.acceptsInput = false;
      this.guard(() => handler.onEnd?.(this.session));
      onEnd(this);
    });
    socket.on('close', () => {
      this.closed = true;
      onClose(this);
      this.guard(() => handler.onClose(this.session));
    });
  }

  /**
   * Whether all replies have been written, although the client may not have read them yet. If only the order of input
   * and output shows that, the output queue must also be empty, now and at the previous check.
   */
  isAnswered(): boolean {
    const { isIdle } = this.options;
    if (isIdle) return isIdle(this.session);
    const isQuiet = this.client.queuedBytes === 0 && !this.client.awaitingReply;
    this.quietChecks = isQuiet ? this.quietChecks + 1 : 0;
    return this.quietChecks >= QUIET_CHECKS;
  }

  /** Whether all replies were already written at the previous call, and no input has been accepted since. */
  isAtRest(): boolean {
    const { wasAtRest } = this;
    this.wasAtRest = this.isAnswered();
    return wasAtRest && this.wasAtRest;
  }

  /**
   * Whether the connection is busy although quiet: its client is subscribed, or has a running command and is reading
   * its replies. This is known only if the host reports it.
   */
  awaitsReply(): boolean {
    const { isIdle, isListening } = this.options;
    if (isListening?.(this.session) === true) return true;
    return isIdle !== undefined && this.client.queuedBytes === 0 && !isIdle(this.session);
  }

  /** Whether replies wait for the client, or have been written since the last call. */
  isSending(): boolean {
    const { writtenBytes, queuedBytes } = this.client;
    const hasWritten = writtenBytes !== this.seenWrittenBytes;
    this.seenWrittenBytes = writtenBytes;
    return hasWritten || queuedBytes > 0;
  }

  /**
   * This is the hot path, so it has no closure and no allocation. A try block costs nothing until something is thrown.
   */
  private readonly onData = (chunk: Uint8Array): void => {
    const { client, state } = this;
    state.traffic.bytesIn += chunk.length;
    if (client.isEnding || !this.acceptsInput) return;
    this.wasAtRest = false;
    client.lastTick = state.tick;
    client.awaitingReply = true;
    try {
      this.options.handler.onData(this.session, chunk);
    } catch (error) {
      this.fail(error);
    }
  };

  private guard(call: () => void): void {
    try {
      call();
    } catch (error) {
      this.fail(error);
    }
  }

  private fail(error: unknown): void {
    if (!this.options.onHandlerError) throw error;
    this.options.onHandlerError(error, this.client.remoteAddress);
    if (!this.closed) this.client.destroy();
  }
}
