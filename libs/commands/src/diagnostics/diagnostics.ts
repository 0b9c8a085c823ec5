/** The data that the diagnostic commands read. All text from clients has one character per byte. */
import type { Task } from '#libs/foundation/kernel';
import type { VisibleKeys } from '../acl/visible-keys.js';
import type { ClientSession } from '../context/client-session.js';

export interface SlowLogEntry {
  /** Grows with each entry. */
  readonly id: number;
  /** Wall-clock time at which the request ended. */
  readonly atMs: number;
  readonly durationMicros: number;
  /** The arguments, shortened and without secrets. */
  readonly words: readonly string[];
  readonly clientAddress: string;
  readonly clientName: string;
  /** The client's name, if it has one, followed by `field=value` pairs that say where the request ran. */
  readonly description: string;
}

/** The names of latency events. A prefix is followed by a node id. */
export const LATENCY_EVENTS = { command: 'command', nodePrefix: 'node:', gatewayPrefix: 'event-loop:' } as const;

export interface LatencyEvent {
  readonly name: string;
  /** The longest delay of each second that had one, oldest first. Never empty. */
  readonly samples: readonly { readonly second: number; readonly ms: number }[];
  readonly maxMs: number;
}

export interface LatencyReset {
  readonly removed: number;
  readonly unconfirmed: readonly string[];
}

export interface CommandLatency {
  readonly name: string;
  /** The buckets that are not empty, in ascending order. Each counts the calls below its limit and above the previous one. */
  readonly buckets: readonly { readonly limitMicros: number; readonly count: number }[];
}

export const MAX_HOT_KEYS = 100;

export interface HotKeysQuery {
  readonly count: number;
  /** Empty for all stores. */
  readonly store: string;
  /** Undefined for all keys. */
  readonly visible: VisibleKeys | undefined;
}

export interface HotKey {
  readonly key: string;
  readonly store: string;
  readonly database: number;
  /** The primary of the key's partition. Empty if there is none. */
  readonly node: string;
  /** Estimates, rounded to integers. */
  readonly requests: number;
  readonly perSecond: number;
}

/** The TOGETHER prefixes that a store should add. Its text is Unicode, and its figures are estimates. */
export interface PlacementAdvice {
  readonly store: string;
  readonly prefixes: readonly string[];
  /** The recent transactions that the prefixes would make local, and all that crossed partitions. */
  readonly transactions: number;
  readonly crossingTransactions: number;
  /** The size of one replica of the prefixes' keys. It is that of the whole store if hash tags are involved. */
  readonly keys: number;
  readonly bytes: number;
  readonly command: string;
  /** Why the cluster has not gathered the prefixes by itself. */
  readonly notAutomatic: string;
}

export interface NodeMemory {
  readonly nodeId: string;
  readonly usedBytes: number;
  readonly limitBytes: number;
  readonly residentBytes: number;
  /** `usedBytes` and the objects of the runtime. */
  readonly allocatedBytes: number;
  /** All keys on the node, and those of which it is the primary. */
  readonly keys: number;
  readonly servedKeys: number;
  readonly stores: readonly { readonly name: string; readonly usedBytes: number; readonly limitBytes: number }[];
}

/**
 * The diagnostics of all gateways. Each method leaves out gateways that do not reply in time. `ownStore` is the store of a
 * confined user, whose slow log has only the requests of that store's confined users.
 */
export interface Diagnostics {
  /** Returns the newest entries first. */
  slowLog(count: number, ownStore?: string): Task<readonly SlowLogEntry[]>;
  slowLogLength(ownStore?: string): Task<number>;
  /** Returns the ids of the gateways that did not confirm it in time. */
  resetSlowLog(ownStore?: string): Task<readonly string[]>;
  latencyEvents(): Task<readonly LatencyEvent[]>;
  /** Without names, removes all events. */
  resetLatencyEvents(names: readonly string[]): Task<LatencyReset>;
  commandLatencies(): Task<readonly CommandLatency[]>;
  placementAdvice(ownStore?: string): Task<readonly PlacementAdvice[]>;
  hotKeys(query: HotKeysQuery): Task<readonly HotKey[]>;
  /** Starts to send the commands of all gateways to a client, after its current reply. */
  monitor(session: ClientSession): Task;
}
