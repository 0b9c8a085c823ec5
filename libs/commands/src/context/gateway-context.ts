import type {
  ChangeOutcome,
  ClusterChange,
  ClusterUser,
  ConsistencyLevel,
  EventsReply,
  EventsRequest,
  HeldBack,
  ReplicationReport,
  TableStore,
} from '#libs/control/cluster';
import type { RepairAsked, RepairReport } from '#libs/durability/replication';
import type { ReplyWriter, RespValue, RespVersion } from '#libs/protocol/resp';
import type { RingReport } from '#libs/control/ring';
import type { CommandRow } from '../table/command-row.js';
import type { GroupOutcome, GroupRequest } from '../feed/group-request.js';
import type { FeedOutcome, FeedRequest } from '../feed/feed-request.js';
import type { Channels, Subscriptions } from '../pubsub/channels.js';
import type { RestoreOutcome, RestoreRequest } from '../history/restore-request.js';
import type { Request } from '../arguments/request.js';

/** One client connection as commands see and change it. */
export interface ClientSession {
  readonly id: number;
  readonly remoteAddress: string;
  readonly localAddress: string;
  /** Wall-clock time of the connection, in milliseconds. */
  readonly connectedAtMs: number;
  readonly lastCommandAtMs: number;
  readonly lastCommandName: string;
  readonly totalCommands: number;
  readonly queuedReplyBytes: number;
  /** Unread request bytes held for this client. */
  readonly queuedRequestBytes: number;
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
  /** Of its operations that do not say it themselves; undefined for what their store says. */
  consistency: ConsistencyLevel | undefined;
  /** What it listens to; undefined where that is nothing. */
  readonly subscriptions: Subscriptions | undefined;
  /** Reply mode of CLIENT REPLY: later replies are dropped while not `on`. */
  replyMode: 'on' | 'off' | 'skip';
}

/** A row of CLUSTER NODES and friends. */
export interface ClusterNodeView {
  readonly id: string;
  /** 40 hex digits made of the id: what Redis clients expect as a node id. */
  readonly redisId: string;
  readonly role: 'gateway' | 'storage-node' | 'coordinator';
  readonly host: string;
  readonly respPort: number;
  readonly state: 'up' | 'suspect' | 'down';
  /** It is down since it was stopped in order. */
  readonly hasLeft?: boolean;
  readonly isSelf: boolean;
  readonly partitionCount: number;
}

/** A member that is configured and has never joined. */
export type AbsentMember = Pick<ClusterNodeView, 'id' | 'redisId'>;

/** What a node says of itself in its heartbeats. */
export interface NodeReport {
  /** Memory that its stores may use together; 0 of nodes that hold no data. */
  readonly capacityBytes: number;
  /** Names of what its release can do beyond the cluster's feature level. */
  readonly capabilities: readonly string[];
}

/** The coordinator that leads. */
export interface LeaderView {
  readonly nodeId: string;
  readonly host: string;
  readonly raftId: number;
  readonly term: number;
}

/** No coordinator leads: what the cluster is can be read, and not changed. */
export interface LeaderlessView {
  /** Wall-clock milliseconds: when a leader was last heard here, or this gateway began to listen. */
  readonly sinceMs: number;
  /** Of the last leader; 0 where none was ever heard. */
  readonly term: number;
}

/** A run of consecutive slots and the gateway that Redis Cluster clients are sent to for it. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
  readonly gateway: ClusterNodeView;
  readonly otherGateways: readonly ClusterNodeView[];
}

/** A partition that another storage node is becoming an owner of. */
export interface MoveView {
  readonly partition: number;
  /** Node ids: who copies, who gets the copy, and the owner whose place it takes, empty where it gets one of its own. */
  readonly source: string;
  readonly target: string;
  readonly replaces: string;
  readonly bytesCopied: number;
  /** Wall-clock milliseconds: when this gateway first heard of it. */
  readonly sinceMs: number;
  readonly state: 'starting' | 'copying';
}

/** How far a storage node has compared copies; undefined where it does not answer. */
export interface RepairView {
  readonly nodeId: string;
  readonly report: RepairReport | undefined;
}

