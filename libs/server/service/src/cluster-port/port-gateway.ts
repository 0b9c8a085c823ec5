/**
 * The gateway behind a storage node's cluster port. It is a member of its own, with a gateway's connections to NATS, and
 * exchanges frames with its storage node in the process. This file is loaded only if `network.cluster_port` is set.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import { portIdOf } from '#libs/control/cluster';
import type { Bus, LongWork } from '#libs/foundation/ports';
import { DeadlineExtensions } from '#libs/hosts/cluster-member';
import { GatewayHost } from '#libs/hosts/gateway-host';
import type { StorageHost } from '#libs/hosts/storage-host';
import { subjectsOf } from '#libs/protocol/wire';
import { MAX_NODE_ID_LENGTH } from '#libs/server/config';
import { type Buses, type BusNeeds, type ConnectBuses, inProcessBuses } from '../bus/buses.js';
import { compressingBus } from '../bus/compression.js';
import { LoggingBus } from '../bus/logging-bus.js';
import { endWithoutBus } from '../lifecycle/end-without-bus.js';
import { endWithoutId } from '../lifecycle/end-without-id.js';
import { ServiceHealth } from '../lifecycle/service-health.js';
import { ServiceLifecycle } from '../lifecycle/service-lifecycle.js';
import { stopHost } from '../lifecycle/stop-host.js';
import { StartError } from '../listeners/ports.js';
import { RespServer } from '../listeners/resp-server.js';
import { addGatewayMetrics } from '../metrics/gateway-metrics.js';
import { gatewayOptions, gatewayTuning } from '../modules/gateway.module.js';
import type { ServiceContext } from '../service-context.js';
import { gatewayState } from '../tools/node-state.js';
import { PairedBus } from './paired-bus.js';

const POLL_MS = 10;
/** How long the port stays open after the drain, so that its clients are redirected before they are disconnected. */
const HANDOVER_MS = 500;

export class PortGateway {
  private readonly lifecycle: ServiceLifecycle;
  /** Set once the gateway has started. */
  private host: GatewayHost | undefined;

  private constructor(
    private readonly needs: BusNeeds,
    private readonly buses: Buses,
    private readonly local: Buses,
  ) {
    this.lifecycle = new ServiceLifecycle(needs.logger);
  }

  /** `needs` are those of the storage node. */
  static async connect(connectBuses: ConnectBuses, needs: BusNeeds): Promise<PortGateway> {
    const nodeId = portIdOf(needs.nodeId);
    if (nodeId.length > MAX_NODE_ID_LENGTH) {
      const most = MAX_NODE_ID_LENGTH - portIdOf('').length;
      throw new StartError(`network.cluster_port: needs a node id of at most ${most} characters`);
    }
    return new PortGateway(
      needs,
      await connectBuses({ ...needs, role: 'gateway', nodeId, isClusterPort: true }),
      await inProcessBuses(needs),
    );
  }

  /** Returns the data bus for the storage node. */
  pair(remote: Bus): Bus {
    const subjects = subjectsOf(this.needs.config.cluster.name);
    const portId = portIdOf(this.needs.nodeId);
    const replies = subjects.replies(portId, '');
    const others = [subjects.hints(portId), subjects.invalidations(portId)];
    return new PairedBus(remote, this.local.data, (subject) => subject.startsWith(replies) || others.includes(subject));
  }

  /** Creates the gateway, which starts after the storage node has joined. */
  attach(service: ServiceContext, storage: StorageHost): void {
    const context = this.contextOf(service);
    const { config, nodeId, stopSignal } = context;
    const commands = new CommandTable(ALL_COMMANDS);
    commands.turnOff(config.origin.turnedOffCommands ?? []);
    // The port opens once its own node is ready, and does not wait for the others.
    const options = { ...gatewayOptions(context), maxLoadingMs: 0, sentinel: undefined, storageNodeId: service.nodeId };
    const host = new GatewayHost(context, options, commands);
    host.onNewTable = (table) => {
      context.compression?.follow(table);
      context.carrier?.follow(table, host.incarnation);
    };
    host.onIdLost = (to) => endWithoutId(nodeId, config.cluster.name, to);
    context.settings.onChange((changed) => host.tune(gatewayTuning(changed)));
    this.lifecycle.onStart('start-hosts', 'cluster port', async () => {
      this.host = host;
      host.start();
      while (host.routing === undefined) await sleep(POLL_MS, undefined, { signal: stopSignal });
    });
    this.lifecycle.onStop('close-listeners', 'change feeds', async () => host.feeds.stop());
    this.lifecycle.onStop('stop-gateway', 'cluster port', () => stopHost(host));
    new RespServer(context, host);
    addGatewayMetrics(context.metrics, host, commands);
    service.tools.addHost({ role: 'gateway', table: () => host.routing?.table, state: () => gatewayState(host) });
    service.health.addCheck(() => this.host?.ownFaults()[0] ?? this.buses.fault?.());
    service.lifecycle.onStart('open-listeners', 'cluster port', async () => {
      while (!storage.ready) await sleep(POLL_MS, undefined, { signal: service.stopSignal });
      await this.lifecycle.start();
    });
    endWithoutBus({ ...context, health: service.health });
  }

  /** Call this after the storage node has drained and before it stops. */
  async stop(): Promise<void> {
    if (this.host === undefined) return;
    if (this.host.statistics.connectionsOpen > 0) await sleep(HANDOVER_MS);
    await this.lifecycle.stop();
  }

  async close(): Promise<void> {
    await this.buses.close();
    await this.local.close();
  }

  private contextOf(service: ServiceContext): ServiceContext {
    const { config, settings, logger, nodeId, longWork } = service;
    const { buses, lifecycle } = this;
    const subjects = subjectsOf(config.cluster.name);
    const toNode = [subjects.operations(nodeId), subjects.cancellations(nodeId), subjects.tracking(nodeId)];
    const data = new LoggingBus(buses.data, logger);
    const compression = compressingBus('gateway', data, settings, logger);
    const extensions = new DeadlineExtensions(config.limits);
    settings.onChange(({ limits }) => void (extensions.limits = limits));
    return {
      ...service,
      nodeId: portIdOf(nodeId),
      control: new LoggingBus(buses.control, logger),
      data: new PairedBus(compression ?? data, this.local.data, (subject) => toNode.includes(subject)),
      compression,
      carrier: buses.carrier,
      extensions,
      lifecycle,
      // Clients are sent to the port as soon as it is a member, so its listener waits for nothing else.
      health: new ServiceHealth(),
      ...(longWork !== undefined && { longWork: reportedByStorageNode(longWork) }),
    };
  }
}

/** The process has one busy reporter. Its reports name the storage node, and count for the port too. */
function reportedByStorageNode(work: LongWork): LongWork {
  return {
    enableReports: () => undefined,
    // The storage node's ticks show that the thread is running.
    onTick: () => undefined,
    begin: (kind) => work.begin(kind),
    end: () => work.end(),
    beginDiskWait: () => work.beginDiskWait(),
    endDiskWait: () => work.endDiskWait(),
    setCommand: (commandId) => work.setCommand(commandId),
    beginScript: (kind, name, user) => work.beginScript(kind, name, user),
    endScript: () => work.endScript(),
    get isKillRequested(): boolean {
      return work.isKillRequested;
    },
  };
}
