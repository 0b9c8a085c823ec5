/**
 * The keys for which a connection receives invalidations.
 * - `default`: all keys that it reads.
 * - `optin`: the keys that it reads directly after CLIENT CACHING YES.
 * - `optout`: all keys that it reads, except directly after CLIENT CACHING NO.
 * - `bcast`: all keys with one of its prefixes.
 */
export type TrackingMode = 'default' | 'optin' | 'optout' | 'bcast';

/** The options of CLIENT TRACKING ON. */
export interface TrackingOptions {
  readonly mode: TrackingMode;
  readonly isNoLoop: boolean;
  /** The client that receives the invalidations, or 0 for the connection itself. */
  readonly redirectId: number;
  /** Sorted Latin-1 text. Empty unless the mode is `bcast`. */
  readonly prefixes: readonly string[];
}

/** The gateway process that has a client. */
export interface ClientLocation {
  readonly gatewayId: string;
  readonly incarnation: number;
}

/** The gateways that have a client with some id, and those that did not reply. */
export interface ClientSearch {
  readonly found: readonly ClientLocation[];
  readonly unanswered: readonly string[];
}

/** The state of a connection that has enabled tracking. */
export interface ClientTracking {
  readonly options: TrackingOptions;
  /** True once an invalidation has found that the client to redirect to is gone. */
  readonly isRedirectBroken: boolean;
  /** True from CLIENT CACHING until the next command or transaction. */
  hasCachingFlag: boolean;
}
