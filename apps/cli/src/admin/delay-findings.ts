/** The findings about slow parts other than storage nodes: NATS servers, links to them, and the disks of coordinators. */
import { isRunning, type Member } from './cluster-state.js';
import type { Finding } from './finding.js';
import { RUNBOOKS } from './runbooks.js';

const HUNG_DISK_MS = 3_000;

export function delayFindings(members: readonly Member[]): Finding[] {
  const running = members.filter(isRunning);
  return [...slowNatsServers(running), ...hungCoordinatorDisks(running)];
}

function* slowNatsServers(members: readonly Member[]): Iterable<Finding> {
  for (const server of new Set(members.flatMap((member) => member.slow_nats_server ?? []))) {
    const affected = members.filter((member) => member.slow_nats_server === server);
    const ids = affected.map(({ id }) => id);
    const readiness = affected.some(({ role }) => role === 'gateway')
      ? ' A gateway with a slow link fails its readiness check while enough others are well.'
      : '';
    yield {
      severity: 'warning',
      code: 'nats-slow',
      problem: `NATS at ${server} has replied slowly to ${ids.join(', ')} within the last minute.${readiness}`,
      action:
        ids.length === 1
          ? `Check the network of ${ids[0]}, then the CPU and network of that server.`
          : 'Check the CPU and network of that server. Services move to a faster server if they know one.',
      runbook: RUNBOOKS.slowNats,
    };
  }
}

function* hungCoordinatorDisks(members: readonly Member[]): Iterable<Finding> {
  for (const { id, raft_write_wait_ms: waitMs, disk_full: isFull } of members) {
    // A write also waits on a full disk, which has its own finding.
    if (!waitMs || waitMs < HUNG_DISK_MS || isFull === true) continue;
    yield {
      severity: 'warning',
      code: 'coordinator-disk-hung',
      node: id,
      problem: `Coordinator ${id} has waited ${Math.floor(waitMs / 1_000)} s for its disk, and can neither vote nor commit.`,
      action:
        'Repair its disk, or replace the coordinator. Failovers need a majority of coordinators with working disks.',
      runbook: RUNBOOKS.lostCoordinators,
    };
  }
}
