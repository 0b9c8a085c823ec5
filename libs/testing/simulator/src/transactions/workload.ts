/** The interfaces between the workloads of the `transactions` suite and the load that runs them. */
import type { OperationOutcome } from '../history.js';
import type { SimRng } from '../sim-rng.js';
import type { Reply, TransactionClient, Words } from './transaction-client.js';

export type HotRead = (client: TransactionClient) => void;

/** One kind of transaction, with its own keys and invariants. */
export interface TransactionWorkload {
  /** All keys that the workload has used. */
  readonly keys: readonly string[];
  /** Sends one request. */
  send(client: TransactionClient, rng: SimRng): void;
  /** Plain reads of current keys that gateways can answer themselves. Each call sends and checks one. */
  readonly hotReads?: readonly HotRead[];
  /** The command that returns the whole value of a key. */
  readOf(key: string): Words;
  /** Checks the values of {@link keys} after all transactions have ended. */
  verify(values: readonly Reply[]): void;
}

export interface RequestSpan {
  readonly invokeMs: number;
  readonly returnMs: number;
  readonly outcome: OperationOutcome;
}

/** Decides which torn transactions the design allows, and counts them. */
export interface TearRules {
  /** Whether a takeover without a majority may have lost the request's change to this key. */
  mayLose(key: string, request: RequestSpan): boolean;
  /** Counts a tear that such losses explain. */
  accept(): void;
}

export const NO_TEARS: TearRules = { mayLose: () => false, accept: () => undefined };

export interface WorkloadParts {
  /** True at QUORUM. At ONE, a failover may lose whole transactions, and reads may be stale. */
  readonly isStrict: boolean;
  readonly rng: SimRng;
  readonly tears: TearRules;
  nowMs(): number;
  report(finding: string): void;
}
