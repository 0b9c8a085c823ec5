/** Starts the worker thread that reports this process as busy while declared work blocks the main thread. */
import { Worker } from 'node:worker_threads';
import type { LongWork } from '#libs/foundation/ports';
import { type BusyReporterOptions, SHARED_WORK_BYTES, SharedWork } from '#libs/hosts/cluster-member';
import { ReplySubjects } from '#libs/protocol/wire';
import type { NatsOptions } from '#libs/adapters/bus-nats';
import type { BusNeeds } from './buses.js';

/** The thread allocates almost nothing, and V8 would otherwise reserve as much for it as for the main thread. */
const YOUNG_GENERATION_MB = 1;

/** What the thread receives as its `workerData`. */
export interface BusyReporterData {
  readonly memory: SharedArrayBuffer;
  readonly nats: NatsOptions;
  readonly options: BusyReporterOptions;
}

export interface BusyReporterThread {
  readonly work: LongWork;
  stop(): Promise<void>;
}

/**
 * Returns undefined if the service has no reporter or `cluster.max_busy_ms` is 0. The thread connects by itself. If it
 * fails, the service keeps running without reports.
 */
export async function startBusyReporter(
  program: URL | undefined,
  { config, role, nodeId, logger }: BusNeeds,
): Promise<BusyReporterThread | undefined> {
  const { name: cluster, maxBusyMs, heartbeatIntervalMs: heartbeatMs } = config.cluster;
  if (program === undefined || maxBusyMs === 0) return undefined;
  const { memberNatsOptions } = await import('./nats-settings.js');
  const inboxPrefix = new ReplySubjects(cluster).inboxOf(role);
  const workerData: BusyReporterData = {
    memory: new SharedArrayBuffer(SHARED_WORK_BYTES),
    nats: { ...memberNatsOptions(config), name: `${nodeId}-busy`, inboxPrefix, maxReconnectAttempts: -1 },
    options: { cluster, nodeId, heartbeatMs, maxBusyMs },
  };
  const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB };
  const worker = new Worker(program, { workerData, resourceLimits, execArgv: [] });
  worker.on('error', (error) => {
    const message = 'the busy reporter has stopped: long work on this node can now cause timeouts and a failover';
    logger.log('ERROR', 'MEMBERSHIP', message, { nodeId, error });
  });
  worker.unref();
  return { work: new SharedWork(workerData.memory), stop: async () => void (await worker.terminate()) };
}
