import type { FetchedKey } from '#libs/protocol/rdb';
import type { Place } from '#libs/tools/client';

export interface Batch {
  readonly place: Place;
  readonly keys: readonly FetchedKey[];
  /** Where to continue after this batch. Undefined if the source cannot continue here. */
  readonly position?: string | undefined;
}

/** A data set that is read in batches of bounded size, any number of times. */
export interface Source {
  /** Changes when positions become invalid, as when a server restarts or a file is replaced. */
  readonly identity: string;
  /** The number of keys per place. A live source only estimates them. */
  readonly sizes: readonly { readonly place: Place; readonly keys: number }[];
  /** The code of each function library. */
  readonly libraries: readonly Uint8Array[];
  /** Which keys the source may evict, as the name of a policy of Redis. Undefined if that is not known. */
  readonly policy?: string | undefined;
  /** How far the expiries of two reads of an unchanged key can differ. */
  readonly expiryPrecisionMs: number;
  batches(position?: string): AsyncIterable<Batch>;
  close(): Promise<void> | void;
}

export function totalKeys({ sizes }: Pick<Source, 'sizes'>): number {
  return sizes.reduce((sum, { keys }) => sum + keys, 0);
}

/** The limits of one batch from a file. */
export const MAX_BATCH_KEYS = 1_000;
export const MAX_BATCH_BYTES = 4 * 1024 * 1024;
