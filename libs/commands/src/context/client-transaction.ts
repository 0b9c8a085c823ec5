/** The commands that a client has queued since MULTI. */
export interface ClientTransaction {
  readonly count: number;
  /** The memory that the queue takes. */
  readonly heldBytes: number;
}
