import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import { Module } from '@nestjs/common';
import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import { DATABASES_PATH } from '#libs/control/cluster';
import {
  clientOutputBytes,
  configuredUsers,
  type HyperCacheConfig,
  needsTokenOrCertificate,
  storeDefaults,
} from '#libs/server/config';
import { BOUNDS, parseOutputLimit } from '#libs/foundation/kernel';
import { GATEWAY_DEFAULTS, GatewayHost, type GatewayOptions, type GatewayTuning } from '#libs/hosts/gateway-host';
import { addArchiveMetrics, addBackupAgeMetric } from '../metrics/backup-metrics.js';
import { addGatewayMetrics } from '../metrics/gateway-metrics.js';
import { watchBufferGarbage } from '../memory/buffer-garbage.js';
import { capabilitiesOf } from '../bus/compression.js';
import { staleRdbFile } from '../data-folder/rdb-file.js';
import { endWithoutId } from '../lifecycle/end-without-id.js';
import { memberId } from '../bus/member-id.js';
import { RespServer } from '../listeners/resp-server.js';
import { sentinelOptions } from '../listeners/sentinel-listener.js';
import { SERVICE_CONTEXT, type ServiceContext } from '../service-context.js';
import { waitForTable } from '../listeners/shared-port.js';
import { stopHost } from '../lifecycle/stop-host.js';
import { addTableVersionMetric } from '../metrics/table-version-metric.js';
import { gatewayState } from '../tools/node-state.js';

/** The gateway host with its RESP listener. The host is exported for the REST application on the HTTP port. */
@Module({
  providers: [{ provide: GatewayHost, inject: [SERVICE_CONTEXT], useFactory: makeGateway }, RespServer],
  exports: [GatewayHost],
})
export class GatewayModule {}

function makeGateway(context: ServiceContext): GatewayHost {
  const { lifecycle, health, metrics } = context;
  const commands = new CommandTable(ALL_COMMANDS);
  const host = new GatewayHost(
    { ...context, staleRdbFile: () => staleRdbFile(context) },
    gatewayOptions(context),
    commands,
  );
  host.onNewTable = (table) => {
    context.settings.follow(table.settings);
    context.compression?.follow(table);
    context.carrier?.follow(table, host.incarnation);
  };
  context.settings.onChange((config) => host.tune(gatewayTuning(config)));
  context.faults?.attach(host);
  host.onIdLost = (to) => endWithoutId(memberId(context, 'gateway'), context.config.cluster.name, to);
  lifecycle.onStart('start-hosts', 'gateway', async () => host.start());
  // The import of a first start comes earlier, and may need these commands.
  lifecycle.onStart('open-listeners', 'rename-command', async () =>
    commands.turnOff(context.config.origin.turnedOffCommands ?? []),
  );
  if (context.config.network.reusePort) {
    lifecycle.onStart('open-listeners', 'cluster table', () => waitForTable(context, () => host.routing !== undefined));
  }
  // Connections close once their replies are sent, so clients that wait for changes get their replies now.
  lifecycle.onStop('close-listeners', 'change feeds', async () => host.feeds.stop());
  lifecycle.onStop('stop-gateway', 'gateway', () => stopHost(host));
  // In standalone mode, the storage node watches the process.
  if (context.role === 'gateway') {
    const endWatch = watchBufferGarbage(context, () => 0);
    lifecycle.onStop('stop-gateway', 'garbage', async () => endWatch());
  }
  health.addCheck((scope) => (scope === 'cluster' ? host.unreadyReasons() : host.ownFaults())[0]);
  health.addCheck((scope) => (scope === 'all-keys' ? host.view.whyNotAllKeys() : undefined));
  health.addNotice(() => host.notices());
  addGatewayMetrics(metrics, host, commands);
  context.tools.addHost({ role: 'gateway', table: () => host.routing?.table, state: () => gatewayState(host) });
  addBackupAgeMetric(context, host);
  addArchiveMetrics(context, host);
  addTableVersionMetric(context, 'gateway', () => host.view.tableVersion);
  return host;
}

