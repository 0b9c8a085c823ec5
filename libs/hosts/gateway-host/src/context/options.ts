import { NEW_STORE_DEFAULTS, type NewStoreDefaults, type ClusterUser, type UserRules } from '#libs/control/cluster';
import { BOUNDS, type OutputLimit } from '#libs/foundation/kernel';

export interface SentinelOptions {
  readonly masterNames: readonly string[];
  /** The user of the Sentinel port and the hash of its password. Undefined if the port is open. */
  readonly login?: { readonly name: string; readonly hash: string } | undefined;
  /** Whether the Redis port reports the role that the Sentinel port announces for it, and hides the cluster. */
  readonly emulateReplication?: boolean;
}

/**
 * The options of a gateway. The service derives them from its configuration; tests and the simulator pass their own.
 */
export interface GatewayOptions {
  /** The cluster name. It must be a valid subject token. */
  readonly cluster: string;
  /** See {@link ClusterMemberOptions.clusterId}. */
  readonly clusterId?: string;
  readonly nodeId: string;
  /** In standalone mode one process holds all partitions, so multi-key operations are atomic. */
  readonly mode: 'standalone' | 'cluster';
  /** The mode that Redis clients are shown. See {@link shownMode} for the default. */
  readonly redisMode?: 'standalone' | 'cluster' | undefined;
  /** The number of databases that the configuration asks for, if it is more than there are. */
  readonly promisedDatabases?: number | undefined;
  readonly softwareVersion: string;
  /** The highest feature level that this process supports. Defaults to the level of its release. */
  readonly featureLevel?: number;
  /** The optional capabilities that this process advertises. */
  readonly capabilities?: readonly string[];
  /** The Redis version reported to clients. Some clients adapt their behaviour to it. */
  readonly redisVersion: string;
  /** The address and ports at which clients and other members reach this gateway. */
  readonly advertise: {
    readonly host: string;
    readonly respPort: number;
    readonly httpPort: number;
    readonly adminPort: number;
  };
  /** The port of the RESP listener. Defaults to the advertised port. */
  readonly listenPort?: number;
  /** Set if the gateway is the cluster port of this storage node, in the same process. */
  readonly storageNodeId?: string;
  /** Undefined if the gateway has no Sentinel port. */
  readonly sentinel?: SentinelOptions | undefined;
  readonly zone: string;
  /** The node ids of a statically configured cluster. Empty if any node may join. */
  readonly members: readonly string[];
  readonly storeDefaults: NewStoreDefaults;
  /** The absolute path of the configuration file, if there is one. */
  readonly configFile?: string | undefined;
  /** The interval between heartbeats. */
  readonly heartbeatMs: number;
  /** The longest time after the first table for which the gateway replies LOADING. With 0, it never does. */
  readonly maxLoadingMs: number;
  /** The timeout of a table request, and the retry interval until the first table arrives. */
  readonly tableRequestMs: number;
  /** An operation that has no reply after this time fails with an error. */
  readonly requestTimeoutMs: number;
  /** An operation with a large value gets extra time: the time to transfer the value at this rate. */
  readonly transferBytesPerSecond: number;
  /** A request or an acknowledgement that takes this long counts against the health of its storage node. */
  readonly slowNodeMs: number;
  /** The delay before an operation that a node rejected is sent again. */
  readonly retryMs: number;
  /** The limit on operations in flight, over all connections. */
  readonly maxInFlightOperations: number;
  /** The gateway stops reading from a client that has this many unanswered commands. */
  readonly maxPipelinedCommands: number;
  /** The limit on the bytes of operations that wait while their partition changes owner. */
  readonly maxHeldBytes: number;
  /** The gateway stops executing the commands of a client that has more reply bytes queued than this. */
  readonly pauseClientOutputBytes: number;
  /** The gateway disconnects a client that has more reply bytes queued than this. */
  readonly maxClientOutputBytes: number;
  /** The classes of `client-output-buffer-limit`, if they are set. */
  readonly normalOutputLimit?: OutputLimit | undefined;
  readonly pubsubOutputLimit?: OutputLimit | undefined;
  /** The gateway stops reading from clients above this many unacknowledged bytes per storage node, on average. */
  readonly linkCreditBytes: number;
  /** The maximum length of one command argument. */
  readonly maxValueBytes: number;
  /** The maximum number of arguments of one command. */
  readonly maxArguments: number;
  /** The maximum length of an inline command or a RESP header line. */
  readonly maxInlineBytes: number;
  /** The connection limit that INFO reports. The listener enforces it. */
  readonly maxClients: number;
  /** The limit on the distinct prefixes of this gateway's BCAST clients. */
  readonly maxTrackedPrefixes: number;
  /** The memory for the replies to hot reads. With 0, the gateway answers none. */
  readonly hotReadBytes: number;
  /** Client ids follow this number. Defaults to 0. */
  readonly clientIdBase?: number;
  /** Whose clients PUBSUB, the receiver counts of PUBLISH and the CLIENT commands cover. */
  readonly clientScope: 'cluster' | 'gateway';
  /** A request that takes this long enters the slow log. A negative value disables the log. */
  readonly slowLogMicros: number;
  /** The maximum number of entries in the slow log. */
  readonly slowLogLength: number;
  /** Whether the prefixes of queues are gathered automatically. */
  readonly gathersQueues: boolean;
  /** A delay of this length is recorded as a latency event. 0 disables the events. */
  readonly latencyEventMs: number;
  /** Whether the span of a request shows its first key. */
  readonly tracesKeys: boolean;
  /** The limit on traces of slow requests that were not sampled. */
  readonly slowTracesPerSecond: number;
  /** Passwords by user name. Empty if the configuration requires no authentication. */
  readonly users: ReadonlyMap<string, string>;
  /** The configured users that do not simply have one password, by name and without their rules. */
  readonly userLogins?: ReadonlyMap<string, ClusterUser>;
  /** The ACL rules of configured users, by name. A user without rules has all rights. */
  readonly userRules?: ReadonlyMap<string, UserRules>;
  /** Whether a listener requires credentials other than those of a user. */
  readonly needsTokenOrCertificate?: boolean;
  readonly transactions: TransactionOptions;
  readonly scripts: ScriptOptions;
}

