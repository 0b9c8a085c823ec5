/** A change that an operator or tool makes to a running cluster: to stores, settings, users, scripts or partition ownership. */
import type { Relocation } from '../table/cluster-table.js';
import type { TableLibrary } from '../scripts/library.js';
import type { ForgetMarker, StoreChanges, StoreDefinition } from '../stores/store-definition.js';
import type { UserEdit } from '../users/user-edits.js';
import type { ClusterUser } from '../users/user.js';

export type ClusterChange =
  | { readonly type: 'CreateStore'; readonly definition: StoreDefinition }
  | { readonly type: 'AlterStore'; readonly name: string; readonly changes: StoreChanges }
  /** Drops the store and its entries. */
  | { readonly type: 'DropStore'; readonly name: string }
  /** The coordinator does not validate settings: the requester must have checked the path and value. */
  | { readonly type: 'ChangeSetting'; readonly path: string; readonly value: string }
  | { readonly type: 'ResetSetting'; readonly path: string }
  /**
   * Edits the cluster's user with that name, or `initial` if the cluster has none. The result has the `basis` and
   * `isRemoved` of `initial`. With `newBasis`, only the basis changes, and only if the cluster's user still equals `initial`.
   */
  | {
      readonly type: 'ChangeUser';
      readonly initial: ClusterUser;
      readonly edits: readonly UserEdit[];
      readonly newBasis?: number;
    }
  /** Removes the user. A user with that name in a gateway's configuration applies again. */
  | { readonly type: 'RemoveUser'; readonly name: string }
  | ({ readonly type: 'AuditCommand' } & AuditedCommand)
  | ChangeIndex
  | ForgetHistory
  | Relocate
  | ScriptChange
  | NodeChange;

/** A destructive command that a client has run. `count` commands are merged into it. */
export interface AuditedCommand {
  readonly command: string;
  readonly store: string;
  readonly database: number;
  /** The first word of the error, if the command failed but may have taken effect. */
  readonly error: string;
  readonly count: number;
}

export const INDEX_ACTIONS = [
  'create',
  'extend',
  'drop',
  'drop-all',
  'add-alias',
  'move-alias',
  'delete-alias',
] as const;

/** The coordinator does not parse definitions: the requester must have checked them. */
export interface IndexEdit {
  readonly action: (typeof INDEX_ACTIONS)[number];
  readonly name: string;
  /** The whole new definition, or the alias. */
  readonly words: readonly string[];
}

export interface ForgetHistory {
  readonly type: 'ForgetHistory';
  readonly storeId: number;
  /** The coordinator raises its time above that of the store's last marker. */
  readonly marker: ForgetMarker;
  /** As in {@link LoadLibraries}. */
  readonly maxBytes: number;
}

export interface ChangeIndex extends IndexEdit {
  readonly type: 'ChangeIndex';
  readonly storeId: number;
  /** As in {@link LoadLibraries}. */
  readonly maxBytes: number;
  /** True if a confined user asks, who may use only the store's share of the limits. */
  readonly isConfined?: boolean;
}

export type ScriptChange =
  | LoadLibraries
  | { readonly type: 'DeleteLibrary'; readonly name: string }
  /** Makes every gateway empty its script cache. */
  | { readonly type: 'FlushScripts' };

/** The existing libraries are all kept (`append`), kept unless a new one has their name (`replace`), or all deleted. */
export const LIBRARY_POLICIES = ['append', 'replace', 'flush'] as const;

/** The coordinator does not compile code: the requester must have checked that it registers the listed functions. */
export interface LoadLibraries {
  readonly type: 'LoadLibraries';
  readonly libraries: readonly TableLibrary[];
  readonly policy: (typeof LIBRARY_POLICIES)[number];
  /** A further limit on the size of all libraries together, for a bus with small messages. */
  readonly maxBytes: number;
}

