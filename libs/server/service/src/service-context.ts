/** The dependencies shared by all parts of a service. Created once per process before Nest starts, then injected. */
import type { CompressingBus } from '#libs/server/bus-compression';
import type { Endpoints } from '#libs/control/cluster';
import type { HyperCacheConfig, ListenAddress, Role, RuntimeConfig } from '#libs/server/config';
import type { MetricsRegistry } from '#libs/adapters/metrics-prom';
import type {
  Bus,
  Clock,
  Codec,
  Dialer,
  Digests,
  Disk,
  DiskSpace,
  Logger,
  LongWork,
  OrderedStores,
  ProcessInfo,
  Rng,
  Scripts,
  Stemmers,
  Streams,
  Telemetry,
  Timers,
} from '#libs/foundation/ports';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import type { GatewayAnswers } from '#libs/hosts/script-host';
import type { DirectCarrier } from './bus/direct-carrier.js';
import type { StorageHost } from '#libs/hosts/storage-host';
import type { SharedCalls } from '#libs/protocol/wire';
import type { InjectedFaults } from './faults/injected-faults.js';
import type { ListenerTls, TlsProtocol } from './listeners/listener-tls.js';
import type { ServiceHealth } from './lifecycle/service-health.js';
import type { ServiceLifecycle } from './lifecycle/service-lifecycle.js';
import type { ProcessTools } from './tools/process-tools.js';

export interface ServiceContext {
  readonly role: Role;
  /** The configuration at startup. */
  readonly config: HyperCacheConfig;
  /** The configuration including run-time changes. */
  readonly settings: RuntimeConfig;
  readonly nodeId: string;
  readonly softwareVersion: string;
  /** The addresses at which other nodes reach this process. Ports configured as 0 are resolved; unused ports are 0. */
  readonly endpoints: Endpoints;
  /** The addresses that every port of this process listens on. */
  readonly addresses: readonly ListenAddress[];
  /** Undefined for a protocol that is served without TLS or not at all. */
  readonly tls: Readonly<Record<Exclude<TlsProtocol, 'binary'>, ListenerTls | undefined>>;
  readonly control: Bus;
  readonly data: Bus;
  /** JetStream. Absent if the bus is not NATS. */
  readonly streams?: Streams;
  /** Whether NATS accepts connections without credentials. Absent if the bus is not NATS. */
  readonly isNatsOpen?: (() => boolean) | undefined;
  /** The data bus, if it supports compressed frames. It must be notified of each cluster table. */
  readonly compression: CompressingBus | undefined;
  /** The direct carrier, if it is enabled. It must be notified of each cluster table. */
  readonly carrier?: DirectCarrier | undefined;
  readonly disk: Disk;
  readonly diskSpace: DiskSpace;
  /** The ordered stores in the data folder. Absent if the service has none. */
  readonly ordered?: OrderedStores;
  /** Why a node with a data folder has no ordered stores. */
  readonly orderedFault?: string;
  /** Only in a process with a storage node. */
  readonly digests?: Digests | undefined;
  readonly codec?: Codec | undefined;
  readonly stemmers: Stemmers;
  /** The Lua runtime, which starts at its first use. */
  readonly scripts: Scripts;
  /** Only in a standalone server, whose gateway and storage node must have the same object. */
  /** Only in a standalone server. */
  readonly gatewayAnswers?: GatewayAnswers | undefined;
  /** Only in a storage node with a cluster port. */
  readonly portGateway?:
    | { attach(context: ServiceContext, storage: StorageHost): void; stop(): Promise<void> }
    | undefined;
  /** Only in a standalone server or with a cluster port, unless `protocols.direct_path` is off. */
  readonly sharedCalls?: SharedCalls;
  /** Only in a standalone server, or a process with a busy reporter. */
  readonly longWork?: LongWork;
  readonly extensions: DeadlineExtensions;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly dialer?: Dialer;
  readonly processUsage: ProcessInfo;
  readonly logger: Logger;
  readonly telemetry: Telemetry;
  readonly metrics: MetricsRegistry;
  readonly health: ServiceHealth;
  readonly lifecycle: ServiceLifecycle;
  /** Aborted when the process is asked to stop. A start step that waits without a limit must observe it. */
  readonly stopSignal: AbortSignal;
  /** Begins the graceful stop of the process. Undefined if the service does not own its process. */
  readonly stopProcess?: (() => void) | undefined;
  readonly tools: ProcessTools;
  /** Only in the server of `startServer()`. */
  readonly faults?: InjectedFaults | undefined;
}

/** Injection tokens for the context and for the parts of it that are injected separately. */
export const SERVICE_CONTEXT = Symbol('SERVICE_CONTEXT');
export const CONTROL_BUS = Symbol('CONTROL_BUS');
export const DATA_BUS = Symbol('DATA_BUS');
export const LOGGER = Symbol('LOGGER');
export const CONFIG = Symbol('CONFIG');
export const METRICS_REGISTRY = Symbol('METRICS_REGISTRY');
