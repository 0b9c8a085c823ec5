/** The faults of a run as plain values. They are drawn in advance, so that they can be printed and replayed. */
import { type Illness, SYMPTOMS } from '../illness/illness.js';

export const FAULT_KINDS = [
  'kill',
  'pause',
  'nats',
  'partition',
  'disk',
  'io',
  'join',
  'drain',
  'overload',
  'memory',
  'carrier',
  'bus',
  'busy',
  'raise',
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

/** Faults that cut only one of a service's two links: the direct carrier, or the link to NATS. */
export const CARRIER_KINDS: readonly FaultKind[] = ['carrier', 'bus'];
/** Faults that need their own network or mount namespaces. */
export const PRIVILEGED_KINDS: readonly FaultKind[] = ['partition', 'disk', ...CARRIER_KINDS];
/** Faults that add heavy load and need their own stores. */
export const PRESSURE_KINDS: readonly FaultKind[] = ['overload', 'memory'];
/** Faults that need only nats-server and little CPU time. */
export const DEFAULT_KINDS: readonly FaultKind[] = ['kill', 'pause', 'nats', 'join', 'drain', 'busy'];

/** The target name of the bus. Other targets are service names. */
export const NATS = 'nats';

/** Targets that stand for the coordinator that has this part when the fault begins. */
export const LEADER = 'leader';
export const FOLLOWER = 'follower';
/** The target that stands for the NATS server with the most clients. */
export const BUSIEST_NATS = 'busiest';

/** `in` blocks traffic from the bus to the service, and `out` blocks traffic from the service to the bus. */
export const CUTS = ['both', 'in', 'out'] as const;
export type Cut = (typeof CUTS)[number];

/** Which calls on a storage node's files fail. */
export const IO_WAYS = ['writes', 'syncs', 'both'] as const;
export type IoWay = (typeof IO_WAYS)[number];

/** `gather` gives the store TOGETHER prefixes, and `spread` removes them. */
export type PrefixWay = 'gather' | 'spread';

export type FaultAction =
  | { readonly kind: 'kill' | 'pause' | 'disk' | 'join' | 'overload' | 'memory' }
  /** Restarts the targets in order, each after the previous one has caught up. Only a production run has this fault. */
  | { readonly kind: 'roll' }
  /** Only a production run has these three faults. */
  | { readonly kind: 'ill'; readonly illness: Illness }
  | { readonly kind: 'prefixes'; readonly way: PrefixWay }
  | { readonly kind: 'archiver' }
  | { readonly kind: 'nats'; readonly way: 'kill' | 'pause' }
  | { readonly kind: 'partition' | 'carrier' | 'bus'; readonly way: Cut }
  | { readonly kind: 'io'; readonly way: IoWay }
  /** A script loops on a storage node or on the gateway, which is the target in both cases. */
  | { readonly kind: 'busy'; readonly way: 'node' | 'gateway' }
  /** The replication factor rises by one. With `kill`, the target is killed at about the time of the switch. */
  | { readonly kind: 'raise'; readonly way: 'alone' | 'kill' }
  /** `command` is a drain request that is later undone. `stop` is SIGTERM followed by a restart. */
  | { readonly kind: 'drain'; readonly way: 'command' | 'stop' };

export type Fault = FaultAction & {
  readonly targets: readonly string[];
  /** Measured from the start of the episode. */
  readonly delayMs: number;
  /** The time until healing begins. Healing takes additional time. */
  readonly lastsMs: number;
};

/** Overlapping faults that follow a period without faults. The next episode begins once all of them are healed. */
export interface Episode {
  readonly calmMs: number;
  readonly faults: readonly Fault[];
}

const CUT_FROM = { partition: 'the bus', carrier: 'the direct carrier only', bus: 'NATS only' } as const;
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

/** `kill storage-2, down for 1.2 s` */
export function describeFault(fault: Fault): string {
  const who = fault.targets.join(', ');
  const lasting = seconds(fault.lastsMs);
  switch (fault.kind) {
    case 'kill':
      return `kill ${who}, down for ${lasting}`;
    case 'pause':
      return `pause ${who} for ${lasting}`;
    case 'nats':
      return fault.way === 'kill' ? `kill nats-server, down for ${lasting}` : `pause nats-server for ${lasting}`;
    case 'partition':
    case 'carrier':
    case 'bus':
      return `cut ${who} from ${CUT_FROM[fault.kind]} for ${lasting}${fault.way === 'both' ? '' : `, ${fault.way}bound only`}`;
    case 'disk':
      return `fill the disk of ${who} for ${lasting}`;
    case 'io':
      return `fail the ${fault.way === 'both' ? 'writes and syncs' : fault.way} of ${who} for ${lasting}`;
    case 'join':
      return `let ${who} join for ${lasting}`;
    case 'drain':
      return fault.way === 'command' ? `drain ${who}, undone after ${lasting}` : `stop ${who}, back after ${lasting}`;
    case 'busy':
      return `run a script ${fault.way === 'node' ? 'on a storage node, through' : 'on'} ${who} for ${lasting}`;
    case 'raise':
      return `raise the replication factor, and ${fault.way === 'kill' ? `kill ${who} after` : 'wait'} ${lasting}`;
    case 'ill':
      return `${who} for ${lasting}: ${SYMPTOMS[fault.illness].text}`;
    case 'prefixes':
      return `${fault.way === 'gather' ? 'add' : 'remove'} TOGETHER prefixes through ${who}`;
    case 'archiver':
      return `kill the archiver, down for ${lasting}`;
    case 'roll':
      return `restart ${fault.targets.length} processes in turn`;
    case 'overload':
      return `overload ${who} for ${lasting}`;
    case 'memory':
      return `fill the memory of ${who} for ${lasting}`;
  }
}
