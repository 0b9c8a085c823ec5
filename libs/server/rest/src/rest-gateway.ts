import type {
  Requester,
  ChangeOutcome,
  ClusterChange,
  ConsistencyLevel,
  EventsRequest,
  RoutingTable,
  TableStore,
} from '#libs/control/cluster';
import type {
  ClusterView,
  CommandTable,
  EventsOutcome,
  FeedOutcome,
  FeedRequest,
  NearFilterFigures,
  RepairView,
  VisibleKeys,
  StoreDropPlan,
} from '#libs/commands';
import type { ClientSocket, SettingChange, SettingFault, SettingView, TraceContext } from '#libs/foundation/ports';
import type { RepairAsked } from '#libs/durability/replication';

/** The only interface through which the REST API uses a gateway. */
export interface RestGateway {
  readonly view: ClusterView;
  /** True while the user `default` needs a password or is disabled. It can change at run time. */
  readonly requiresLogin: boolean;
  readonly callers: RestCallers;
  readonly commands: CommandTable;
  /** Undefined until the gateway has received a cluster table. */
  readonly routing: RoutingTable | undefined;
  /** Empty until the gateway has received a cluster table. */
  stores(): readonly TableStore[];
  /** Returns the keys of a store without their replicas, as of the storage nodes' last heartbeats. */
  keyCount(store: TableStore): number;
  /** Returns statistics about this gateway's copies of a store's filter. */
  nearFilter(storeId: number): NearFilterFigures;
  /** Changes stores atomically. Calls back once, when this gateway sees the change or at the gateway's deadline. */
  change(changes: readonly ClusterChange[], onOutcome: (outcome: ChangeOutcome) => void, requester?: Requester): void;
  storeDrop(name: string): StoreDropPlan;
  /** Fetches the cluster events that a coordinator retains. Calls back once. */
  events(request: EventsRequest, onOutcome: (outcome: EventsOutcome) => void): void;
  /** Fetches the progress of the storage nodes' replica comparison, or starts one. Calls back once. */
  repairs(begin: RepairAsked['begin'], onNodes: (nodes: readonly RepairView[]) => void): void;
  /** Reads change feeds. Calls back once, when changes are available, the wait times out or the gateway stops. */
  readFeeds(request: FeedRequest, onOutcome: (outcome: FeedOutcome) => void): void;
  readonly settings: RestSettings;
  /**
   * Runs one RESP command. `onReply` is called exactly once, no later than the gateway's deadline, with a complete
   * RESP3 reply. The reply's bytes are valid only during that call.
   */
  execute(command: Uint8Array, options: ExecuteOptions, onReply: (reply: Uint8Array) => void): void;
  /**
   * Opens a session for several commands, in a store that exists. Each call of `onReplies` has whole RESP2 replies or
   * messages, whose bytes are valid only during that call.
   */
  connect(options: ExecuteOptions, peer: RestPeer, onReplies: (replies: Uint8Array) => void): RestConnection;
}

/** The HTTP client of a session. The gateway calls `end` or `destroy` when it gives up the session. */
export type RestPeer = Pick<ClientSocket, 'remoteAddress' | 'localAddress' | 'queuedBytes' | 'end' | 'destroy'>;

/** No method may be called from within one of the session's callbacks. */
export interface RestConnection {
  send(commands: Uint8Array): void;
  /** Reports that the peer has taken all queued bytes. */
  onDrain(): void;
  /** Ends the session, with its blocking command or subscriptions. The caller must always call this. */
  close(): void;
}

/** The gateway's users. Names and passwords have one character per byte, and `client` describes the request in ACL LOG. */
export interface RestCallers {
  /** Whether any user besides `default` exists, even a disabled one. */
  hasOtherUsers(): boolean;
  needsNoPassword(name: string): boolean;
  /** Whether `logIn` would succeed. A refusal is not logged. */
  accepts(name: string, password: string): boolean;
  /** Returns undefined if the user or the password is wrong. */
  logIn(name: string, password: string, client: string): RestCaller | undefined;
  /** Returns a caller with the rules of `default`, whether or not that user needs a password. */
  anonymous(client: string): RestCaller;
  /** Calls `onChange` whenever users may have changed, until the returned function is called. */
  watch(onChange: () => void): () => void;
}

/** The user of a request. Every member reflects the user's current state. */
export interface RestCaller {
  /** The user that has logged in. Undefined for a caller without a user and password. */
  readonly user: string | undefined;
  /** Set if the caller has sent a REST token, which has all rights. */
  readonly isToken?: true;
  /** False once the credentials are no longer accepted. */
  isAdmitted(): boolean;
  isRestricted(): boolean;
  /** Whether the user may run the command with these keys in the store. A refusal is not logged. */
  allows(words: readonly Uint8Array[], store: string, database?: number): boolean;
  /** Returns the NOPERM error line if the user may not run the command in the store. */
  refusalOf(words: readonly Uint8Array[], store: string, database?: number): string | undefined;
  /** Whether the user may run the command with some keys and stores. A refusal is not logged. */
  mayRun(words: readonly Uint8Array[]): boolean;
  /** The store to which the user is confined, if any. */
  ownStore(): string | undefined;
  allowsStore(name: string): boolean;
  /** Whether the user may also use the entries of the store. */
  allowsEntries(store: string): boolean;
  /** Undefined if the user is not restricted. */
  visibleKeys(): VisibleKeys | undefined;
}

/** The client that a history names as the author of changes. */
export interface RestClient {
  readonly user: string;
  readonly address: string;
  readonly name: string;
  /** Whether the user may run CLIENT LIST, and therefore see the authors of changes. */
  readonly seesAuthors: boolean;
}

export interface ExecuteOptions {
  /** Called only for a store with a history. */
  readonly client?: () => RestClient;
  readonly store: string;
  readonly database: number;
  /** Undefined uses the store's default level. */
  readonly consistency?: ConsistencyLevel | undefined;
  /** Set only for traced requests. */
  readonly trace?: TraceContext;
  /** The caller has decided against a trace, so the gateway does not sample the request again. */
  readonly isUnsampled?: boolean;
  /** The id in the log lines of the gateway, the primary and the replicas. */
  readonly correlationId?: string;
  /** Applies the ACL rules of this user, as on a connection. Without a user, no rules apply. */
  readonly user?: string | undefined;
  /** Keeps the command out of the slow log and the hot keys, because it only observes the cluster. */
  readonly isObserver?: boolean | undefined;
  /** Limits the keys that HOTKEYS lists. */
  readonly visibleKeys?: VisibleKeys | undefined;
}

/** Reads the gateway's settings and validates changes. CONFIG SET applies the changes. */
export interface RestSettings {
  views(): readonly SettingView[];
  /** Validates changes that are to be applied together. Returns an empty list if they are valid. */
  faultsOf(changes: readonly SettingChange[]): readonly SettingFault[];
}
