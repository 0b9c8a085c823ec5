import { NO_NODE } from '#libs/control/cluster';
import { Module } from '@nestjs/common';
import { ALL_COMMANDS, CommandTable } from '#libs/commands';
import { type HyperCacheConfig, nodeMemoryBytes } from '#libs/server/config';
import { BOUNDS } from '#libs/foundation/kernel';
import {
  type ChangeOptions,
  type PersistenceOptions,
  type RepairOptions,
  STORAGE_DEFAULTS,
  StorageHost,
} from '#libs/hosts/storage-host';
import { readBootId } from '../data-folder/boot-id.js';
import { isInSharedVolume, watchIdleFolders } from '../data-folder/idle-folders.js';
import { RdbFileWatch } from '../data-folder/rdb-file.js';
import { watchBufferGarbage } from '../memory/buffer-garbage.js';
import { capabilitiesOf } from '../bus/compression.js';
import { endWithoutId } from '../lifecycle/end-without-id.js';
import { endProcess } from '../lifecycle/intended-end.js';
import { memberId } from '../bus/member-id.js';
import { addPersistenceMetrics } from '../metrics/persistence-metrics.js';
import { StartError } from '../listeners/ports.js';
import { addRingMetrics } from '../metrics/ring-metrics.js';
import { SERVICE_CONTEXT, type ServiceContext } from '../service-context.js';
import { stopHost } from '../lifecycle/stop-host.js';
import { addCutMetrics } from '../metrics/backup-metrics.js';
import { addTableVersionMetric } from '../metrics/table-version-metric.js';
import { storageState } from '../tools/node-state.js';
import { addReplicationMetrics } from '../metrics/replication-metrics.js';
import { addStorageMetrics } from '../metrics/storage-metrics.js';

/** The storage host. */
@Module({
  providers: [{ provide: StorageHost, inject: [SERVICE_CONTEXT], useFactory: makeStorage }],
  exports: [StorageHost],
})
export class StorageModule {}

