import type {
  ChangeOutcome,
  ClusterChange,
  ClusterUser,
  ConsistencyLevel,
  EventsReply,
  EventsRequest,
  Heartbeat,
  HeldBack,
  NodeStatus,
  ReplicationReport,
  TableNode,
  TableSetting,
  TableStore,
  SickNode,
} from '#libs/control/cluster';
import type { RepairAsked, RepairReport } from '#libs/durability/replication';
import type { ReplyWriter, RespValue, RespVersion } from '#libs/protocol/resp';
import type { RingReport } from '#libs/control/ring';
import type { AclLog } from '../acl/acl-log-entries.js';
import type { VisibleKeys } from '../acl/visible-keys.js';
import type { CommandRow } from '../table/command-row.js';
import type { Diagnostics, NodeMemory } from '../diagnostics/diagnostics.js';
import type { GroupOutcome, GroupRequest } from '../feed/group-request.js';
import type { FeedOutcome, FeedRequest } from '../feed/feed-request.js';
import type { Channels, Subscriptions } from '../pubsub/channels.js';
import type { RestoreOutcome, RestoreRequest } from '../history/restore-request.js';
import type { ScriptRegistry } from '../scripting/script-registry.js';
import type { Request } from '../arguments/request.js';
import type { ClientTransaction, TransactionControl } from './client-transaction.js';
import type { CutOutcome } from './cuts.js';
import type { PauseControl } from './pause-control.js';
import type { KeyMigration, MigrationOutcome } from './key-migration.js';
import type { RemoteClients } from './remote-clients.js';
import type { ClientTracking, TrackingOptions } from './client-tracking.js';
import type { Task } from '#libs/foundation/kernel';
import type { RelocationPlan, RelocationRequest } from './relocations.js';
import type { Procedure, WriteReply } from './procedure.js';

/** The buffers of a client connection, in bytes. */
export interface ClientBuffers {
  /** The unused part of the input buffer. */
  readonly inputFreeBytes: number;
  /** Commands that a storage node has deferred until the client reads its replies. */
  readonly deferredBytes: number;
  /** The buffer in which a turn's replies are collected: its size, its use, and its highest use so far. */
  readonly outputCapacityBytes: number;
  readonly outputBytes: number;
  readonly outputPeakBytes: number;
  /** The number of replies that wait for an earlier reply. */
  readonly waitingReplies: number;
  /** Bytes that the socket has not sent yet. */
  readonly socketBytes: number;
  /** All memory that is allocated for the client's requests and replies. */
  readonly totalBytes: number;
}

/** A blocking command in progress. */
export interface ClientWait {
  /** False until the command has checked all of its keys once. */
  readonly isWaiting: boolean;
  /** Ends the wait as a timeout would, or with an error. Returns false if it is already ending. */
  interrupt(error?: string): boolean;
  /** Called when the client disconnects or closes its sending side. */
  onClientLeft?(): void;
}

/** The state of one client connection, which commands can read and change. */
export interface ClientSession {
  readonly id: number;
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** Wall-clock time at which the client connected. */
  readonly connectedAtMs: number;
  readonly lastCommandAtMs: number;
  readonly lastCommandName: string;
  readonly totalCommands: number;
  readonly queuedReplyBytes: number;
  /** Unread request bytes held for this client. */
  readonly queuedRequestBytes: number;
  readonly buffers: ClientBuffers;
  /** True while the gateway does not read from the client. */
  readonly isReadPaused: boolean;
  /** True after MONITOR. */
  readonly isMonitor: boolean;
  /** The client's blocking command, if it has one in progress. */
  readonly wait?: ClientWait | undefined;
  name: string;
  libraryName: string;
  libraryVersion: string;
  protocol: RespVersion;
  database: number;
  /** Name of the selected store. */
  readonly store: string;
  user: string;
  authenticated: boolean;
  noEvict: boolean;
  noTouch: boolean;
  /** True after CLIENT CAPA REDIRECT. */
  followsRedirects: boolean;
  /** True after CLIENT CAPA ABORT-ON-ERROR. */
  abortsOnError: boolean;
  /** True after READONLY. */
  isReadOnly: boolean;
  /** Set while the last SELECT asked for a database that the configuration promises, but that does not exist. */
  missingDatabase?: number | undefined;
  /** True after CLUSTER NODES. */
  hasListedNodes?: boolean;
  /** The options that the client has set with REPLCONF. */
  syncOptions?: SyncOptions | undefined;
  /** The default consistency level of the connection's operations. Undefined selects the store's level. */
  consistency: ConsistencyLevel | undefined;
  /** The client's subscriptions, or undefined if it has none. */
  readonly subscriptions: Subscriptions | undefined;
  /** Undefined unless the client has enabled CLIENT TRACKING. */
  readonly tracking?: ClientTracking | undefined;
  /** Undefined outside MULTI. */
  readonly transaction?: ClientTransaction | undefined;
  /** The keys that the client watches, if any. */
  readonly watches?: { readonly size: number } | undefined;
  /** The mode set by CLIENT REPLY. Replies are dropped unless it is `on`. */
  replyMode: 'on' | 'off' | 'skip';
}

