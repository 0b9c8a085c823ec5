/** What a store promises of its copies where operations do not say it, and what it does when copies are lost. */

/**
 * When an operation is answered: `one`: once the primary has it; `quorum`: once a majority of the configured owners has
 * it; `all`: once every owner has it.
 */
export const CONSISTENCY_LEVELS = ['one', 'quorum', 'all'] as const;
export type ConsistencyLevel = (typeof CONSISTENCY_LEVELS)[number];

/**
 * Who may become the primary of a partition. `safe`: an owner that knows all that a majority has, so that partitions without
 * a majority wait. `available`: any survivor, so that they are served on, and what it did not have is lost.
 */
export const FAILOVER_MODES = ['safe', 'available'] as const;
export type FailoverMode = (typeof FAILOVER_MODES)[number];

/**
 * Which change stays where two nodes have changed a key without knowing of each other, as a primary and one that had been cut off: the
 * later one, the earlier one, or, of numbers that were added to, the sum.
 */
export const CONFLICT_POLICIES = ['last-writer-wins', 'first-writer-wins', 'merge'] as const;
export type ConflictPolicy = (typeof CONFLICT_POLICIES)[number];

/**
 * What a level says of the failover where nobody else does: what QUORUM and ALL have acknowledged must not be lost. ONE leaves it as
 * it is.
 */
export function failoverFor({ consistency = 'one' }: { readonly consistency?: ConsistencyLevel | undefined }): {
  readonly failover?: FailoverMode;
} {
  return consistency === 'one' ? {} : { failover: 'safe' };
}
