/** What commands ask of consumer groups, and what they get. */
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
        /** What this consumer has got and not acknowledged, behind this id; undefined: what nobody has got yet. */
        readonly after: ChangeId | undefined;
        readonly count: number;
        readonly blockMs: number | undefined;
        /** Nothing is to be acknowledged. */
        readonly isAcknowledged: boolean;
      }
  );

export type GroupOutcome =
  /** How many groups or changes it was about, and the changes that were read. */
  | { readonly ok: true; readonly count: number; readonly part?: FeedPart }
  | Extract<FeedOutcome, { ok: false }>
  | { readonly ok: false; readonly reason: 'no group' | 'exists' | 'full' }
  | { readonly ok: false; readonly reason: 'failed'; readonly message: string };