export interface SyncOptions {
  /** The client accepts a file that ends with a mark, instead of starting with its length. */
  acceptsEndMark: boolean;
  /** The client wants a file, and no changes after it. */
  isFileOnly: boolean;
  isFunctionsOnly: boolean;
}

/** A cluster member, as CLUSTER NODES and similar commands show it. */
export interface ClusterNodeView {
  readonly id: string;
  /** 40 hex digits derived from `id`: the node id format that Redis clients expect. */
  readonly redisId: string;
  readonly role: 'gateway' | 'storage-node' | 'coordinator';
  readonly host: string;
  readonly respPort: number;
  readonly state: 'up' | 'suspect' | 'down';
  /** True if the node is down because it shut down gracefully. */
  readonly hasLeft?: boolean;
  readonly isSelf: boolean;
  /** Set only for the cluster port of a storage node. Empty if the node has no zone. */
  readonly zone?: string;
  readonly partitionCount: number;
}

/** A configured member that has never joined. */
export type AbsentMember = Pick<ClusterNodeView, 'id' | 'redisId'>;

/** The details that a node reports about itself in heartbeats. */
export interface NodeReport {
  /** The memory available to all of the node's stores. 0 for a node that holds no data. */
  readonly capacityBytes: number;
  /** The features that the node's release supports beyond the cluster's feature level. */
  readonly capabilities: readonly string[];
}

/** A member of the cluster table, with the details from its heartbeats. */
export interface MemberView {
  readonly node: TableNode;
  /** The status in the table, or `suspect` for a live member whose heartbeats have stopped. */
  readonly state: NodeStatus;
  /** Undefined if this gateway has received no recent heartbeat from the member. */
  readonly heartbeat: Heartbeat | undefined;
  /** The number of partitions that it owns, as primary or replica. */
  readonly partitions: number;
  readonly primaryOf: readonly number[];
  /** The partitions that it is the primary of and does not serve yet, under the table version of its heartbeat. */
  readonly unservedPartitions: number;
  /** The longest wait for its acknowledgement that a primary reported in its last heartbeat. */
  readonly replicaLagMs: number;
  /** Whether its data folder has seen a store that the coordinators have forgotten. This ends when the next store is created. */
  readonly knowsLostStores: boolean;
}

/** The leader of the coordinators. */
export interface LeaderView {
  readonly nodeId: string;
  readonly host: string;
  readonly raftId: number;
  readonly term: number;
}

/** The coordinators have no leader. The cluster table can be read but not changed. */
export interface LeaderlessView {
  /** Wall-clock time at which this gateway last received a leader's heartbeat, or started listening. */
  readonly sinceMs: number;
  /** The term of the last leader, or 0 if this gateway has never seen one. */
  readonly term: number;
  /** Set if the coordinators have lost their folders, and wait for a recovery. */
  readonly isDataLost?: true;
}

/**
 * The gateways as Redis Cluster clients see them: one shard with all slots. Every gateway serves the whole keyspace, so
 * a second primary would make clients count each key twice.
 */
export interface AnnouncedShard {
  readonly primary: ClusterNodeView;
  /** The other gateways that have a RESP port, including those that are down. */
  readonly replicas: readonly ClusterNodeView[];
}

