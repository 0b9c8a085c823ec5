/**
 * The findings of `doctor` about stores that can lose acknowledged writes, as those of earlier releases do by default.
 * All of them are notices, because the operator may have chosen these settings.
 */
import { GROUP_STORE } from '#libs/control/cluster';
import { listOf, type Reply } from '#libs/tools/client';
import type { ClusterReport } from './cluster-state.js';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import type { Gateway } from './gateway-session.js';
import { readPrefixBytes } from './placement-findings.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

/** BullMQ's default prefix. */
const QUEUE_PREFIX = 'bull:';
/** A notice must not make `doctor` fail, for example with a timeout in a large store. */
const ANY_REFUSAL = /^/;

export function* levelFindings({ mode }: ClusterReport, stores: readonly Store[]): Iterable<Finding> {
  if (mode !== 'cluster') return;
  for (const store of stores) {
    const name = String(store['name']);
    if (store['consistency'] !== 'one' || name === GROUP_STORE) continue;
    const when = store['replicas'] === 1 ? 'once it has more replicas, ' : '';
    const readsStale = Number(store['replica_staleness_ms']) > 0 || Number(store['filter_near_staleness_ms']) > 0;
    const cost = readsStale ? ' Replica reads and near filters then serve only clients that ask for ONE.' : '';
    yield {
      severity: 'notice',
      code: 'store-at-one',
      problem: `The store ${name} is at the level ONE, so ${when}a failover can lose acknowledged writes.`,
      action: `Run STORE ALTER ${name} CONSISTENCY quorum, unless ONE is intended.${cost}`,
      runbook: RUNBOOKS.levels,
    };
  }
}

/** Finds the queues that the cluster has gathered, and BullMQ's. It changes the selected store. */
export async function readQueueFindings(gateway: Gateway, stores: readonly Store[]): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const store of stores) {
    if (store['policy'] === 'noeviction' || store['name'] === GROUP_STORE) continue;
    const [gathered] = listOf(store['gathered'] as Reply).map(String);
    if (gathered !== undefined) findings.push(evictedQueue(store, gathered));
    else if (await unlessRefused(readPrefixBytes(gateway, String(store['name']), QUEUE_PREFIX), ANY_REFUSAL))
      findings.push(evictedQueue(store, QUEUE_PREFIX));
  }
  return findings;
}

function evictedQueue(store: Store, prefix: string): Finding {
  const name = String(store['name']);
  const victims = store['eviction_scope'] === 'volatile' ? 'keys with an expiry, such as the locks of jobs' : 'jobs';
  // Only the policy `session` tracks when an entry was last used.
  const hasIdleTime = Number(store['idle_ttl_ms']) > 0;
  return {
    severity: 'notice',
    code: 'queue-evictable',
    problem: `The store ${name} has a job queue under ${JSON.stringify(prefix)}. When it is full, it evicts ${victims}.`,
    action:
      `Run STORE ALTER ${name} POLICY noeviction${hasIdleTime ? ' IDLE 0' : ''}, or give the queue a store of its own. ` +
      `A full store then refuses writes${hasIdleTime ? ', and idle entries no longer expire' : ''}.`,
    runbook: RUNBOOKS.policies,
  };
}
