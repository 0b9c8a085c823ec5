import type {
  Bus,
  Clock,
  Dialer,
  Logger,
  LongWork,
  ProcessInfo,
  Rng,
  Scripts,
  Telemetry,
  Timers,
} from '#libs/foundation/ports';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import type { GatewayAnswers } from '#libs/hosts/script-host';
import type { SharedCalls } from '#libs/protocol/wire';
import type { SettingsSource } from './settings-source.js';

/** The ports through which a gateway performs I/O and reads time and randomness. */
export interface GatewayPorts {
  /** Why the storage node in this process has no ordered stores. */
  readonly orderedFault?: string | undefined;
  /** The bus connection for heartbeats, cluster tables and requests to coordinators. */
  readonly control: Bus;
  /** The bus connection for operations, their replies and pub/sub messages. */
  readonly data: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly telemetry: Telemetry;
  /** Without it, INFO omits the fields that describe the process. */
  readonly processUsage?: ProcessInfo;
  /** Whether NATS accepts connections without credentials. Absent if the bus is not NATS. */
  readonly isNatsOpen?: (() => boolean) | undefined;
  /** The configuration for CONFIG GET and CONFIG SET. Without it, only the Redis parameter names are available. */
  readonly settings?: SettingsSource;
  /** Declares work to the busy reporter. Without it, a long turn counts as a frozen process. */
  readonly longWork?: LongWork;
  /** Extends deadlines while members are busy. Without it, the host uses the default bound. */
  readonly extensions?: DeadlineExtensions;
  /** The Lua runtime. Without it, the gateway cannot load scripts or libraries. */
  readonly scripts?: Scripts;
  /** Only in a standalone server, whose gateway and storage node must have the same object. */
  readonly gatewayAnswers?: GatewayAnswers | undefined;
  /** Returns the name of Redis's RDB file, while the data folder of a standalone server has it. */
  readonly staleRdbFile?: (() => string | undefined) | undefined;
  /** Connects to the target of MIGRATE. */
  readonly dialer?: Dialer | undefined;
  /** Begins the graceful stop of the process, for SHUTDOWN. */
  readonly stopProcess?: (() => void) | undefined;
  /** Only if this process has a storage node. */
  readonly sharedCalls?: SharedCalls | undefined;
}
