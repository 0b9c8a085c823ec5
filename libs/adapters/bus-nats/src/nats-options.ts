import { BOUNDS } from '#libs/foundation/kernel';
import type { Turns } from '#libs/foundation/ports';
import type { SlowServerReport } from './slow-server-report.js';

/** The credentials of a process. Files are read again on every reconnect, so rotated credentials take effect. */
export type NatsCredentials =
  | { readonly kind: 'user'; readonly user: string; readonly password: string }
  | { readonly kind: 'token'; readonly token: string }
  /** An nkey: the seed (`SU…`), or a file that holds it. */
  | { readonly kind: 'nkey'; readonly seed: string }
  | { readonly kind: 'nkey-file'; readonly seedFile: string }
  /** A `.creds` file: JWT and seed. */
  | { readonly kind: 'creds-file'; readonly credsFile: string };

/**
 * TLS options. If present, even when empty, TLS is required. Text values are PEM. Files are read again on every
 * reconnect.
 */
export interface NatsTlsOptions {
  readonly ca?: string;
  readonly caFile?: string;
  readonly cert?: string;
  readonly certFile?: string;
  readonly key?: string;
  readonly keyFile?: string;
  /** For servers that expect TLS before their first protocol line. */
  readonly handshakeFirst?: boolean;
}

export type NatsErrorKind =
  /** The server refused a publish or a subscription. */
  | 'permission'
  /** The server refused the credentials, at a reconnect. */
  | 'authorization'
  /** The server ended the connection because this client read too slowly. */
  | 'slow-consumer'
  /** The server stopped responding to pings. */
  | 'stale-connection'
  /** Any other error that the server sent. */
  | 'server'
  /** A message that could not be sent because of its subject or headers. */
  | 'publish'
  /** A message that could not be sent because of its size. */
  | 'too-large'
  /** A received message that was dropped because of its reply subject. */
  | 'reply-subject'
  /** A handler or callback threw. */
  | 'handler'
  /** The first attempt to connect failed; further ones follow and are not reported. */
  | 'unreachable'
  /** The connection did not close cleanly. */
  | 'close';

/** An asynchronous error that does not belong to any call. */
export interface NatsBusError {
  readonly kind: NatsErrorKind;
  readonly error: unknown;
  /** The affected subject, if known. */
  readonly subject?: string;
}

/** A change of the server that a connection uses. */
export interface NatsServerEvent {
  /** `lame-duck`: the server has announced its shutdown. `moved`: the bus has left such a server, or a `slow` one, for this one. */
  readonly kind: 'lost' | 'reconnected' | 'lame-duck' | 'slow' | 'moved';
  readonly server: string;
}

/** The subjects that a process must be allowed to use. */
export interface NeededSubjects {
  /** Subjects without subscribers, which are probed on every connect. */
  readonly probed: readonly string[];
  includes(subject: string): boolean;
  /** Whether an empty message to the subject is harmless, so that a denied permission can be checked again. */
  mayProbe(subject: string): boolean;
}

export interface NatsOptions {
  /** `nats://host:port` or `host:port`. Without `credentials`, the user and password of the first URL are used. */
  readonly servers: readonly string[];
  /** The connection's name in the server's monitoring. */
  readonly name?: string;
  readonly credentials?: NatsCredentials;
  readonly tls?: NatsTlsOptions;
  /** How long the first connection may take in total, over all servers and attempts. */
  readonly connectTimeoutMs?: number;
  /** The timeout of one connection attempt, including reconnects. */
  readonly attemptTimeoutMs?: number;
  /** Wait for the first connection without a timeout. Invalid credentials still end the wait. */
  readonly waitOnFirstConnect?: boolean;
  /** Aborts the wait for the first connection. */
  readonly signal?: AbortSignal;
  /** Reconnect attempts per server. -1 means unlimited. */
  readonly maxReconnectAttempts?: number;
  readonly reconnectWaitMs?: number;
  /** Maximum random delay added to each reconnect wait, so that clients of a restarted server do not arrive at once. */
  readonly reconnectJitterMs?: number;
  /** Delay before retrying a subscription that the server rejected. */
  readonly refusedWaitMs?: number;
  readonly pingIntervalMs?: number;
  /** Limits `pingIntervalMs` while another server is known. Leaving the only server early would gain nothing. */
  readonly failoverPingIntervalMs?: number;
  /** Unanswered pings after which the connection counts as lost. */
  readonly maxPingsOut?: number;
  /** How long `close` may wait for messages in flight. */
  readonly closeTimeoutMs?: number;
  /** Maximum bytes waiting to be written to the server, without flow-controlled messages. Above this, `publish` returns false. */
  readonly maxPendingBytes?: number;
  /** Maximum pending requests. Further requests are rejected. */
  readonly maxPendingRequests?: number;
  /** The prefix of reply subjects. NATS permissions may require a separate prefix per user. */
  readonly inboxPrefix?: string;
  /** Returns a subject token that becomes part of a request's reply subject, so that permissions can refer to it. */
  readonly requestKindOf?: (subject: string) => string;
  /** A received message is dropped if this returns false. */
  readonly isReplyAllowed?: (subject: string, replyTo: string) => boolean;
  readonly neededSubjects?: NeededSubjects;
  /** The first connection fails if the server's `max_payload` is lower. */
  readonly minPayloadBytes?: number;
  /** Messages without headers are sent in fragments if they exceed `max_payload`, up to this size. */
  readonly maxSplitBytes?: number;
  /**
   * How long the bus holds outgoing messages and still counts as connected after it loses one of several servers. The
   * messages are dropped if it has not reconnected by then.
   */
  readonly reconnectGraceMs?: number;
  /** If present, the bus watches for a slow server, notes it here, and moves to a faster one. */
  readonly slowServers?: SlowServerReport;
  /** Answers to frames wait for the work that the frames have caused. Without this option, they wait for an immediate. */
  readonly turns?: Turns | undefined;
  /** With `slowServers`, the bus also measures its `linkDelayMs`. Only a connection without backlogs can do that. */
  readonly measuresLink?: boolean;
  readonly onServerEvent?: (event: NatsServerEvent) => void;
  readonly onError?: (error: NatsBusError) => void;
}

export const NATS_DEFAULTS = {
  name: 'hypercache',
  connectTimeoutMs: 10_000,
  attemptTimeoutMs: 3_000,
  maxReconnectAttempts: -1,
  reconnectWaitMs: 250,
  reconnectJitterMs: 250,
  refusedWaitMs: 5_000,
  pingIntervalMs: 2_000,
  maxPingsOut: 2,
  closeTimeoutMs: 5_000,
  maxPendingBytes: BOUNDS.maxReconnectBufferBytes,
  maxPendingRequests: 16_384,
  inboxPrefix: '_INBOX',
} as const;
