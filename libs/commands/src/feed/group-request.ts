/** Requests to the consumer groups of change feeds, and their results. */
import type { ChangeId } from '#libs/data/change-feed';
import type { TableStore } from '#libs/control/cluster';
import type { FeedOutcome, FeedPart } from './feed-request.js';

interface GroupName {
  readonly store: TableStore;
  readonly group: string;
}

export type GroupRequest = GroupName &
  (
    | { readonly type: 'create'; readonly after: ChangeId | undefined }
    | { readonly type: 'destroy' }
    | { readonly type: 'acknowledge'; readonly ids: readonly ChangeId[] }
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

export type GroupOutcome =
  /** `count` is the number of groups or changes affected. `part` holds the changes that were read. */
  | { readonly ok: true; readonly count: number; readonly part?: FeedPart }
  | Extract<FeedOutcome, { ok: false }>
  | { readonly ok: false; readonly reason: 'no group' | 'exists' | 'full' };
