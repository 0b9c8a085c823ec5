/**
 * Decides when a cluster has started. It may go on without some processes, such as a coordinator that lost its folder and waits for
 * an operator, provided the others can serve clients.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { COORDINATOR_DATA_LOST } from '#libs/control/cluster';
import type { ProcessRole, ProcessState } from '#libs/server/launcher';

/** How long the cluster may take to serve any client, counted from the last progress of a node that reads its log. */
const SERVING_LIMIT_MS = 60_000;
/** How long to wait for the remaining processes once the cluster is serving. */
const STRAGGLER_LIMIT_MS = 15_000;
const POLL_MS = 20;
const RECOVERY_POLL_MS = 5_000;

export type StartupStatus = 'waiting' | 'ready' | 'degraded' | 'failed';

interface Service {
  readonly role: ProcessRole;
  readonly state: ProcessState;
  readonly lastWarning?: string | undefined;
  pollProgress?(): boolean;
}

interface StartupTimes {
  readonly waitedMs: number;
  /** 0 while the cluster is not serving. */
  readonly servingMs: number;
}

/** Serving takes a majority of the coordinators, a storage node and a gateway. */
function canServe(services: readonly Service[], counts: (service: Service) => boolean): boolean {
  const counted = services.filter(counts);
  const count = (list: readonly Service[], role: ProcessRole): number => list.filter((one) => one.role === role).length;
  return (
    2 * count(counted, 'coordinator') > count(services, 'coordinator') &&
    count(counted, 'storage-node') > 0 &&
    count(counted, 'gateway') > 0
  );
}

const isServing = (services: readonly Service[]): boolean => canServe(services, ({ state }) => state === 'ready');

function awaitsRecovery({ state, lastWarning }: Service): boolean {
  return state === 'starting' && lastWarning?.includes(COORDINATOR_DATA_LOST) === true;
}

export function startupStatus(services: readonly Service[], { waitedMs, servingMs }: StartupTimes): StartupStatus {
  if (services.every(({ state }) => state === 'ready')) return 'ready';
  if (!canServe(services, ({ state }) => state !== 'down')) return 'failed';
  if (!isServing(services)) return waitedMs < SERVING_LIMIT_MS ? 'waiting' : 'failed';
  const isAnyStarting = services.some(({ state }) => state === 'starting');
  return isAnyStarting && servingMs < STRAGGLER_LIMIT_MS ? 'waiting' : 'degraded';
}

/** Resolves with the first status other than 'waiting', or with undefined if the start is cancelled. */
export async function waitForStartup(
  services: readonly Service[],
  isCancelled: () => boolean,
): Promise<StartupStatus | undefined> {
  let startedAt = performance.now();
  let checkedAt = startedAt;
  let servingSince: number | undefined;
  while (!isCancelled()) {
    const now = performance.now();
    // The operator needs the running processes for a recovery, so the wait for it has no limit.
    if (now - checkedAt >= RECOVERY_POLL_MS) {
      checkedAt = now;
      const progressing = services.filter((service) => service.pollProgress?.());
      if (progressing.length > 0 || services.some(awaitsRecovery)) startedAt = now;
    }
    servingSince = isServing(services) ? (servingSince ?? now) : undefined;
    const status = startupStatus(services, { waitedMs: now - startedAt, servingMs: now - (servingSince ?? now) });
    if (status !== 'waiting') return status;
    await sleep(POLL_MS);
  }
  return undefined;
}
