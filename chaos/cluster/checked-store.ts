/** The kinds of store that can hold the checked keys. Clients get the same checks with each. */
import type { Level } from '#libs/testing/linearizability';

export const STORE_KINDS = ['default', 'durable', 'one'] as const;
export type StoreKind = (typeof STORE_KINDS)[number];

/** The flags of the services that create such a store. At ONE, a store is `available`. */
export const STORE_FLAGS: Readonly<Record<StoreKind, readonly string[]>> = {
  default: [],
  durable: ['--durable', 'true'],
  one: ['--consistency', 'one'],
};

export function levelOf(store: StoreKind): Level {
  return store === 'one' ? 'ONE' : 'QUORUM';
}
