/**
 * The operations of clients and their results, by key, as input for {@link verifyHistory}. Times are virtual
 * milliseconds.
 */
import type { Level } from '#libs/testing/linearizability';

export type KeyAction =
  | { readonly kind: 'get' }
  | { readonly kind: 'set'; readonly value: string }
  | { readonly kind: 'delete' }
  | { readonly kind: 'increment' }
  | { readonly kind: 'append'; readonly value: string };

/** The integer, string or nil in the reply. `OK` for SET. */
export type Answer = number | string | null;

/**
 * `failed`: the operation certainly had no effect. `unknown`: it may take effect at any time after its invocation, or
 * never.
 */
export type OperationOutcome = 'ok' | 'failed' | 'unknown';

export interface KeyOperation {
  /** Increases with each invocation by any client. */
  readonly id: number;
  /** Operations of one connection and key take effect in the order of their ids. */
  readonly connection: number;
  readonly key: string;
  readonly action: KeyAction;
  readonly invokeMs: number;
  /** Infinity if there was no reply. */
  readonly returnMs: number;
  readonly outcome: OperationOutcome;
  readonly answer: Answer;
  readonly level: Level;
  /** The table version of the client's gateway at the invocation, or 0 if it had no table. */
  readonly tableVersion: number;
}

/**
 * A period in which keys legitimately had two primaries. A forgotten node keeps serving them until it learns that it
 * was forgotten, so its replies in this period prove nothing. `untilMs` is Infinity while the period lasts.
 */
export interface SplitTime {
  readonly fromMs: number;
  untilMs: number;
  /** The version of the table that removed the old primary. Gateways with this table use the new one. */
  readonly tableVersion: number;
  /** Evaluated at the end of the run, because clients may first use a key during the period. */
  readonly concerns: (key: string) => boolean;
}

/** A crash or an eviction that may have lost a key. */
export interface Loss {
  readonly atMs: number;
  /** How long gateways may still serve the key's last value. It is 0 for an eviction, which revokes their leases first. */
  readonly leaseMs: number;
}

/** Everything that happened to the data in a run. */
export class History {
  readonly operations: KeyOperation[] = [];
  /** By key. */
  readonly losses = new Map<string, Loss[]>();
  readonly splits: SplitTime[] = [];
  /** The read commands that clients have sent, on any keys. */
  reads = 0;
  private nextId = 0;

  takeId(): number {
    return this.nextId++;
  }

  lose(key: string, atMs: number, leaseMs = 0): void {
    this.losses.set(key, [...(this.losses.get(key) ?? []), { atMs, leaseMs }]);
  }
}
