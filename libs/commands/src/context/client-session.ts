import type { ConsistencyLevel } from '#libs/control/cluster';
import type { RespVersion } from '#libs/protocol/resp';
import type { Permissions } from '../acl/permissions.js';
import type { Subscriptions } from '../pubsub/channels.js';
import type { ClientTransaction } from './client-transaction.js';
import type { ClientTracking } from './client-tracking.js';

/** The buffers of a client connection, in bytes. */
export interface ClientBuffers {
  /** The unused part of the input buffer. */
  readonly inputFreeBytes: number;
  /** Commands that a storage node has deferred until the client reads its replies. */
  readonly deferredBytes: number;
  /** The buffer in which a turn's replies are collected: its size, its use, and its highest use so far. */
  readonly outputCapacityBytes: number;
  readonly outputBytes: number;
  readonly outputPeakBytes: number;
  /** The number of replies that wait for an earlier reply. */
  readonly waitingReplies: number;
  /** Bytes that the socket has not sent yet. */
  readonly socketBytes: number;
  /** All memory that is allocated for the client's requests and replies. */
  readonly totalBytes: number;
}

/** A blocking command in progress. */
export interface ClientWait {
  /** False until the command has checked all of its keys once. */
  readonly isWaiting: boolean;
  /** Ends the wait as a timeout would, or with an error. Returns false if it is already ending. */
  interrupt(error?: string): boolean;
  /** Called when the client disconnects or closes its sending side. */
  onClientLeft?(): void;
}

/** The state of one client connection, which commands can read and change. */
export interface ClientSession {
  readonly id: number;
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** Wall-clock time at which the client connected. */
  readonly connectedAtMs: number;
  readonly lastCommandAtMs: number;
  readonly lastCommandName: string;
  readonly totalCommands: number;
  readonly queuedReplyBytes: number;
  /** Unread request bytes held for this client. */
  readonly queuedRequestBytes: number;
  readonly buffers: ClientBuffers;
  /** True while the gateway does not read from the client. */
  readonly isReadPaused: boolean;
  /** True after MONITOR. */
  readonly isMonitor: boolean;
  /** The client's blocking command, if it has one in progress. */
  readonly wait?: ClientWait | undefined;
  name: string;
  libraryName: string;
  libraryVersion: string;
  protocol: RespVersion;
  database: number;
  /** Name of the selected store. */
  readonly store: string;
  /** Undefined if the user may do everything. */
  readonly permissions?: Permissions | undefined;
  /** The only store that the user may use, if it is confined. */
  readonly ownStore?: string | undefined;
  /** Whether the client has selected its store by name. It then keeps that store when it logs in as another user. */
  hasNamedStore?: boolean;
  user: string;
  authenticated: boolean;
  noEvict: boolean;
  noTouch: boolean;
  /** True after CLIENT CAPA REDIRECT. */
  followsRedirects: boolean;
  /** True after CLIENT CAPA ABORT-ON-ERROR. */
  abortsOnError: boolean;
  /** True after READONLY. */
  isReadOnly: boolean;
  /** Set while the last SELECT asked for a database that the configuration promises, but that does not exist. */
  missingDatabase?: number | undefined;
  /** True after CLUSTER NODES. */
  hasListedNodes?: boolean;
  /** The options that the client has set with REPLCONF. */
  syncOptions?: SyncOptions | undefined;
  /** The default consistency level of the connection's operations. Undefined selects the store's level. */
  consistency: ConsistencyLevel | undefined;
  /** The client's subscriptions, or undefined if it has none. */
  readonly subscriptions: Subscriptions | undefined;
  /** Undefined unless the client has enabled CLIENT TRACKING. */
  readonly tracking?: ClientTracking | undefined;
  /** Undefined outside MULTI. */
  readonly transaction?: ClientTransaction | undefined;
  /** The keys that the client watches, if any. */
  readonly watches?: { readonly size: number } | undefined;
  /** The mode set by CLIENT REPLY. Replies are dropped unless it is `on`. */
  replyMode: 'on' | 'off' | 'skip';
  closeAfterReplies(): void;
}

export interface SyncOptions {
  /** The client accepts a file that ends with a mark, instead of starting with its length. */
  acceptsEndMark: boolean;
  /** The client wants a file, and no changes after it. */
  isFileOnly: boolean;
  isFunctionsOnly: boolean;
}
