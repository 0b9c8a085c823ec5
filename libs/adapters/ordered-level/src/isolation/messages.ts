/** The messages between an isolated store and its process. */
import type { DiskErrorCode, OrderedStore } from '#libs/foundation/ports';

export type Method = 'open' | Exclude<keyof OrderedStore, 'getNow' | 'getCached'>;

export interface Call {
  readonly id: number;
  readonly method: Method;
  readonly args: readonly unknown[];
}

export interface Outcome {
  readonly id: number;
  readonly error?: { readonly code: DiskErrorCode; readonly message: string } | undefined;
  readonly value?: unknown;
}

export type Report = Outcome | 'salvaged';
