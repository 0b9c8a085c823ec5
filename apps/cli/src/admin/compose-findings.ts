/** The finding of `doctor` about a Compose cluster with fewer storage containers than folders with data. */
import { isRunning, type Member } from './cluster-state.js';
import type { Finding } from './finding.js';
import { plural } from './format.js';
import { RUNBOOKS } from './runbooks.js';

export function* missingContainers(members: readonly Member[]): Iterable<Finding> {
  const needed = members.filter((each) => each.role === 'storage-node' && (isRunning(each) || each.partitions > 0));
  const absent = needed.filter((each) => !isRunning(each)).map(({ id }) => id);
  if (absent.length === 0 || !looksLikeCompose(members)) return;
  yield {
    severity: 'warning',
    code: 'too-few-containers',
    problem: `The cluster has ${plural(needed.length, 'storage node')}, but nothing serves the data of ${absent.join(', ')}.`,
    action: `With Docker Compose, run "infra/docker/scale.sh ${needed.length}". Use that command to scale down, too.`,
    runbook: RUNBOOKS.storageNodes,
  };
}

/** `hypercache cluster` numbers its nodes in the same way, but runs them all at one address. */
function looksLikeCompose(members: readonly Member[]): boolean {
  const hosts = new Set(members.flatMap(({ role, host }) => (role === 'gateway' || !host ? [] : [host])));
  return hosts.size > 1 && members.every(({ role, id }) => role !== 'storage-node' || /^storage-\d+$/.test(id));
}
