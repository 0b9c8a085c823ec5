/** What clients did and saw, key by key: what {@link verifyHistory} judges. Times are virtual milliseconds. */
import type { Level } from '#libs/testing/linearizability';

export type KeyAction =
  | { readonly kind: 'get' }
  | { readonly kind: 'set'; readonly value: string }
  | { readonly kind: 'delete' }
  | { readonly kind: 'increment' }
  | { readonly kind: 'append'; readonly value: string };

/** An integer, a string or nil, as the reply says; `OK` for SET. */
export type Answer = number | string | null;

/** `failed`: certainly without an effect. `unknown`: it may take effect at any time from its invocation on, or never. */
export type OperationOutcome = 'ok' | 'failed' | 'unknown';

export interface KeyOperation {
  /** Grows with the invocations of all clients. */
  readonly id: number;
  /** Operations of one connection and key take effect in the order of their ids. */
  readonly connection: number;
  readonly key: string;
  readonly action: KeyAction;
  readonly invokeMs: number;
  /** Infinity where there was no answer. */
  readonly returnMs: number;
  readonly outcome: OperationOutcome;
  readonly answer: Answer;
  readonly level: Level;
  /** Of the table that the client's gateway had at the invocation; 0 where it had none. */
  readonly tableVersion: number;
}

/**
 * A time in which keys had two primaries, lawfully: whoever has been given up serves them until it hears of that, and what it answers
 * meanwhile proves nothing. `untilMs` is Infinity while it lasts.
 */
export interface SplitTime {
  readonly fromMs: number;
  untilMs: number;
  /** Of the table that gave the earlier primary up: gateways that have it ask the new one. */
  readonly tableVersion: number;
  /** Asked in the end, since clients may use a key for the first time meanwhile. */
  readonly concerns: (key: string) => boolean;
}

/** What the data of a run went through. */
export class History {
  readonly operations: KeyOperation[] = [];
  /** By key: when a crash may have lost it. */
  readonly losses = new Map<string, number[]>();
  readonly splits: SplitTime[] = [];
  private nextId = 0;

  takeId(): number {
    return this.nextId++;
  }

  lose(key: string, atMs: number): void {
    const times = this.losses.get(key) ?? [];
    times.push(atMs);
    this.losses.set(key, times);
  }
}
