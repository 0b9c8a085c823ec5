import type { Task } from '#libs/foundation/kernel';

/** A client matches if it meets all conditions that are present. */
export interface ClientFilter {
  readonly ids?: ReadonlySet<number> | undefined;
  /** The other conditions, by their option name in lower case, such as `maxage` or `not-user`. */
  readonly conditions: ReadonlyMap<string, string>;
}

/** The number of clients that other gateways have closed or unblocked, and the gateways that did not reply. */
export interface RemoteOutcome {
  readonly count: number;
  readonly unanswered: readonly string[];
}

/** The clients of the other gateways. */
export interface RemoteClients {
  /** Fetches their lines of CLIENT LIST. A gateway that does not reply is left out. */
  list(filter: ClientFilter): Task<readonly string[]>;
  kill(filter: ClientFilter): Task<RemoteOutcome>;
  /** See `ClientWait.interrupt`. */
  unblock(id: number, error: string | undefined): Task<RemoteOutcome>;
}