/** The events that a coordinator remembers, or why there are none. */
export type EventsOutcome = ({ readonly ok: true } & EventsReply) | { readonly ok: false; readonly reason: string };

/** What of the cluster is served now. */
export interface CoverageView {
  /** `fail` where some partition of the store `default` is refused: clients that ask for it connect only where it is `ok`. */
  readonly state: 'ok' | 'fail';
  /** Those in which every store is served, and the slots in them. */
  readonly partitions: number;
  readonly slots: number;
  /** Names of the stores that are refused in some partition. */
  readonly refusedStores: readonly string[];
}

export interface ClusterView {
  readonly mode: 'standalone' | 'cluster';
  readonly clusterId: string;
  readonly tableVersion: number;
  /** What all members may use; 0 where no table is known yet. */
  readonly featureLevel: number;
  /** The highest epoch of any partition. */
  readonly currentEpoch: number;
  readonly partitionCount: number;
  /** Copies of entries of stores that are created without saying how many. */
  readonly defaultReplicas: number;
  /** Whether somebody has stopped rebalancing: CLUSTER REBALANCE STOP. */
  readonly rebalanceStopped: boolean;
  readonly self: ClusterNodeView;
  readonly nodes: readonly ClusterNodeView[];
  /** Node ids that are configured as members, and are not in the cluster. */
  readonly absent: readonly AbsentMember[];
  /** Undefined of nodes that have not been heard here. */
  reportOf(nodeId: string): NodeReport | undefined;
  /** Looks at every partition. */
  coverage(): CoverageView;
  slotRanges(): readonly SlotRange[];
  /** Undefined where none has been heard lately. */
  leader(): LeaderView | undefined;
  /** Undefined while one leads. */
  leaderless(): LeaderlessView | undefined;
  /** Whether a member has not been heard lately: while no coordinator leads, nobody says so in the table. */
  isSilent(nodeId: string): boolean;
  /** Members that count as down although they may be there: they have come and gone too often, and are taken back later. */
  heldBack(): readonly HeldBack[];
  /** Ordered by partition. */
  moves(): readonly MoveView[];
  /** How many copies there are of partitions; undefined where no table is known yet. */
  replication(): ReplicationReport | undefined;
  /** Partitions that are not served yet, or of which an owner lacks something, as their primaries said last; 0: any one node may go. */
  laggingPartitions(): number;
  /** How the partitions lie on the storage nodes; undefined where no table is known yet. */
  ring(): RingReport | undefined;
}

/** What is to be done for a CONFIG SET, or why it cannot be done. */
export type SettingsPlan =
  | { readonly ok: true; readonly changes: readonly ClusterChange[] }
  | {
      readonly ok: false;
      /** The setting at fault, as the client named it; undefined where it is not one alone. */
      readonly name: string | undefined;
      readonly reason: string;
    };

/** Settings as CONFIG GET and CONFIG SET see them: by path and by Redis's names, with values as texts. */
export interface RuntimeSettings {
  /** Values by name, in the order of the names. */
  all(): ReadonlyMap<string, string>;
  /** Checks new values by name, all together; changes nothing. */
  plan(settings: ReadonlyMap<string, string>): SettingsPlan;
  /** CONFIG REWRITE; answers why it failed. */
  rewrite(): string | undefined;
  /** CONFIG RESETSTAT. */
  resetStatistics(): void;
}

/** Sections of INFO: names to `field:value` rows, made when asked for. */
export interface ServerInfo {
  readonly sections: readonly string[];
  /** Sections that a plain INFO prints. */
  readonly defaultSections: readonly string[];
  render(section: string): readonly (readonly [field: string, value: string])[];
}

/** The command table as commands see it: what is known about commands, not what runs them. */
export interface CommandDirectory {
  /** As `CommandTable.lookup`. */
  lookup(request: Request): CommandRow | undefined;
  byName(name: string): CommandRow | undefined;
  all(): readonly CommandRow[];
  topLevel(): readonly CommandRow[];
  subcommands(command: CommandRow): readonly CommandRow[];
}

