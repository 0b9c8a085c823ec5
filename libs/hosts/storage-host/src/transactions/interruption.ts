import type { Outcome } from '#libs/commands';
import { type ErrorCode, errorText } from '#libs/foundation/kernel';
import type { TransactionStatus } from '#libs/protocol/wire';
import { leaseName } from '../stores/key-name.js';
import type { StoreShards } from '../stores/store-shards.js';

/** Why a command or a transaction request ends without a change. */
export type Interruption =
  | { readonly kind: 'status'; readonly status: Exclude<TransactionStatus, 'done'>; readonly firstPartition?: number }
  | { readonly kind: 'error'; readonly text: string }
  /** The request runs again when one of the named keys is woken. The names are results of `keyName`. */
  | { readonly kind: 'wait'; readonly outcome: Exclude<Outcome, 'done'>; readonly names: readonly string[] };

export function withStatus(status: Exclude<TransactionStatus, 'done'>): Interruption {
  return { kind: 'status', status };
}

export function withError(code: ErrorCode): Interruption {
  return { kind: 'error', text: errorText(code) };
}

export function outOfMemory({ outOfMemoryText }: StoreShards): Interruption {
  return { kind: 'error', text: outOfMemoryText };
}

/** Too many values are being read from disk. An operation of a client is deferred instead of refused. */
export const CROWDED = withError('NODE_BUSY');

/** The name under which operations wait for {@link AWAITS_REPLICATION}. No key has it. */
export const REPLICATION_WAIT = 'replication';

/** A write lacks only the memory that is reserved for replication. An operation of a client is deferred instead of queued. */
export const AWAITS_REPLICATION: Interruption = { kind: 'wait', outcome: 'wait-memory', names: [REPLICATION_WAIT] };

export function awaitingLease(cell: number): Interruption {
  return { kind: 'wait', outcome: 'wait-key', names: [leaseName(cell)] };
}
