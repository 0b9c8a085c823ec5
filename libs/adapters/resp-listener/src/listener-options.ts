import type { Socket } from 'node:net';
import type { ClientSocketHandler } from '#libs/foundation/ports';
import type { BindAddress, ServerTls } from './socket-server.js';

export interface RespListenerOptions<Session> {
  readonly addresses: readonly BindAddress[];
  /** 0 picks a free port, which `start` returns. */
  readonly port: number;
  /** Whether other processes that also set this option may listen on the port. */
  readonly reusePort?: boolean;
  readonly handler: ClientSocketHandler<Session>;
  /** Unfinished TLS handshakes count as clients. */
  readonly maxClients: number;
  /** Idle time before TCP keep-alive probes start. 0 disables them. */
  readonly keepAliveMs: number;
  /**
   * A connection without traffic in either direction for this long is closed, unless it is waiting for a reply or is
   * subscribed. 0 disables the timeout.
   */
  readonly idleTimeoutMs: number;
  readonly tls?: ServerTls | undefined;
  /** The number of bytes that a connection may still buffer while reading is paused. */
  readonly highWaterBytes: number;
  /**
   * Returns whether the session has written all its pending replies, although the client may not have read them yet.
   * Called before closing a connection at shutdown, on idle timeout or after the client half-closes. By default, a
   * connection is idle if two consecutive checks find that something was written since its last input.
   */
  readonly isIdle?: (session: Session) => boolean;
  /**
   * Returns whether the session is waiting for published messages. Such a connection is exempt from the idle timeout.
   */
  readonly isListening?: (session: Session) => boolean;
  /** Returns the error line with which a new TCP connection is refused, if it is. */
  readonly refusalOf?: (socket: Socket) => string | undefined;
  /** Called for each connection that is rejected because of `maxClients` or `refusalOf`. */
  readonly onRefused?: () => void;
  /** Called when a handler throws, which is a bug. Only that connection is closed. If unset, the error is rethrown. */
  readonly onHandlerError?: (error: unknown, remoteAddress: string) => void;
}

/** Options that may change while the listener is open. */
export type ListenerTuning = Pick<RespListenerOptions<unknown>, 'maxClients' | 'keepAliveMs' | 'idleTimeoutMs'>;

/** Counters since the start, for metrics. */
export interface ListenerTraffic {
  bytesIn: number;
  bytesOut: number;
  accepted: number;
  /** Connections rejected because of `maxClients` or `refusalOf`. */
  refused: number;
  /** Closed because of `idleTimeoutMs`. */
  timedOut: number;
  /** TLS handshakes that failed. */
  failedHandshakes: number;
  /** Failed accept calls, usually caused by a lack of file descriptors. */
  failedAccepts: number;
}
