import type { ClusterEvent, ClusterFormed } from './cluster-event.js';
import type { Requester, ClusterChange, RefusalCode } from '../messages/cluster-change.js';
import type { TableNode } from '../table/cluster-table.js';
import type { EpochReports, MoveFinished } from '../messages/requests.js';

/** A request to the coordinator's state machine; see `decide`. */
export type ClusterCommand =
  /** `featureLevel` is committed together with the formation. By default it is the oldest that a cluster runs at. */
  | ({ readonly type: 'FormCluster'; readonly featureLevel?: number } & Omit<ClusterFormed, 'type'>)
  /** A ready member sent a heartbeat. Its status in `node` is `up`. */
  | ({ readonly type: 'Announce'; readonly node: TableNode } & MayPromote)
  | { readonly type: 'Suspect'; readonly nodeId: string }
  | ({ readonly type: 'DeclareDown'; readonly nodeId: string } & MayPromote)
  | ({ readonly type: 'Leave'; readonly nodeId: string; readonly incarnation: number } & MayPromote)
  /** Promotes owners of partitions whose primary is gone, if promotion was not permitted when it failed. */
  | ({ readonly type: 'FailOver' } & WithoutLost)
  | { readonly type: 'Forget'; readonly nodeId: string }
  /** Requested by the process itself, because it is about to stop. */
  | { readonly type: 'Drain'; readonly nodeId: string; readonly incarnation: number }
  /** `replaces` names the owner that the target replaces: none if empty, and the primary if omitted. */
  | { readonly type: 'StartMove'; readonly partition: number; readonly target: string; readonly replaces?: string }
  | { readonly type: 'FinishMove'; readonly report: MoveFinished }
  | { readonly type: 'AbortMove'; readonly partition: number; readonly moveId: number; readonly reason: string }
  | { readonly type: 'RemoveOwner'; readonly partition: number; readonly nodeId: string }
  /** Returns leadership to the placement's primary. Applies only in `epoch`, and only while nothing else changes. */
  | { readonly type: 'HandBack'; readonly partition: number; readonly epoch: number; readonly primary: string }
  /** The epoch's candidate could not begin, so another is tried. Nodes in `tried` come last, in their listed order. */
  | ({
      readonly type: 'RetryPromotion';
      readonly partition: number;
      readonly epoch: number;
      readonly tried: readonly string[];
    } & WithoutLost)
  /** Announces that a coordinator has become the leader. */
  | { readonly type: 'TakeLead'; readonly nodeId: string; readonly term: number }
  /** Raises the feature level to one that all members support. */
  | { readonly type: 'RaiseFeatureLevel'; readonly level: number }
  /** Pauses all partitions, so that stores can switch to their requested replication factors. */
  | { readonly type: 'BeginFactorSwitch' }
  /** Every owner is ready for the switch of this epoch, and has no change later than `atMs`. */
  | { readonly type: 'FinishFactorSwitch'; readonly epoch: number; readonly atMs: number }
  | { readonly type: 'AbortFactorSwitch'; readonly epoch: number }
  | { readonly type: 'ReportServed'; readonly reports: EpochReports }
  /** Applies all changes or none. A request id that was already applied produces no events. */
  | ({
      readonly type: 'Change';
      readonly requestId: string;
      readonly changes: readonly ClusterChange[];
      readonly requester?: Requester | undefined;
      /** The leader's time. A caller that only validates the changes omits it. */
      readonly wallMs?: number;
      /** The latest store id in the storage nodes' folders. It is ahead if the coordinators have lost the end of their log. */
      readonly keptStoreId?: number;
    } & Partial<KnownOfNodes>);

/** Information about nodes that the coordinators have in addition to the table. */
export interface KnownOfNodes {
  /** The node ids of the coordinator group, including those that were never in the table. */
  readonly coordinators: ReadonlySet<string>;
  /** Storage nodes that have been silent for so long that they need not be waited for. */
  readonly lost: ReadonlySet<string>;
  /** Storage nodes with a wrong clock or a log that refuses writes. They lead only partitions that no other owner can. */
  readonly unfitNodes: ReadonlySet<string>;
}

interface WithoutLost {
  /**
   * Promote only if the live owners can begin without those that are gone. Set when most storage nodes are gone and
   * will not return soon.
   */
  readonly withoutLost?: boolean;
}

export interface MayPromote {
  /**
   * Whether partitions that lose their primary get a new one immediately. False if most storage nodes are silent,
   * because the coordinator may be the one that is cut off.
   */
  readonly promotes?: boolean;
}

/** Either the events that carry out a command (none if there is nothing to do), or the reason for its rejection. */
export type Decision = { readonly ok: true; readonly events: readonly ClusterEvent[] } | Refusal;

export interface Refusal {
  readonly ok: false;
  readonly reason: string;
  /** Set if the rejected command was a `Change`. */
  readonly code?: RefusalCode;
}
