/**
 * A command's row holds everything that generic code needs to know about the command. Routing, arity errors, keyspace
 * notifications, tiering, COMMAND INFO and the reference all follow from it. `command.ts` adds the handler.
 */
import type { Request } from '../arguments/request.js';
import type { CommandOrder } from './command-order.js';
import type { RequestDatabases, RequestUses } from './request-uses.js';

/** Redis command flags, as COMMAND INFO prints them. */
export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  | 'admin'
  | 'fast'
  | 'loading'
  | 'stale'
  | 'skip_monitor'
  | 'noscript'
  | 'no_async_loading'
  | 'no_auth'
  | 'no_mandatory_keys'
  | 'allow_busy'
  | 'sentinel'
  | 'no_multi'
  | 'skip_slowlog'
  | 'asking'
  | 'blocking'
  | 'movablekeys'
  | 'pubsub';

/** The group under which COMMAND DOCS and the generated reference list a command. */
export type CommandGroup =
  | 'string'
  | 'hash'
  | 'list'
  | 'set'
  | 'sorted-set'
  | 'bitmap'
  | 'hyperloglog'
  | 'geo'
  | 'generic'
  | 'connection'
  | 'server'
  | 'cluster'
  | 'pubsub'
  | 'stream'
  | 'transactions'
  | 'scripting'
  | 'module'
  | 'store'
  | 'hypercache';

/**
 * Which arguments are keys: a range at fixed positions, a list whose length is given by a `numkeys` argument, or both.
 * Use one of the constants below, {@link keyRange} or {@link countedKeys}. For XREAD's form, use {@link streamKeys}.
 */
export interface KeyPositions {
  /** Index of the first key of the fixed range, or 0 if there is no such range. */
  readonly first: number;
  /** Index of the last key of the fixed range. A negative index counts from the end of the request. */
  readonly last: number;
  /** Distance between two keys of the fixed range. */
  readonly step: number;
  /** Index of the `numkeys` argument, which its keys follow directly, or 0 if there is none. */
  readonly numkeysIndex: number;
  /** Distance between two of the keys that `numkeys` counts. Defaults to 1. */
  readonly countedStep?: number | undefined;
  /**
   * Index at which the search for the word STREAMS starts. The first half of the arguments after that word are keys.
   * Undefined for a command without that word.
   */
  readonly streamsFrom?: number | undefined;
  /** An option that may name one more key, as in SORT. That key has the last of the row's key specifications. */
  readonly destination?: DestinationOption | undefined;
  /** An option whose keys, the remaining arguments, take the place of the key at `first`, as in MIGRATE. */
  readonly list?: KeyListOption | undefined;
  /** True if every request has exactly one key, at `first`. The gateway's fast path routes by that key. */
  readonly isSingleKey: boolean;
}

export interface KeyListOption {
  readonly keyword: string;
  /** Returns the index after the keyword, or 0 if the request has none. */
  readonly indexIn: (request: Request) => number;
}

export interface DestinationOption {
  /** The words that COMMAND INFO gives for the specifications after the first. Without a word, the place is `unknown`. */
  readonly keywords: readonly { readonly keyword: string; readonly from: number }[];
  /** Returns the index of the key, or 0 if the request has none. */
  readonly indexIn: (request: Request) => number;
}

/**
 * Where a command runs.
 * - `gateway`: on the gateway itself.
 * - `key`: on the primary of its keys. Keys in several partitions of a cluster need a transaction; see `crossPartition`.
 * - `split`: each node receives the arguments for its own keys, and `merge` combines the replies.
 * - `all`: on every primary, for all of its partitions, and `merge` combines the replies.
 * - `cursor`: on the primary of the partition that is encoded in the cursor, as for SCAN.
 */
export type CommandRoute = 'gateway' | 'key' | 'split' | 'all' | 'cursor';

/**
 * How the gateway combines the replies of several nodes.
 * - `sum`, `min`: the sum or minimum of integers.
 * - `concat`: the concatenation of arrays.
 * - `keyed`: one array, with its elements in the order of the request's keys.
 * - `ok`: the first error, or OK.
 * - `pick`: a random non-nil reply.
 * - `nodes`: an array of the unchanged replies. A node may appear more than once.
 */
export type ReplyMerge = 'sum' | 'min' | 'concat' | 'keyed' | 'ok' | 'pick' | 'nodes';

/** One argument of a command, as COMMAND DOCS describes it. */
export interface ArgumentDoc {
  readonly name: string;
  readonly type: 'key' | 'string' | 'integer' | 'double' | 'pattern' | 'unix-time' | 'pure-token' | 'oneof' | 'block';
  readonly token?: string;
  readonly since?: string;
  /** For a key argument: its index in {@link CommandRow.keyAccess}. Defaults to 0. */
  readonly keySpec?: number;
  readonly optional?: boolean;
  readonly multiple?: boolean;
  /** With `multiple`: each repetition starts with the token. */
  readonly repeatsToken?: boolean;
  readonly arguments?: readonly ArgumentDoc[];
}

