/** The commands that a client has queued since MULTI. */
export interface ClientTransaction {
  readonly count: number;
  /** The memory that the queue takes. */
  readonly heldBytes: number;
}

/** The transaction state of the current client. The dispatcher itself queues commands and runs EXEC. */
export interface TransactionControl {
  begin(): void;
  /** Drops the queued commands, and ends all watches. */
  discard(): void;
  /** Watches the keys of the request. Writes the reply, which is deferred until the primaries have registered them. */
  watch(): void;
  unwatch(): void;
}