/** The slots that have the same primary and the same replicas. A node can be in several shards. */
export interface PortShard extends AnnouncedShard {
  readonly ranges: readonly (readonly [first: number, last: number])[];
}

/** A gateway's place among the master and the replicas that the Sentinel port announces. */
export type EmulatedRole =
  | { readonly role: 'master'; readonly replicas: readonly Pick<ClusterNodeView, 'host' | 'respPort'>[] }
  | { readonly role: 'slave'; readonly master: Pick<ClusterNodeView, 'host' | 'respPort'> };

/** A partition that is being transferred to a new owner. */
export interface MoveView {
  readonly partition: number;
  /**
   * Node ids of the sender, the receiver and the owner that the receiver replaces. `replaces` is empty if the receiver
   * is an additional owner.
   */
  readonly source: string;
  readonly target: string;
  readonly replaces: string;
  readonly bytesCopied: number;
  /** Wall-clock time at which this gateway first saw the move. */
  readonly sinceMs: number;
  readonly state: 'starting' | 'copying';
}

/** A storage node's progress in comparing replicas. `report` is undefined if the node did not respond. */
export interface RepairView {
  readonly nodeId: string;
  readonly report: RepairReport | undefined;
}

/** The cluster events that a coordinator retains, or the reason why they are unavailable. */
export type EventsOutcome = ({ readonly ok: true } & EventsReply) | { readonly ok: false; readonly reason: string };

/** How much of the keyspace is available. */
export interface CoverageView {
  /** `fail` if any partition of the store `default` is unavailable. Some clients connect only if the state is `ok`. */
  readonly state: 'ok' | 'fail';
  /** The number of partitions in which every store is available, and the number of their slots. */
  readonly partitions: number;
  readonly slots: number;
  /** The names of the stores that are unavailable in at least one partition. */
  readonly refusedStores: readonly string[];
  /** Set if storage nodes that are up have reported why they cannot serve. */
  readonly cause?: { readonly reason: string; readonly nodeIds: readonly string[] };
}

/** A member whose event loop is blocked by long work. */
export interface BusyNode {
  readonly nodeId: string;
  /** The name of the command in lower case, or `script`, `function`, `transaction`, `records`, `move`, `expiry` or `command`. */
  readonly work: string;
  readonly busyMs: number;
}

/** The problems that a gateway currently sees. Each list holds node ids, in ascending order. */
export interface HealthView {
  /** `degraded` if any list of node ids has an entry or `isSplit` is true. */
  readonly state: 'ok' | 'degraded';
  readonly slowNodes: readonly string[];
  readonly laggingReplicas: readonly string[];
  /** The storage nodes that cannot write their log. */
  readonly refusingDisks: readonly string[];
  /** The storage nodes that have failed or stopped. */
  readonly downNodes: readonly string[];
  readonly missingCoordinators: readonly string[];
  /** Whether this gateway is cut off from a quorum of coordinators. */
  readonly isSplit: boolean;
  /** The members that are busy at this moment. Clients wait for them, so they do not degrade the state. */
  readonly busyNodes: readonly BusyNode[];
  /** The storage nodes that wait too long for a sync of their log. */
  readonly overdueSyncs: readonly string[];
  /** The leading coordinator's findings. Those that a node's own work explains do not degrade the state. */
  readonly sickNodes: readonly SickNode[];
}