/** The reply of a read to a missing key: nil, a nil array, 0, TTL's -2 or TYPE's `none`. */
export type AbsentReply = 'null' | 'null-array' | 'zero' | 'minus-two' | 'none';

/** How a command accesses a key: the flags of COMMAND INFO's key specifications. */
export type KeyAccess =
  | 'RO'
  | 'RW'
  | 'OW'
  | 'RM'
  | 'access'
  | 'update'
  | 'insert'
  | 'delete'
  | 'variable_flags'
  | 'incomplete'
  | 'not_key';

/** ACL categories, in the order in which Redis prints them. Rules may also name those that have no commands here. */
export const ACL_CATEGORIES = [
  'keyspace',
  'read',
  'write',
  'set',
  'sortedset',
  'list',
  'hash',
  'string',
  'bitmap',
  'hyperloglog',
  'geo',
  'stream',
  'pubsub',
  'admin',
  'fast',
  'slow',
  'blocking',
  'dangerous',
  'connection',
  'transaction',
  'scripting',
] as const;
/** One of {@link ACL_CATEGORIES}, or the category of a module type. */
export type AclCategory = (typeof ACL_CATEGORIES)[number] | (string & {});

/** A property that holds for every request of a command (`true`), or for those that the function accepts. */
export type RequestCondition = true | ((request: Request) => boolean);

/** The keyspace notifications of a command that stores values, by their Redis event names. */
export interface NamedNotifications {
  /** The event for a key whose value the command stores, such as `set` or `incrby`. */
  readonly stored: string;
  /** Returns the event in place of `stored`, if it depends on the request. */
  readonly storedBy?: (request: Request) => string;
  /** The event for a key that the command removes. Defaults to `del`. */
  readonly removed?: string;
  /** Whether the command stores the value with an expiry of its own. Redis then also sends `expire`. */
  readonly setsExpiry?: RequestCondition;
  /** Whether that `expire` precedes the event of the value. */
  readonly isExpiryFirst?: true;
}

/**
 * The keyspace notifications of a write command. `implied` is for a command that stores no value: its `del`, `expire`
 * and `persist` events follow from the changes that it makes. `none` is for a command whose changes Redis does not report.
 */
export type Notifications = NamedNotifications | 'implied' | 'none';

/** Everything about a command except its handler. */
export interface CommandRow {
  /** Identifies the command on the wire. Never change or reuse an id. */
  readonly id: number;
  /** In lower case. A subcommand is written as `client|setname`. */
  readonly name: string;
  /** As in Redis: the argument count, including the name and subcommand. A negative arity is a minimum. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  readonly keys: KeyPositions;
  /**
   * The key specifications. The fixed range has one for all of its keys, or one per key if they differ. The keys after
   * `numkeys` have one more, which comes last. Empty for a command without keys.
   */
  readonly keyAccess: readonly (readonly KeyAccess[])[];
  /** For a command with `variable_flags`: what one request does with its keys. ACL rules check this instead. */
  readonly keyAccessOf?: (request: Request) => readonly KeyAccess[];
  /**
   * The stores, channels and sets of keys that ACL rules must allow, in addition to the key arguments. A storage command
   * also needs the selected store, unless it {@link ignoresEntries}.
   */
  readonly uses?: RequestUses;
  /**
   * The databases that ACL rules must allow. By default, an administrative command that uses a store needs all of them,
   * and any other command on keys needs the selected one.
   */
  readonly databases?: RequestDatabases;
  /**
   * The reply lists key names, as an array or as SCAN's page. Keys that the user may not read are removed from it. The
   * listings of series are not yet in the client's form; see series/query-parts.ts.
   */
  readonly listsKeys?: 'array' | 'page' | 'series';
  readonly route: CommandRoute;
  /** Defaults to the keys for the routes `key` and `split`, and to the whole connection for the others. */
  readonly order: CommandOrder;
  /** Required for the `split` and `all` routes. */
  readonly merge?: ReplyMerge;
  /** Required for a storage command with the `write` flag. */
  readonly notifications?: Notifications;
  /**
   * The command replaces or deletes all of its keys without reading their entries, so a tiered store does not load them
   * from disk first.
   */
  readonly overwritesValue?: RequestCondition;
  /**
   * The command uses only the existence, type and expiry of its keys and the length of a string, so a tiered store leaves
   * their values on disk, and compressed values stay so.
   */
  readonly ignoresValue?: true;
  /** The command uses only the number of elements of its collections, so compressed values stay so. */
  readonly countsElements?: true;
  /**
   * The command may use its keys in a database other than the connection's. A tiered store then loads the keys in every
   * database, and the gateway stops trusting its near filter for their partitions.
   */
  readonly crossesDatabases?: true;
  /** The request reads keys that it does not name. On a standalone server, it runs with all partitions. */
  readonly readsOtherKeys?: RequestCondition;
  /**
   * The command may ask for follow-ups on keys that it does not name; see cross-partition/follow-ups.ts. One that does so
   * `rarely` still shares commits and counts as confined, so that its usual calls pay nothing.
   */
  readonly followsUp?: true | 'rarely';
  /** For a read with the route `all` that covers one slot: returns that slot, or undefined if the request is invalid. */
  readonly readsSlot?: (request: Request) => number | undefined;
  /** The command must change all partitions atomically, so the gateways of a cluster refuse it. */
  readonly needsStandalone?: true;
  /** The command reads no entries, so a node runs it even for partitions in which it holds no replica of the store. */
  readonly ignoresEntries?: true;
  /** For the route `all`: the command waits for no failover, because operators need its answer most during an outage. */
  readonly failsFast?: true;
  /** For a read with the route `all` that {@link ignoresEntries}: it also runs on the nodes that hold only replicas. */
  readonly includesReplicaNodes?: true;
  /** The read returns metadata that replicas lack, so it always runs on the primary. */
  readonly needsPrimary?: true;
  /** The read's reply depends only on its arguments and the value of its one key, so a gateway may keep it under a lease. */
  readonly dependsOnlyOnValue?: true;
  /** The reply depends on whether the client may see the authors of changes, so the operation names its author although it is a read. */
  readonly showsAuthors?: true;
  /**
   * The read's reply to a single missing key, if no other argument can change that reply. A gateway whose near filter
   * rules out the key sends it without contacting a storage node.
   */
  readonly absentReply?: AbsentReply;
  /** A RESP2 client may send the command while it has subscriptions. */
  readonly allowedWhileSubscribed?: true;
  readonly group: CommandGroup;
  /** The Redis version that introduced the command, or `hypercache`. */
  readonly since: string;
  readonly summary: string;
  readonly complexity: string;
  /** How the command differs from Redis, in full sentences for the reference. */
  readonly differences?: string;
  readonly arguments: readonly ArgumentDoc[];
  /** ACL categories in addition to those that follow from the flags and the group. */
  readonly categories: readonly AclCategory[];
  /** COMMAND INFO tips in addition to those that follow from the route and the merge. */
  readonly tips: readonly string[];
  readonly deprecated?: { readonly since: string; readonly replacedBy: string };
}