/** A change to partition ownership. It takes time to complete, so acceptance means only that it has started. */
export type NodeChange =
  /** The storage node transfers all its partitions and receives no new ones. */
  | { readonly type: 'DrainNode'; readonly nodeId: string }
  | { readonly type: 'UndrainNode'; readonly nodeId: string }
  /**
   * Removes a permanently lost member from the table, provided that other nodes hold all its data. With `force`, also
   * removes a coordinator that is up, or a storage node that holds the only replicas of a store.
   */
  | { readonly type: 'ForgetNode'; readonly nodeId: string; readonly force?: boolean }
  /** Promotes other owners in all partitions that the node leads. The node keeps its replicas and may lead again. */
  | { readonly type: 'FailOverNode'; readonly nodeId: string }
  /**
   * Gives one partition a new primary, transferring the data first if the target has no replica. With an empty target,
   * the coordinator chooses.
   */
  | { readonly type: 'MovePrimary'; readonly partition: number; readonly target: string }
  /** Recomputes the placement immediately and moves partitions to match it. */
  | { readonly type: 'Rebalance' }
  /** Aborts the moves of one node, or all moves if `nodeId` is empty, and starts no others until a `Rebalance`. */
  | { readonly type: 'CancelMoves'; readonly nodeId: string };

/**
 * The reasons why a change is rejected.
 *
 * | code           | meaning                                           |
 * | -------------- | ------------------------------------------------- |
 * | `invalid`      | The change itself is invalid.                     |
 * | `exists`       | A store with that name already exists.            |
 * | `unknown`      | No store has that name.                           |
 * | `full`         | A limit has been reached.                         |
 * | `unavailable`  | The coordinator cannot make changes at present.   |
 * | `no-quorum`    | Too few coordinators are available to agree.      |
 * | `unknown-node` | No node has that id.                              |
 * | `conflict`     | The cluster's current state does not allow it.    |
 */
export const REFUSAL_CODES = [
  'invalid',
  'exists',
  'unknown',
  'full',
  'unavailable',
  'no-quorum',
  'unknown-node',
  'conflict',
] as const;
export type RefusalCode = (typeof REFUSAL_CODES)[number];

/** How long coordinators may have no leader before they reject requests with `no-quorum`. Requesters wait longer. */
export const NO_QUORUM_AFTER_MS = 500;

/** The client that has asked for a change. */
export interface Requester {
  /** One character per byte. */
  readonly user: string;
  readonly address: string;
}

/** Asks a coordinator to apply changes atomically: all of them or none. */
export interface ChangeRequest {
  readonly clusterId: string;
  /** Chosen at random once and reused in retries, so that a request is never applied twice. */
  readonly requestId: string;
  readonly changes: readonly ClusterChange[];
  /** The W3C trace context of the sender, if it traces. */
  readonly traceparent?: string | undefined;
  readonly requester?: Requester | undefined;
}

/** A coordinator's reply. Accepted changes are durable and are part of every table from `tableVersion` on. */
export type ChangeReply =
  | { readonly accepted: true; readonly tableVersion: number }
  | { readonly accepted: false; readonly code: RefusalCode; readonly reason: string };

/**
 * The result that the requester of a change receives. After `unavailable`, nothing was changed and the request may be
 * retried. After `timeout`, it is unknown whether the change was applied.
 */
export type ChangeOutcome =
  | { readonly ok: true; readonly tableVersion: number }
  | { readonly ok: false; readonly code: RefusalCode | 'timeout'; readonly reason: string };

/** `mark` moves no key. It changes only which prefixes are automatic. */
export const RELOCATE_ACTIONS = ['begin', 'switch', 'abort', 'mark'] as const;

export interface Relocate {
  readonly type: 'Relocate';
  readonly storeId: number;
  readonly action: (typeof RELOCATE_ACTIONS)[number];
  readonly relocation: Relocation;
  /** For `switch`: no frozen node has dated a change later. */
  readonly atMs: number;
}