function makeStorage(context: ServiceContext): StorageHost {
  const { config, endpoints, lifecycle, health } = context;
  const commands = new CommandTable(ALL_COMMANDS);
  commands.turnOff(config.origin.turnedOffCommands ?? []);
  const rdbFile = new RdbFileWatch(config.persistence.dataDir);
  const host = new StorageHost(
    { ...context, rdbFile: () => rdbFile.name },
    {
      ...STORAGE_DEFAULTS,
      transactions: config.transactions,
      cluster: config.cluster.name,
      clusterId: config.cluster.id,
      nodeId: memberId(context, 'storage-node'),
      softwareVersion: context.softwareVersion,
      featureLevel: config.cluster.featureLevel,
      capabilities: capabilitiesOf(context),
      advertise: { host: endpoints.host, adminPort: endpoints.adminPort },
      isStandalone: context.role === 'standalone',
      zone: config.cluster.zone,
      weight: config.cluster.weight,
      heartbeatMs: config.cluster.heartbeatIntervalMs,
      nodeMemoryBytes: nodeMemoryBytes(config),
      compression: config.memory.compression ? 'on' : 'off',
      pressureLevels: config.memory.pressure,
      moveBytesPerSecond: config.rebalance.maxBytesPerSecond,
      drainTimeoutMs: config.cluster.drainTimeoutMs,
      lostAfterMs: config.cluster.lostAfterMs,
      maxClockSkewMs: config.cluster.maxClockSkewMs,
      repair: repairOf(config),
      changes: changesOf(context),
      maxValueBytes: config.limits.maxValueBytes,
      maxKeyBytes: BOUNDS.maxKeyBytes,
      maxArguments: BOUNDS.maxArguments,
      ...(config.persistence.enabled && { persistence: persistenceOf(config) }),
    },
    commands,
  );
  host.onNewTable = (table) => {
    context.settings.follow(table.settings);
    context.compression?.follow(table);
    context.carrier?.follow(table, host.incarnation);
  };
  context.settings.onChange((changed) => {
    host.nodeStores.memory.configure(nodeMemoryBytes(changed), changed.memory.pressure);
    host.nodeStores.encodingThresholds = changed.encodings;
    host.limitTrackedKeys(changed.limits.trackingTableMaxKeys);
    host.setSyncPolicy(changed.persistence.appendfsync);
    host.notifyKeyspaceEvents(changed.changes.notifyKeyspaceEvents, context.data);
  });
  host.nodeStores.encodingThresholds = config.encodings;
  host.limitTrackedKeys(config.limits.trackingTableMaxKeys);
  host.notifyKeyspaceEvents(config.changes.notifyKeyspaceEvents, context.data);
  host.onIdLost = (to) => endWithoutId(memberId(context, 'storage-node'), context.config.cluster.name, to);
  host.onFailed = (error) => endProcess(error.message);
  lifecycle.onStart('recover', 'storage node', () => recoverStorage(host));
  lifecycle.onStart('start-hosts', 'storage node', async () => host.start());
  const usedBytes = (): number => host.nodeStores.memory.takenBytes + (host.replication?.records.backlogBytes ?? 0);
  const isRebalancing = (): boolean => host.routing?.movingTo.some((node) => node !== NO_NODE) === true;
  const endWatch = watchBufferGarbage(context, usedBytes, isRebalancing);
  lifecycle.onStop('stop-storage', 'garbage', async () => endWatch());
  if (config.persistence.enabled) {
    lifecycle.onStart('recover', 'RDB file', () => rdbFile.start(context.timers));
    lifecycle.onStop('stop-storage', 'RDB file', async () => rdbFile.stop());
  }
  if (isInSharedVolume(config.persistence.dataDir)) {
    const watch = watchIdleFolders(context, () => host.routing?.table);
    lifecycle.onStop('stop-storage', 'idle folders', async () => watch.cancel());
  }
  lifecycle.onStop('stop-storage', 'storage node', async () => {
    await new Promise<void>((resolve) => host.drain(resolve));
    await context.portGateway?.stop();
    await stopHost(host);
  });
  health.addCheck(() =>
    host.ready ? undefined : (host.member.whyNoMember ?? 'the storage node is in no cluster table'),
  );
  health.addCheck(() => host.recovering);
  health.addCatchUpCheck(() => new Promise((resolve) => host.whyBehind(resolve)));
  health.addNotice(() => host.notices());
  addStorageMetrics(context.metrics, host);
  addReplicationMetrics(context.metrics, host, memberId(context, 'storage-node'));
  addPersistenceMetrics(context.metrics, host);
  addRingMetrics(context.metrics, () => host.routing?.table, memberId(context, 'storage-node'));
  context.tools.addHost({ role: 'storage-node', table: () => host.routing?.table, state: () => storageState(host) });
  addCutMetrics(context, host);
  addTableVersionMetric(context, 'storage-node', () => host.routing?.tableVersion);
  context.portGateway?.attach(context, host);
  return host;
}

/** Resolves once the node has recovered the data in its log. */
function recoverStorage(host: StorageHost): Promise<void> {
  return new Promise((resolve, reject) => {
    host.recover((error) =>
      error === undefined ? resolve() : reject(new StartError(error.message, { cause: error })),
    );
  });
}

/** Standalone mode has no bus that other programs could subscribe to. */
function changesOf({ config, role }: ServiceContext): ChangeOptions {
  const { publish, jetstream, streamMaxBytes, streamMaxAgeMs, streamReplicas } = config.changes;
  const isShared = role !== 'standalone';
  const limits = { maxBytes: streamMaxBytes, maxAgeMs: streamMaxAgeMs, replicas: streamReplicas };
  return { publish: isShared && publish, stream: isShared && jetstream ? limits : undefined };
}

function repairOf({ repair }: HyperCacheConfig): RepairOptions {
  const { enabled: isEnabled, intervalMs, bytesPerSecond } = repair;
  return { isEnabled, intervalMs, bytesPerSecond };
}

function persistenceOf(config: HyperCacheConfig): PersistenceOptions {
  const { persistence } = config;
  const { appendfsync, segmentBytes, checkpointBytes, retentionBytes, onDamage, acceptLoss } = persistence;
  const healsDamage = onDamage === 'heal';
  return {
    sync: appendfsync,
    segmentBytes,
    checkpointBytes,
    retentionBytes,
    healsDamage,
    acceptsLoss: acceptLoss,
    // The default limit is what the machine can spare.
    replayBytes: nodeMemoryBytes({ ...config, memory: { ...config.memory, nodeLimit: 0 } }),
    acceptsRollback: persistence.acceptRollback,
    bootId: readBootId(),
  };
}