/** The copies of a store's filter at the gateway that answers, and what they have done. */
export interface NearFilterFigures {
  /** Reads of absent keys that the gateway answered itself. */
  readonly hits: number;
  /** Shards of which it has a copy, fresh or not. */
  readonly copies: number;
  /** What copies take, and what was noted since they were made. */
  readonly bytes: number;
  /** Times that a copy was made, or found to be as it was. */
  readonly refreshes: number;
}

/** A user as a gateway knows it. */
export interface KnownUser extends ClusterUser {
  /** The gateway's configuration has one of this name, whether it was changed at run time or not. */
  readonly isConfigured: boolean;
}

/** What a gateway command sees. Nothing of it may be kept. */
export interface GatewayContext {
  readonly request: Request;
  /** Takes the replies; most commands write exactly one. */
  readonly reply: ReplyWriter;
  readonly session: ClientSession;
  readonly nowMs: number;
  /** Microseconds within the current millisecond, for TIME; 0 where the clock does not give them. */
  readonly nowMicros: number;
  readonly cluster: ClusterView;
  readonly settings: RuntimeSettings;
  readonly info: ServerInfo;
  readonly table: CommandDirectory;
  readonly channels: Channels;
  readonly serverVersion: string;
  /** Every client of this gateway. */
  clients(): Iterable<ClientSession>;
  /** Closes another client at once, or this one after its reply. */
  closeClient(id: number): void;
  /** The stores, as the last table has them that this gateway has heard of. */
  stores(): readonly TableStore[];
  /** Zeros where this gateway keeps no copies of the store's filter. */
  nearFilter(storeId: number): NearFilterFigures;
  /**
   * Asks the coordinator for changes, all or none, and answers later: `answer` is called once, at the latest at the
   * request deadline, and writes the reply. The command itself writes none. On `ok` this gateway's table holds them.
   */
  changeCluster(changes: readonly ClusterChange[], answer: (reply: ReplyWriter, outcome: ChangeOutcome) => void): void;
  /** Asks a coordinator for the events that it remembers, and answers later as {@link changeCluster} does. */
  clusterEvents(request: EventsRequest, answer: (reply: ReplyWriter, outcome: EventsOutcome) => void): void;
  /**
   * Asks all storage nodes how far they have compared copies, has them begin with a store or `all` where that is said, and answers later
   * as {@link changeCluster} does.
   */
  repairs(begin: RepairAsked['begin'], answer: (reply: ReplyWriter, nodes: readonly RepairView[]) => void): void;
  /**
   * Runs another command for this one, in the store `default`, and answers later as {@link changeCluster} does. The
   * value is as RESP3 has it, errors included.
   */
  runCommand(words: readonly string[], answer: (reply: ReplyWriter, value: RespValue) => void): void;
  /** Reads change feeds, and answers later as {@link changeCluster} does; where the request says so, it waits for changes. */
  readFeeds(request: FeedRequest, answer: (reply: ReplyWriter, outcome: FeedOutcome) => void): void;
  /** Uses a consumer group of a change feed, and answers later as {@link changeCluster} does. */
  useGroup(request: GroupRequest, answer: (reply: ReplyWriter, outcome: GroupOutcome) => void): void;
  /** Takes entries back to what they were, and answers once all of it is done. */
  restoreTo(request: RestoreRequest, answer: (reply: ReplyWriter, outcome: RestoreOutcome) => void): void;
  /**
   * Answers later how many replicas have what this connection has written: once they are so many, or the time is over (0: a
   * long one). Until then the connection executes nothing.
   */
  awaitReplicas(replicas: number, timeoutMs: number): void;
  /** False where there is no such store. */
  selectStore(name: string): boolean;
  /** Who may use this gateway, ordered by name. */
  users(): readonly KnownUser[];
  /** Checks a user's password (`default` is the user of plain AUTH). */
  verifyPassword(user: string, password: string): boolean;
  /** False where no password is configured: every connection is then the authenticated `default` user. */
  readonly passwordRequired: boolean;
  /** Back to the state of a new connection (RESET). */
  resetSession(): void;
}
