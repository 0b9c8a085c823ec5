/**
 * The resources that a request uses besides its key arguments. A command declares them in its row, and ACL rules are
 * checked against them.
 */
import type { KeyMode } from '#libs/control/cluster';
import { ALL_DATABASES, MAX_DATABASES } from '#libs/foundation/kernel';
import { databaseArgument, isDatabaseError } from '../arguments/database-argument.js';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';

export type Use =
  /** A store as a whole, such as its definition or statistics. */
  | { readonly kind: 'store'; readonly name: string }
  /** The entries of a store, or their changes. */
  | { readonly kind: 'entries'; readonly name: string }
  | { readonly kind: 'all-stores' }
  /** Another command, whose data or power this one has too. A refusal names it, or `shown`. */
  | { readonly kind: 'command'; readonly name: string; readonly shown?: string }
  /** A key that is not an argument. The name has one character for each byte. */
  | { readonly kind: 'key'; readonly name: string; readonly mode: KeyMode }
  /** Every key that matches a glob pattern. */
  | { readonly kind: 'keys'; readonly pattern: string; readonly mode: KeyMode }
  /** The channels, or channel patterns, in the arguments from 1 to before `end`. */
  | { readonly kind: 'channels' | 'channel-patterns'; readonly end: number };

/**
 * The function must accept a request that lacks arguments, because REST checks a command before it reads the body.
 * `ownStore` is set for a confined user.
 */
export type RequestUses = (request: Request, selectedStore: string, ownStore?: string) => readonly Use[];

export const READS_ALL_KEYS: Use = { kind: 'keys', pattern: '*', mode: 'R' };

/** The store that an argument names. */
export function namedStore(index: number): RequestUses {
  return (request) => (index < request.count ? [{ kind: 'store', name: argumentText(request, index) }] : []);
}

/** The store that an optional argument names, or all stores without it. */
export function namedOrAllStores(index: number): RequestUses {
  return (request, selected) =>
    index < request.count ? namedStore(index)(request, selected) : [{ kind: 'all-stores' }];
}

/** Functions and cached scripts belong to the users of all stores. */
export const ALL_STORES: RequestUses = () => [{ kind: 'all-stores' }];
export const ONE_CHANNEL: RequestUses = () => [{ kind: 'channels', end: 2 }];
export const ALL_CHANNELS: RequestUses = (request) => [{ kind: 'channels', end: request.count }];
export const CHANNEL_PATTERNS: RequestUses = (request) => [{ kind: 'channel-patterns', end: request.count }];

/** The databases that a request uses: numbers, {@link SELECTED_DATABASE} or {@link ALL_DATABASES}. It may lack arguments. */
export type RequestDatabases = (request: Request) => readonly number[];

export const SELECTED_DATABASE = -1;
export const EVERY_DATABASE: RequestDatabases = () => [ALL_DATABASES];

/** The databases that these arguments name. An invalid one is left out, because the command fails on it. */
export function databasesAt(request: Request, ...indexes: number[]): number[] {
  return indexes
    .filter((index) => index < request.count)
    .map((index) => databaseArgument(request, index, MAX_DATABASES))
    .filter((database) => !isDatabaseError(database));
}

/** The selected database, and each one that follows `option` among the arguments from `first` on. */
export function selectedAndOption(option: string, first: number): RequestDatabases {
  return (request) => {
    const found = new Set([SELECTED_DATABASE]);
    for (let index = first; index < request.count; index++)
      if (argumentIs(request, index, option))
        for (const database of databasesAt(request, index + 1)) found.add(database);
    return [...found];
  };
}