export interface ClusterView {
  readonly mode: 'standalone' | 'cluster';
  /** The mode after `protocols.redis_mode`. Defaults to `mode`. */
  readonly chosenMode?: ClusterView['mode'];
  /** The mode that clients are shown, which `sentinel.emulate_replication` also changes. Defaults to `mode`. */
  readonly shownMode?: ClusterView['mode'];
  readonly clusterId: string;
  readonly tableVersion: number;
  /** The feature level that all members may use, or 0 before the first cluster table arrives. */
  readonly featureLevel: number;
  /** The highest epoch of any partition. */
  readonly currentEpoch: number;
  readonly partitionCount: number;
  /** The replication factor of stores that are created without one. */
  readonly defaultReplicas: number;
  /** True after CLUSTER REBALANCE STOP. */
  readonly rebalanceStopped: boolean;
  /** Undefined before the first cluster table arrives. */
  readonly tableSettings?: readonly TableSetting[] | undefined;
  readonly self: ClusterNodeView;
  readonly nodes: readonly ClusterNodeView[];
  /** The configured members that are not in the cluster. */
  readonly absent: readonly AbsentMember[];
  /** Returns undefined if this gateway has received no heartbeat from the node. */
  reportOf(nodeId: string): NodeReport | undefined;
  /** Computes the coverage by checking every partition. */
  coverage(): CoverageView;
  health(): HealthView;
  announcedShard(): AnnouncedShard;
  /** On a storage node's cluster port, the shards that take the place of {@link announcedShard}. */
  portShards?(): readonly PortShard[] | undefined;
  /** True on a cluster port if each port is the primary of exactly one shard. See `listedShards`. */
  readonly hasShardPerPort?: boolean;
  /** Undefined without `sentinel.emulate_replication`. With it, clients are not shown a Redis Cluster. */
  readonly emulatedRole?: EmulatedRole | undefined;
  /** Returns undefined if no leader has sent a heartbeat recently. */
  leader(): LeaderView | undefined;
  /** Returns undefined while there is a leader. */
  leaderless(): LeaderlessView | undefined;
  /** Whether a member's heartbeats have stopped. Without a leader, the cluster table does not record that. */
  isSilent(nodeId: string): boolean;
  /** Members that are kept marked as down for a while, although they may be reachable, because they were flapping. */
  heldBack(): readonly HeldBack[];
  /** Empty before the first cluster table arrives. */
  members(): readonly MemberView[];
  /** The moves in progress, ordered by partition. */
  moves(): readonly MoveView[];
  /** The share of the current rebalance that is done, from 0 to 99. Undefined if none is in progress. */
  rebalancePercent(): number | undefined;
  /** The replica counts of the partitions. Undefined before the first cluster table arrives. */
  replication(): ReplicationReport | undefined;
  /**
   * Counts the partitions that are not served yet or have a lagging owner, as last reported by their primaries. At 0,
   * any one node can stop safely.
   */
  laggingPartitions(): number;
  /** Describes how far the requested raises of replication factors are. Call it only while there are any. */
  raiseStatus(): string;
  /** The placement of partitions on storage nodes. Undefined before the first cluster table arrives. */
  ring(): RingReport | undefined;
}

/** The cluster changes that carry out a CONFIG SET, or the reason why it is rejected. */
export type SettingsPlan =
  | { readonly ok: true; readonly changes: readonly ClusterChange[] }
  | {
      readonly ok: false;
      /** The rejected setting, as the client named it. Undefined if no single setting is at fault. */
      readonly name: string | undefined;
      readonly reason: string;
    };

/** The settings behind CONFIG GET and CONFIG SET. Each is known by its path or its Redis name, and values are text. */
export interface RuntimeSettings {
  /** The number of databases that the configuration asks for, if it is more than there are. */
  readonly promisedDatabases?: number | undefined;
  /** Returns all values, ordered by name. */
  all(): ReadonlyMap<string, string>;
  /** Validates new values as a whole, without applying them. */
  plan(settings: ReadonlyMap<string, string>): SettingsPlan;
  /** Runs CONFIG REWRITE. Returns the reason if it fails. */
  rewrite(): string | undefined;
  /** Resets this gateway's statistics, for CONFIG RESETSTAT. */
  resetStatistics(): void;
}

/** The sections of INFO. The `field:value` rows of a section are computed on demand. */
export interface ServerInfo {
  readonly sections: readonly string[];
  /** Sections that a plain INFO prints. */
  readonly defaultSections: readonly string[];
  /** Sections with figures from other nodes. See {@link GatewayContext.currentInfo}. */
  readonly storageSections: readonly string[];
  render(section: string): readonly (readonly [field: string, value: string])[];
}

/** A view of the command table that exposes the rows without their handlers. */
export interface CommandDirectory {
  /** See `CommandTable.lookup`. */
  lookup(request: Request): CommandRow | undefined;
  byName(name: string): CommandRow | undefined;
  all(): readonly CommandRow[];
  topLevel(): readonly CommandRow[];
  subcommands(command: CommandRow): readonly CommandRow[];
}