export function gatewayOptions(context: ServiceContext): GatewayOptions {
  const { cluster, limits, origin, protocols, security } = context.config;
  return {
    ...GATEWAY_DEFAULTS,
    cluster: cluster.name,
    clusterId: cluster.id,
    nodeId: memberId(context, 'gateway'),
    mode: context.role === 'standalone' ? 'standalone' : 'cluster',
    redisMode: protocols.redisMode === 'auto' || context.role === 'storage-node' ? undefined : protocols.redisMode,
    promisedDatabases: origin.promisedDatabases ?? (origin.values.has(DATABASES_PATH) ? cluster.databases : undefined),
    configFile: origin.file && resolve(origin.file),
    softwareVersion: context.softwareVersion,
    featureLevel: cluster.featureLevel,
    capabilities: capabilitiesOf(context),
    advertise: advertisedEndpoints(context),
    listenPort: context.endpoints.respPort,
    sentinel: sentinelOptions(context.config),
    zone: cluster.zone,
    members: cluster.members,
    storeDefaults: storeDefaults(context.config),
    heartbeatMs: cluster.heartbeatIntervalMs,
    ...gatewayTuning(context.config),
    maxInFlightOperations: limits.maxInFlightOperations,
    maxValueBytes: limits.maxValueBytes,
    maxArguments: BOUNDS.maxArguments,
    maxInlineBytes: BOUNDS.maxInlineBytes,
    clientIdBase: context.role === 'standalone' ? 0 : drawClientIdBase(),
    ...configuredUsers(security),
    needsTokenOrCertificate: needsTokenOrCertificate(context.config),
    transactions: context.config.transactions,
    scripts: context.config.scripts,
  };
}

/**
 * Gives each gateway a random range of client ids. An id then names one client in the whole cluster, as
 * CLIENT KILL and CLIENT TRACKING REDIRECT need behind a load balancer.
 */
function drawClientIdBase(): number {
  return randomInt(1, 900_000) * 10 ** 10;
}

/** A port that is not served stays 0, whatever is configured for it. */
function advertisedEndpoints({ endpoints, config: { cluster } }: ServiceContext): GatewayOptions['advertise'] {
  const advertised = (listening: number, configured: number): number => (listening === 0 ? 0 : configured || listening);
  return {
    ...endpoints,
    respPort: advertised(endpoints.respPort, cluster.advertiseRespPort),
    httpPort: advertised(endpoints.httpPort, cluster.advertiseHttpPort),
  };
}

/** Returns the options that may change while the gateway runs. */
export function gatewayTuning({ cluster, limits, diagnostics, tracing }: HyperCacheConfig): GatewayTuning {
  return {
    requestTimeoutMs: limits.requestTimeoutMs,
    transferBytesPerSecond: limits.transferBytesPerSecond,
    maxPipelinedCommands: limits.maxPipelinedCommands,
    maxHeldBytes: limits.maxHeldBytes,
    pauseClientOutputBytes: limits.pauseClientOutputBytes,
    maxClientOutputBytes: clientOutputBytes(limits),
    normalOutputLimit: parseOutputLimit(limits.normalOutputLimit),
    pubsubOutputLimit: parseOutputLimit(limits.pubsubOutputLimit),
    linkCreditBytes: limits.linkCreditBytes,
    maxClients: limits.maxClients,
    clientScope: cluster.clientScope,
    gathersQueues: cluster.gatherQueues,
    maxTrackedPrefixes: limits.trackingMaxPrefixes,
    hotReadBytes: limits.hotReadBytes,
    slowNodeMs: diagnostics.slowNodeMs,
    slowLogMicros: diagnostics.slowlogLogSlowerThan,
    tracesKeys: tracing.includeKeys,
    slowTracesPerSecond: tracing.slowPerSecond,
    slowLogLength: diagnostics.slowlogMaxLen,
    latencyEventMs: diagnostics.latencyMonitorThreshold,
  };
}
