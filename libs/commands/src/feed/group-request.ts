/** Requests to the consumer groups of change feeds, and their results. */
import type { ChangeId } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';
import type { FeedOutcome, FeedPart } from './feed-request.js';
import type { GroupState, PendingChange } from './group-state.js';

interface GroupName {
  readonly store: TableStore;
  readonly group: string;
}

/** Delivers pending changes again. */
export interface GroupClaim {
  readonly consumer: string;
  /** If the changes exceed one reply, it delivers the first ones (the default), or none, or all without their contents. */
  readonly ifTooLarge?: 'first' | 'none' | 'ids';
  /** Returns the ids of the changes to read. */
  choose(state: GroupState): readonly ChangeId[];
  /** Returns a change's new delivery, or undefined if it is not to be delivered. The group may have changed since `choose`. */
  deliver(id: ChangeId, pending: PendingChange | undefined): PendingChange | undefined;
}

export type GroupRequest = GroupName &
  (
    | { readonly type: 'create'; readonly after: ChangeId | undefined }
    | { readonly type: 'destroy' }
    /** Ignores `group`. */
    | { readonly type: 'list' }
    /** `change` is called again after a conflict. If it returns its argument, nothing is written. */
    | { readonly type: 'update'; change(state: GroupState): GroupState }
    /** Changes that are no longer retained stop being pending. */
    | ({ readonly type: 'claim' } & GroupClaim)
    | {
        readonly type: 'read';
        readonly consumer: string;
        /**
         * Read this consumer's pending changes after this id. Undefined reads changes that no consumer has received.
         */
        readonly after: ChangeId | undefined;
        readonly count: number;
        readonly blockMs: number | undefined;
        /** The changes count as acknowledged on delivery (NOACK). */
        readonly isAcknowledged: boolean;
      }
  );

export interface GroupResult {
  readonly ok: true;
  /** The number of groups or changes affected. */
  readonly count: number;
  /** The changes that were read. */
  readonly part?: FeedPart;
  /** The ids of those changes, after a claim. */
  readonly ids?: readonly ChangeId[];
  /** The first chosen change that a claim has left, because the reply was full. */
  readonly firstLeft?: ChangeId | undefined;
  /** By name: all groups for `list`, and the group as it was before an `update`. */
  readonly groups?: ReadonlyMap<string, GroupState>;
}

export type GroupOutcome =
  | GroupResult
  | Extract<FeedOutcome, { ok: false }>
  | { readonly ok: false; readonly reason: 'no group' | 'exists' | 'full' | 'too large' };