/** Statistics of this gateway's near filter for one store. A near filter is a local copy of the store's filter. */
export interface NearFilterFigures {
  /** Reads of missing keys that the gateway served itself. */
  readonly hits: number;
  /** The number of shards whose filter the gateway holds, fresh or stale. */
  readonly copies: number;
  /** Memory used by the copies and by the keys recorded since they were fetched. */
  readonly bytes: number;
  /** How often a copy was fetched or confirmed as unchanged. */
  readonly refreshes: number;
}

/** A user known to this gateway. */
export interface KnownUser extends ClusterUser {
  /** True if the gateway's configuration defines the user, even if it was changed at run time. */
  readonly isConfigured: boolean;
  /** True if the user is stored without rules, so that `rules` are those of this gateway's configuration. */
  readonly hasConfiguredRules?: boolean;
  /** True if the configuration lets the user in without a password. */
  readonly isConfiguredOpen?: boolean;
}

/** The logs that have all writes of a connection on disk: 1 or 0 for those of the primaries, and the number of replicas. */
export interface SyncedLogs {
  readonly local: number;
  readonly replicas: number;
}

/** The options of SHUTDOWN. */
export interface ShutdownOptions {
  /** Writes a checkpoint first. */
  readonly saves: boolean;
  /** Stops even if the checkpoint fails. */
  readonly isForced: boolean;
}

/**
 * The input of a gateway command. A command must not retain any part of it. While its reply is deferred, the order of its
 * row decides whether other commands of the connection run.
 */
