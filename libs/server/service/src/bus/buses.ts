/** The two bus connections of a service, over NATS or in-process. Each adapter is loaded only when it is used. */
import type { HyperCacheConfig, Role } from '#libs/server/config';
import { BOUNDS } from '#libs/foundation/kernel';
import type { Bus, Logger, Streams, Timers } from '#libs/foundation/ports';
import type { DirectCarrier } from './direct-carrier.js';
import { NatsLog } from './nats-log.js';
import { protocolOptions } from './nats-protocol.js';

export interface Buses {
  readonly control: Bus;
  readonly data: Bus;
  /** JetStream, over the data connection. */
  readonly streams?: Streams;
  /** Present if `data` sends frames over direct connections. */
  readonly carrier?: DirectCarrier | undefined;
  /** Describes a setting of the bus, such as a missing permission, that keeps the service from working. */
  fault?(): string | undefined;
  /** Whether NATS accepts connections without credentials. */
  readonly isNatsOpen?: () => boolean;
  /** Sends pending messages and closes both connections. */
  close(): Promise<void>;
}

export interface BusNeeds {
  readonly config: HyperCacheConfig;
  readonly role: Role;
  readonly nodeId: string;
  /** True for the connections of the gateway inside a storage node. */
  readonly isClusterPort?: boolean;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Returns how much longer than usual to wait for a peer, because it is busy. */
  readonly extensionMs?: (nodeId: string) => number;
  /** Aborts the connection attempt. */
  readonly signal: AbortSignal;
}

export type ConnectBuses = (needs: BusNeeds) => Promise<Buses>;

/** Connects to NATS. Rejects with a NatsConnectError whose message names the servers. */
export const natsBuses: ConnectBuses = async (needs) => {
  const { config, role, nodeId, logger, signal } = needs;
  const { nats, cluster } = config;
  const [{ NatsConnections, NatsStreams }, { memberNatsOptions }] = await Promise.all([
    import('#libs/adapters/bus-nats'),
    import('./nats-settings.js'),
  ]);
  const log = new NatsLog(logger);
  const connections = await NatsConnections.open({
    ...memberNatsOptions(config),
    ...(needs.isClusterPort === true &&
      nats.gatewayUser !== '' && {
        credentials: { kind: 'user', user: nats.gatewayUser, password: nats.gatewayPassword } as const,
      }),
    ...protocolOptions(cluster.name, role),
    name: nodeId,
    signal,
    turns: needs.timers.turns,
    onError: (error) => log.onError(error),
    onServerEvent: (event) => log.onServerEvent(event),
  });
  const { control, data } = connections;
  const carrier = await openCarrier(data, needs).catch(async (error: unknown) => {
    await connections.close();
    throw error;
  });
  return {
    control,
    data: carrier?.bus ?? data,
    carrier,
    streams: new NatsStreams(data),
    isNatsOpen: () => control.isServerOpen || data.isServerOpen,
    fault: () => control.fault ?? data.fault,
    close: async () => {
      await carrier?.close();
      await connections.close();
    },
  };
};

/** Coordinators send no frames, so they have no carrier. */
async function openCarrier(data: Bus, needs: BusNeeds): Promise<DirectCarrier | undefined> {
  if (!needs.config.protocols.binaryEnabled || needs.role === 'coordinator') return undefined;
  const { DirectCarrier } = await import('./direct-carrier.js');
  return DirectCarrier.open(data, needs);
}

export const inProcessBuses: ConnectBuses = async ({ timers, logger }) => {
  const { InProcessBroker, InProcessBus } = await import('#libs/adapters/bus-inprocess');
  const broker = new InProcessBroker({
    timers,
    // Payloads are passed by reference, so even the largest value need not be split into parts.
    maxPayloadBytes: BOUNDS.maxAssemblyBytes,
    maxQueuedBytes: 2 * BOUNDS.maxAssemblyBytes,
    onHandlerError: (error, subject) => logger.log('ERROR', 'EVENT_BUS', `a handler of ${subject} failed`, { error }),
  });
  const control = new InProcessBus(broker);
  const data = new InProcessBus(broker);
  return {
    control,
    data,
    close: async () => {
      data.close();
      control.close();
    },
  };
};
