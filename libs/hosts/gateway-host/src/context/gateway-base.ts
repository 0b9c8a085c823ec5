import type { CommandTable } from '#libs/commands';
import type { ChangeOutcome, ClusterChange, Requester, RoutingTable, TableStore } from '#libs/control/cluster';
import type { ClusterMember, DeadlineExtensions } from '#libs/hosts/cluster-member';
import type { ReplyWriter, RequestScanner } from '#libs/protocol/resp';
import type { Subjects } from '#libs/protocol/wire';
import type { GatewayPorts } from './gateway-ports.js';
import type { LuaBudget } from './lua-budget.js';
import type { GatewayOptions } from './options.js';
import type { GatewayStatistics } from './statistics.js';
import type { Turn } from './turn.js';

/** The ports and the state that the components of a gateway share. A component's parts add what only it needs. */
export interface GatewayBase extends Pick<GatewayPorts, 'control' | 'data' | 'clock' | 'timers' | 'rng' | 'logger'> {
  readonly ports: GatewayPorts;
  /** All components share this object, so a change at run time reaches all of them. */
  readonly options: GatewayOptions;
  readonly commands: CommandTable;
  /** The host owns this state. Heartbeats report it. */
  readonly lifecycle: { readonly isStopping: boolean };
  readonly subjects: Subjects;
  readonly statistics: GatewayStatistics;
  readonly turn: Turn;
  /** Holds the command that is being dispatched. */
  readonly scanner: RequestScanner;
  /** Holds the reply of the gateway command that has ended last. */
  readonly reply: ReplyWriter;
  readonly lua: LuaBudget;
  readonly member: ClusterMember;
  readonly extensions: DeadlineExtensions;
  routing(): RoutingTable | undefined;
  stores(): readonly TableStore[];
  /** Whether the gateway also reports the clients and subscribers of the other gateways. */
  hasClusterScope(): boolean;
  /** Runs an action that decodes a bus message. A malformed message is counted, logged and dropped. */
  guard(action: () => void): void;
}

/** Requests cluster changes, then opens a turn so that the reply is flushed. */
export type ChangeCluster = (
  changes: readonly ClusterChange[],
  onOutcome: (outcome: ChangeOutcome) => void,
  requester?: Requester,
) => void;
