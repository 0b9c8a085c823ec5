/** What commands and REST ask of change feeds, and what they get. */
import type { ChangeId } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';

export interface FeedRange {
  readonly store: TableStore;
  /** Undefined: only what happens from now on; the id 0-0, which nobody has seen: from the first change that is kept. */
  readonly after: ChangeId | undefined;
  /** The last id that is wanted. */
  readonly until?: ChangeId;
  /** `until` is the id of a change that somebody was given, whatever the clock says. */
  readonly isSeen?: boolean;
}

export interface FeedRequest {
  readonly ranges: readonly FeedRange[];
  /** At most so many changes of each range. */
  readonly count: number;
  /** How long to wait where there is none at all; 0 for ever, undefined not at all. */
  readonly blockMs: number | undefined;
  /** Whoever asked has gone: nobody waits for the answer any more. */
  isGone?(): boolean;
}

export interface FeedPart {
  /** Nothing was left out up to here. */
  readonly upTo: ChangeId;
  /** As `ChangeReader` reads them. */
  readonly changes: Uint8Array;
  readonly count: number;
  /** What was asked for as seen, and is no longer kept, in order. */
  readonly gone?: readonly ChangeId[];
}

export type FeedOutcome =
  | { readonly ok: true; readonly parts: readonly FeedPart[] }
  /** Changes behind the asked id are gone; all are there from `first` on. */
  | { readonly ok: false; readonly reason: 'trimmed'; readonly first: ChangeId }
  /** Some storage nodes do not answer; or too many wait already. */
  | { readonly ok: false; readonly reason: 'unavailable' | 'busy' }
  /** The gateway ends. */
  | { readonly ok: false; readonly reason: 'stopping' };