export type ConfiguredUsers = Pick<GatewayOptions, 'users' | 'userLogins' | 'userRules'>;

/** The mode that INFO, HELLO, CONFIG and CLUSTER report. */
export function shownMode({ mode, redisMode, sentinel }: GatewayOptions): GatewayOptions['mode'] {
  return redisMode ?? (sentinel?.emulateReplication === true ? 'standalone' : mode);
}

/** The settings of the section `transactions`. */
export interface TransactionOptions {
  readonly maxQueuedCommands: number;
  readonly maxBytes: number;
  readonly maxWatchedKeys: number;
  /** 0 selects the defaults of `runLimits`. */
  readonly maxRunMs: number;
  readonly lockWaitMs: number;
  readonly lockTimeoutMs: number;
}

/** The bounds of the script cache. */
export interface ScriptOptions {
  readonly maxCachedScripts: number;
  readonly maxCachedBytes: number;
}

/** The options that can change at run time. */
export type GatewayTuning = Pick<
  GatewayOptions,
  | 'requestTimeoutMs'
  | 'slowNodeMs'
  | 'transferBytesPerSecond'
  | 'maxPipelinedCommands'
  | 'maxHeldBytes'
  | 'pauseClientOutputBytes'
  | 'maxClientOutputBytes'
  | 'normalOutputLimit'
  | 'pubsubOutputLimit'
  | 'linkCreditBytes'
  | 'maxClients'
  | 'clientScope'
  | 'maxTrackedPrefixes'
  | 'hotReadBytes'
  | 'slowLogMicros'
  | 'slowLogLength'
  | 'gathersQueues'
  | 'tracesKeys'
  | 'slowTracesPerSecond'
  | 'latencyEventMs'
>;

/** Defaults for the options that do not depend on the deployment. */
export const GATEWAY_DEFAULTS = {
  redisVersion: '7.4.0',
  members: [],
  storeDefaults: NEW_STORE_DEFAULTS,
  heartbeatMs: 500,
  maxLoadingMs: 10_000,
  tableRequestMs: 500,
  requestTimeoutMs: 2_000,
  transferBytesPerSecond: BOUNDS.transferBytesPerSecond,
  slowNodeMs: 250,
  retryMs: 5,
  maxInFlightOperations: BOUNDS.maxInFlightOperations,
  maxPipelinedCommands: BOUNDS.maxPipelinedCommands,
  maxHeldBytes: BOUNDS.maxHeldBytes,
  pauseClientOutputBytes: BOUNDS.pauseClientOutputBytes,
  maxClientOutputBytes: BOUNDS.maxClientOutputBytes,
  linkCreditBytes: BOUNDS.linkCreditBytes,
  maxValueBytes: BOUNDS.maxValueBytes,
  maxArguments: BOUNDS.maxArguments,
  maxInlineBytes: BOUNDS.maxInlineBytes,
  maxClients: BOUNDS.maxClients,
  clientScope: 'cluster',
  gathersQueues: true,
  maxTrackedPrefixes: BOUNDS.trackedPrefixes,
  hotReadBytes: BOUNDS.hotReadBytes,
  slowLogMicros: 10_000,
  slowLogLength: 128,
  tracesKeys: false,
  slowTracesPerSecond: 10,
  latencyEventMs: 100,
  scripts: { maxCachedScripts: 10_000, maxCachedBytes: 64 * 1_024 ** 2 },
  transactions: {
    maxQueuedCommands: 100_000,
    maxBytes: 65 * 1_024 ** 2,
    maxWatchedKeys: 100_000,
    maxRunMs: 0,
    lockWaitMs: 5_000,
    lockTimeoutMs: 1_000,
  },
} as const satisfies Partial<GatewayOptions>;
