import { Module } from '@nestjs/common';
import { DATABASES_PATH } from '#libs/control/cluster';
import { defaultStoreChanges, storeDefaults, storeDefinition } from '#libs/server/config';
import { CoordinatorHost } from '#libs/hosts/coordinator-host';
import { RING_HASHES } from '#libs/control/ring';
import { atMostEvery } from '../memory/at-most-every.js';
import { addCoordinatorMetrics } from '../metrics/coordinator-metrics.js';
import { CoordinatorController } from './coordinator.controller.js';
import { checkClusterName } from '../bus/check-cluster-name.js';
import { endFailed } from '../lifecycle/end-failed.js';
import { memberId } from '../bus/member-id.js';
import { StartError } from '../listeners/ports.js';
import { addRaftMetrics } from '../metrics/raft-metrics.js';
import { SERVICE_CONTEXT, type ServiceContext } from '../service-context.js';
import { stopHost } from '../lifecycle/stop-host.js';
import { addTableVersionMetric } from '../metrics/table-version-metric.js';
import { coordinatorState } from '../tools/node-state.js';

/** Existing coordinators reply at once. The extra time allows for a busy machine. */
const FOUNDING_LISTEN_MS = 500;

/**
 * The minimum interval between two updates from the table's settings, because each one builds the whole configuration.
 */
const SETTINGS_INTERVAL_MS = 20;

/** The coordinator host with its controller. */
@Module({
  controllers: [CoordinatorController],
  providers: [{ provide: CoordinatorHost, inject: [SERVICE_CONTEXT], useFactory: makeCoordinator }],
  exports: [CoordinatorHost],
})
export class CoordinatorModule {}

async function makeCoordinator(context: ServiceContext): Promise<CoordinatorHost> {
  const { name, id } = context.config.cluster;
  if (context.role !== 'standalone') await checkClusterName(context.control, name, id, context.nodeId);
  return coordinatorOf(context);
}

function coordinatorOf(context: ServiceContext): CoordinatorHost {
  const { cluster, raft, rebalance, stores } = context.config;
  const { settings, clock, timers, rng, logger, disk, control, lifecycle, health } = context;
  const host = new CoordinatorHost({
    bus: control,
    disk,
    diskSpace: context.diskSpace,
    clock,
    timers,
    rng,
    logger,
    telemetry: context.telemetry,
    options: {
      cluster: cluster.name,
      clusterId: cluster.id,
      nodeId: memberId(context, 'coordinator'),
      endpoints: context.endpoints,
      softwareVersion: context.softwareVersion,
      featureLevel: cluster.featureLevel,
      isStandalone: context.role === 'standalone',
      zone: cluster.zone,
      // In standalone mode, the coordinator's node id differs from that of the process.
      coordinators: context.role === 'standalone' ? [] : cluster.coordinators,
      foundingListenMs: context.role === 'standalone' ? 0 : FOUNDING_LISTEN_MS,
      raft: {
        electionTimeoutMinMs: raft.electionTimeoutMinMs,
        electionTimeoutMaxMs: raft.electionTimeoutMaxMs,
        heartbeatMs: raft.heartbeatMs,
        compaction: { snapshotEvery: raft.snapshotOperations, keepEntries: raft.compactionEntries },
      },
      heartbeatMs: cluster.heartbeatIntervalMs,
      suspectAfterMs: cluster.suspectAfterMs,
      downAfterMs: cluster.downAfterMs,
      lostAfterMs: cluster.lostAfterMs,
      replaceAfterMs: cluster.replaceAfterMs,
      failureDetector: cluster.failureDetector,
      members: cluster.members,
      expectedStorageNodes: cluster.expectedStorageNodes,
      formationDelayMs: cluster.formationDelayMs,
      partitionCount: cluster.partitions,
      ring: { hash: RING_HASHES[cluster.ring.hash], virtualNodes: cluster.ring.virtualNodes },
      demoteSlowNodes: cluster.demoteSlowNodes,
      rebalance: rebalance.enabled,
      maxConcurrentMoves: rebalance.maxConcurrentMoves,
      stores: stores.map((store) => storeDefinition(store, storeDefaults(context.config))),
      storesWithDefaultPlacement: stores
        .filter(
          ({ name, together }) => together === undefined && (name !== 'default' || cluster.together === undefined),
        )
        .map(({ name }) => name),
      // In a cluster, every election would undo the changes made at run time.
      defaultStoreChanges: context.role === 'standalone' ? defaultStoreChanges(context.config) : undefined,
      ...(cluster.durable && { defaultStoreChanges: { durable: true } }),
      minDefaultHistoryMs: cluster.history,
      minDefaultHistoryBytes: cluster.maxHistory ?? 0,
      databases: context.config.origin.values.has(DATABASES_PATH) ? cluster.databases : undefined,
    },
  });
  host.onFailed = (error) => endFailed(error, timers);
  // Deferred, so that a change's requester gets its reply before this process applies the change to itself.
  const followSettings = (): void => settings.follow(host.clusterTable()?.settings ?? []);
  host.onTable(atMostEvery(SETTINGS_INTERVAL_MS, timers, followSettings));
  settings.onChange(({ cluster: { suspectAfterMs, downAfterMs, failureDetector, demoteSlowNodes } }) =>
    host.tune({ suspectAfterMs, downAfterMs, failureDetector, demoteSlowNodes }),
  );
  let started = false;
  const start = (): Promise<void> =>
    new Promise((resolve, reject) =>
      host.start((error) =>
        error === undefined ? resolve() : reject(new StartError(error.message, { cause: error })),
      ),
    );
  lifecycle.onStart('start-hosts', 'coordinator', async () => {
    await start();
    followSettings();
    started = true;
  });
  lifecycle.onStop('stop-coordinator', 'coordinator', () => stopHost(host));
  health.addCheck(() => (started ? undefined : 'the coordinator has not read its state'));
  health.addCheck(() => host.trouble);
  health.addCatchUpCheck(async () => host.whyBehind);
  addCoordinatorMetrics(context.metrics, host);
  addRaftMetrics(context.metrics, host);
  context.tools.addHost({ role: 'coordinator', table: () => host.clusterTable(), state: () => coordinatorState(host) });
  addTableVersionMetric(context, 'coordinator', () => host.clusterTable()?.tableVersion);
  return host;
}