/** It has every field, so that all positions, which start from it, share one shape in V8. */
export const NO_KEYS: KeyPositions = {
  first: 0,
  last: 0,
  step: 0,
  numkeysIndex: 0,
  isSingleKey: false,
  countedStep: undefined,
  streamsFrom: undefined,
  destination: undefined,
  list: undefined,
};

/** Keys at fixed positions, given as in COMMAND INFO. */
export function keyRange(first: number, last: number, step: number): KeyPositions {
  return { ...NO_KEYS, first, last, step, isSingleKey: first > 0 && first === last };
}

export const ONE_KEY: KeyPositions = keyRange(1, 1, 1);
export const TWO_KEYS: KeyPositions = keyRange(1, 2, 1);
export const ALL_KEYS: KeyPositions = keyRange(1, -1, 1);
export const KEY_VALUE_PAIRS: KeyPositions = keyRange(1, -1, 2);

/**
 * Keys that follow a `numkeys` argument. `before` gives the keys at fixed positions in front of that argument.
 *
 * @example
 * countedKeys(1); // LMPOP numkeys key [key ...] LEFT
 * countedKeys(2); // EVAL script numkeys [key ...] [arg ...]
 * countedKeys(2, ONE_KEY); // ZUNIONSTORE destination numkeys key [key ...]
 */
export function countedKeys(numkeysIndex: number, before: KeyPositions = NO_KEYS): KeyPositions {
  return { ...before, numkeysIndex, isSingleKey: false };
}

/** Key-value pairs that follow a `numkeys` argument, as in MSETEX. */
export function countedPairs(numkeysIndex: number): KeyPositions {
  return { ...countedKeys(numkeysIndex), countedStep: 2 };
}

/** The key in argument 1, and a destination that an option may name. */
export function keyAndDestination(destination: DestinationOption): KeyPositions {
  return { ...ONE_KEY, destination, isSingleKey: false };
}

/** The key in argument `index`, or the keys of an option that ends the request. */
export function keyOrList(index: number, list: KeyListOption): KeyPositions {
  return { ...keyRange(index, index, 1), list, isSingleKey: false };
}

/** The keys of `... STREAMS key [key ...] id [id ...]`. The word STREAMS is at index `streamsFrom` or later. */
export function streamKeys(streamsFrom: number): KeyPositions {
  return { ...NO_KEYS, streamsFrom };
}

/** Evaluates an optional condition of a row for one request. */
export function holdsFor(condition: RequestCondition | undefined, request: Request): boolean {
  return condition !== undefined && (condition === true || condition(request));
}
