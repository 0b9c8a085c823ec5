/** Requests to read change feeds, from commands and REST, and their results. */
import type { ChangeId } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';

export interface FeedRange {
  readonly store: TableStore;
  /** Read the changes after this id. Undefined reads only future changes; 0-0 starts at the oldest retained change. */
  readonly after: ChangeId | undefined;
  /** The last id to return. */
  readonly until?: ChangeId;
  /** `until` is the id of a change that was already delivered, so it is valid even if it is ahead of the clock. */
  readonly isSeen?: boolean;
  /** A read that has made progress ends after this time, even if it has not reached the gateway's clock. */
  readonly maxReadMs?: number;
}

export interface FeedRequest {
  readonly ranges: readonly FeedRange[];
  /** The maximum number of changes per range. */
  readonly count: number;
  /** How long to block if there are no changes. 0 blocks indefinitely; undefined does not block. */
  readonly blockMs: number | undefined;
  /** Reads a store's replay feed, or only its position: a part that ends after all changes so far, and one that ends before all later ones. */
  readonly replay?: 'changes' | 'position';
  /** Whether the client has disconnected, so that the read can be abandoned. */
  isGone?(): boolean;
}

export interface FeedPart {
  /** The result is complete up to this id. */
  readonly upTo: ChangeId;
  /** The changes, encoded for `ChangeReader`. */
  readonly changes: Uint8Array;
  readonly count: number;
  /** The ids, in order, of requested changes that were delivered earlier and are no longer retained. */
  readonly gone?: readonly ChangeId[];
}

export type FeedOutcome =
  /** One part for each range. The last ranges have none if the earlier ones have filled a reply. */
  | { readonly ok: true; readonly parts: readonly FeedPart[] }
  /** Some changes after the requested id were trimmed. The feed is complete from `first` on. */
  | { readonly ok: false; readonly reason: 'trimmed'; readonly first: ChangeId }
  /** `unavailable`: a storage node does not respond. `busy`: too many reads are already waiting. */
  | { readonly ok: false; readonly reason: 'unavailable' | 'busy' }
  /** The gateway is shutting down. */
  | { readonly ok: false; readonly reason: 'stopping' };