export interface GatewayContext {
  readonly request: Request;
  /** Receives the replies. Most commands write exactly one. */
  readonly reply: ReplyWriter;
  readonly session: ClientSession;
  readonly nowMs: number;
  /** Microseconds within the current millisecond, for TIME. 0 if the clock does not provide them. */
  readonly nowMicros: number;
  readonly cluster: ClusterView;
  readonly settings: RuntimeSettings;
  readonly info: ServerInfo;
  readonly table: CommandDirectory;
  readonly channels: Channels;
  readonly transactions: TransactionControl;
  readonly serverVersion: string;
  /** This gateway's availability zone, or an empty string. */
  readonly zone: string;
  /** Every client of this gateway. */
  clients(): Iterable<ClientSession>;
  /** Returns undefined if the scope is this gateway, or there is no other gateway. */
  remoteClients(): RemoteClients | undefined;
  readonly clientPause: PauseControl;
  /** Closes a client. The current client is closed after its reply, any other at once. */
  closeClient(id: number): void;
  /** The stores in this gateway's latest cluster table that the connection's user may use. */
  stores(): readonly TableStore[];
  /** The keys that the user of this request may learn of. Undefined if the user is not restricted. */
  visibleKeys(): VisibleKeys | undefined;
  /** Returns zeros if this gateway has no near filter for the store. */
  nearFilter(storeId: number): NearFilterFigures;
  /**
   * Asks the coordinator to apply changes atomically, and defers the reply. The command writes no reply itself:
   * `answer` is called once, no later than the request deadline, and writes it. On success, this gateway's cluster
   * table already contains the changes.
   */
  changeCluster(changes: readonly ClusterChange[], answer: (reply: ReplyWriter, outcome: ChangeOutcome) => void): void;
  /** Fetches the cluster events that a coordinator retains. Defers the reply as {@link changeCluster} does. */
  clusterEvents(request: EventsRequest, answer: (reply: ReplyWriter, outcome: EventsOutcome) => void): void;
  /**
   * Fetches the repair progress of every storage node, after starting a repair if `begin` selects a store or `all`.
   * Defers the reply as {@link changeCluster} does.
   */
  repairs(begin: RepairAsked['begin'], answer: (reply: ReplyWriter, nodes: readonly RepairView[]) => void): void;
  /**
   * Runs another command in the store `default`. `answer` receives its RESP3 value, which may be an error. Defers the
   * reply as {@link changeCluster} does.
   */
  runCommand(words: readonly string[], answer: (reply: ReplyWriter, value: RespValue) => void): void;
  /**
   * Asks the storage nodes for their statistics, after the client's earlier commands. A node that does not reply soon
   * is reported from its last heartbeat. Defers the reply as {@link changeCluster} does.
   */
  currentInfo(sections: readonly string[], answer: (reply: ReplyWriter, info: ServerInfo) => void): void;
  /** Fetches the memory figures of the storage nodes, as {@link currentInfo} does. */
  nodeMemory(answer: (reply: ReplyWriter, nodes: readonly NodeMemory[]) => void): void;
  /** Starts to send the commands of all gateways to this client, after an OK that this method writes. */
  monitor(): void;
  /** Queries the diagnostics of all gateways. Defers the reply as {@link changeCluster} does. */
  diagnose<T>(
    ask: (diagnostics: Diagnostics, done: (result: T) => void) => void,
    answer: (reply: ReplyWriter, result: T) => void,
  ): void;
  readonly scripts: ScriptRegistry;
  /** Defers the reply until `begin` calls back. */
  waitFor<T>(begin: (done: (result: T) => void) => void, answer: (reply: ReplyWriter, result: T) => void): void;
  /** Runs the command in several steps. */
  proceed(run: (procedure: Procedure) => Task<WriteReply>): void;
  /** Writes checkpoints that include the client's earlier writes. Defers the reply until they are durable or one fails. */
  save(answer: (reply: ReplyWriter, error: string | undefined) => void): void;
  /** Takes the cut of a backup, of all stores if none is given. Defers the reply until it is taken or has failed. */
  takeCut(storeIds: readonly number[], answer: (reply: ReplyWriter, outcome: CutOutcome) => void): void;
  /** Replies with the selected store as an RDB file, and then closes the connection. */
  sendRdb(): void;
  /** Reads change feeds, blocking if the request asks for it. Defers the reply as {@link changeCluster} does. */
  readFeeds(request: FeedRequest, answer: (reply: ReplyWriter, outcome: FeedOutcome) => void): void;
  /** Runs a request on a consumer group of a change feed. Defers the reply as {@link changeCluster} does. */
  useGroup(request: GroupRequest, answer: (reply: ReplyWriter, outcome: GroupOutcome) => void): void;
  /** Restores entries to an earlier state. Defers the reply until the restore has finished. */
  restoreTo(request: RestoreRequest, answer: (reply: ReplyWriter, outcome: RestoreOutcome) => void): void;
  /**
   * Replies with the number of replicas that have this connection's writes, once `replicas` of them do or the timeout
   * expires. A timeout of 0 selects a long default.
   */
  awaitReplicas(replicas: number, timeoutMs: number): void;
  /** Like {@link awaitReplicas}, for WAITAOF. A string result is the text of an error. */
  awaitSyncedLogs(
    wanted: SyncedLogs,
    timeoutMs: number,
    answer: (reply: ReplyWriter, synced: SyncedLogs | string) => void,
  ): void;
  /** Changes a store's prefixes. Defers the reply until they are in effect. */
  relocate(request: RelocationRequest, answer: (reply: ReplyWriter, plan: RelocationPlan) => void): void;
  /** How long this gateway has known of the change of prefixes that is in progress. */
  relocationAgeMs(): number;
  /** Sends keys to another server. */
  migrate(migration: KeyMigration, answer: (reply: ReplyWriter, outcome: MigrationOutcome) => void): void;
  /** Stops the process gracefully and closes the connection without a reply, or replies with an error. */
  shutDown(options: ShutdownOptions): void;
  /** Enables CLIENT TRACKING or changes its options. Writes the reply, or defers it until the primaries have confirmed. */
  enableTracking(options: TrackingOptions): void;
  disableTracking(): void;
  /** Selects a store for the connection. Returns false if the store does not exist. */
  selectStore(name: string): boolean;
  /** The users of this gateway, ordered by name. */
  users(): readonly KnownUser[];
  readonly aclLog: AclLog;
  /** Returns random bytes that are fit for a password. */
  secretBytes(count: number): Uint8Array;
  /** Checks a user's password. AUTH without a user name checks the user `default`. */
  verifyPassword(user: string, password: string): boolean;
  /** False if no password is configured. Every connection is then authenticated as `default`. */
  readonly passwordRequired: boolean;
  /** Restores the state of a new connection, for RESET. */
  resetSession(): void;
}
