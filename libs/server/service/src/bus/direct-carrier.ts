/** Sets up the direct carrier of a gateway or storage node: its listener, TLS, log lines and metrics. */
import type { ConnectionOptions } from 'node:tls';
import { DIRECT_BOUNDS, DirectBus, type DirectEvent } from '#libs/adapters/bus-direct';
import { METRICS, type MetricSample, type MetricsRegistry } from '#libs/adapters/metrics-prom';
import { ListenError, SharedReader, SocketServer, withSharedReads } from '#libs/adapters/resp-listener';
import type { ClusterTable } from '#libs/control/cluster';
import type { Bus, BusTraffic, Logger } from '#libs/foundation/ports';
import { DirectSubjects } from '#libs/protocol/wire';
import {
  type HyperCacheConfig,
  isMissingAddress,
  resolveBinaryHost,
  type Role,
  usableAddresses,
} from '#libs/server/config';
import { ListenerTls } from '../listeners/listener-tls.js';
import { listenError, StartError } from '../listeners/ports.js';

interface CarrierNeeds {
  readonly config: HyperCacheConfig;
  readonly role: Role;
  readonly nodeId: string;
  readonly logger: Logger;
  /** Returns how much longer than usual to wait for a peer, because it is busy. */
  readonly extensionMs?: (nodeId: string) => number;
}

export class DirectCarrier {
  private constructor(
    readonly bus: DirectBus,
    private readonly nats: Bus,
    private readonly server: SocketServer | undefined,
    private readonly tls: ListenerTls | undefined,
  ) {}

  /** Wraps the NATS data connection. Rejects with a StartError if the port or the TLS files are unusable. */
  static async open(nats: Bus, { config, role, nodeId, logger, extensionMs }: CarrierNeeds): Promise<DirectCarrier> {
    const tls = await ListenerTls.load('binary', config.tls, logger);
    const bus = new DirectBus(nats, {
      nodeId,
      routes: new DirectSubjects(config.cluster.name, { nodeId, role }),
      tls: tls && (() => clientOptions(tls)),
      bounds: { silenceMs: Math.max(DIRECT_BOUNDS.silenceMs, config.cluster.downAfterMs) },
      extensionMs,
      onEvent: (event) => logEvent(logger, event),
    });
    const server = role === 'storage-node' ? await listen(bus, config, tls) : undefined;
    tls?.watch((credentials) => server?.setCredentials(credentials));
    return new DirectCarrier(bus, nats, server, tls);
  }

  /** Call this with each new table. `incarnation` is that of this process. */
  follow({ nodes }: Pick<ClusterTable, 'nodes'>, incarnation: number): void {
    const members = nodes.map((node) => ({ ...node, isUp: node.status !== 'down' && node.status !== 'left' }));
    this.bus.follow(members, incarnation);
  }

  addMetrics(registry: MetricsRegistry): void {
    const { bus, nats } = this;
    const { statistics } = bus;
    const byCarrier = (inward: keyof BusTraffic, outward: keyof BusTraffic) => (): MetricSample[] =>
      Object.entries({ direct: statistics.traffic, nats: nats.traffic }).flatMap(([carrier, traffic]) => [
        { labels: { carrier, direction: 'in' }, value: traffic[inward] },
        { labels: { carrier, direction: 'out' }, value: traffic[outward] },
      ]);
    const labelNames = ['carrier', 'direction'];
    registry.counter({ ...METRICS.carrierFrames, labelNames, read: byCarrier('messagesIn', 'messagesOut') });
    registry.counter({ ...METRICS.carrierBytes, labelNames, read: byCarrier('bytesIn', 'bytesOut') });
    registry.gaugeBy(METRICS.carrierPeers, 'carrier', () => ({
      direct: bus.peerCounts.connected,
      nats: bus.peerCounts.all - bus.peerCounts.connected,
    }));
    registry.plainCounter(METRICS.carrierFallbacks, () => statistics.fallbacks);
    registry.plainCounter(METRICS.carrierFailedAttempts, () => statistics.failedAttempts);
    registry.plainCounter(METRICS.carrierRejectedConnections, () => statistics.rejectedConnections);
  }

  async close(): Promise<void> {
    this.tls?.stop();
    const closed = this.server?.close();
    await this.bus.close();
    this.server?.destroySockets();
    await closed;
  }
}

async function listen(bus: DirectBus, config: HyperCacheConfig, tls: ListenerTls | undefined): Promise<SocketServer> {
  const { host, binaryHost, binaryPort, binaryAdvertisePort } = config.network;
  const addresses = await usableAddresses(binaryHost || host);
  if (addresses.length === 0) {
    throw new StartError(`network.binary_host: this machine has none of the optional addresses ${binaryHost}`);
  }
  const server: SocketServer = new SocketServer({
    addresses,
    port: binaryPort,
    socket: { allowHalfOpen: true, noDelay: true },
    tls: tls?.serverOptions,
    hasCapacity: () => bus.admit(server.pendingHandshakes),
    onSocket: (socket) =>
      bus.accept((onChunk) => {
        const reader = new SharedReader();
        reader.onChunk = onChunk;
        return (tls === undefined ? withSharedReads(socket, reader) : undefined) ?? socket.on('data', onChunk);
      }),
  });
  const port = await server.start().catch((error: unknown) => {
    if (binaryHost === '' || !(error instanceof ListenError) || !isMissingAddress(error.cause)) {
      throw listenError('binary_port', error);
    }
    throw new StartError(`network.binary_host: ${error.host} is no address of this machine`);
  });
  bus.address = { host: resolveBinaryHost(config), port: binaryAdvertisePort || port };
  return server;
}

function clientOptions({ serverOptions }: ListenerTls): ConnectionOptions {
  const { cert, key, passphrase, clientCa, minVersion } = serverOptions;
  return { cert, key, passphrase, ca: clientCa, minVersion };
}

function logEvent(logger: Logger, event: DirectEvent): void {
  switch (event.kind) {
    case 'connected':
      return logger.log('INFO', 'EVENT_BUS', `using a direct connection to ${event.peer}`);
    case 'ended':
      return logger.log('INFO', 'EVENT_BUS', `the direct connection to ${event.peer} has ended`);
    case 'fallback':
      return logger.log(
        'WARN',
        'EVENT_BUS',
        `using NATS instead of a direct connection to ${event.peer}: ${event.reason}`,
      );
    case 'handler-error':
      return logger.log('ERROR', 'EVENT_BUS', `a handler of ${event.subject} failed`, { error: event.error });
  }
}
