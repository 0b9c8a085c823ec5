import type { SimRng } from '../sim-rng.js';
import type { Reply, TransactionClient, Words } from './transaction-client.js';

/** One kind of transactions, with its own keys and invariants. */
export interface TransactionWorkload {
  /** All keys that it has used. */
  readonly keys: readonly string[];
  /** Sends one request. */
  send(client: TransactionClient, rng: SimRng): void;
  /** The command that returns the whole value of a key. */
  readOf(key: string): Words;
  /** Checks the values of {@link keys} after all transactions have ended. */
  verify(values: readonly Reply[]): void;
}

export interface WorkloadParts {
  /** True at QUORUM. At ONE, a failover may lose whole transactions, and reads may be stale. */
  readonly isStrict: boolean;
  readonly rng: SimRng;
  nowMs(): number;
  report(finding: string): void;
}
