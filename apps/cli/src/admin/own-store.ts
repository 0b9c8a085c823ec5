/** What `doctor` and `top` read and report for a confined user, to whom its store is the whole server. */
import { NO_CLUSTER_SUPPORT } from '#libs/tools/client';
import { busyWorkOf, type ClusterReport, namesIn, reportFields } from './cluster-state.js';
import { bySeverity, storeFindings } from './diagnosis.js';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';
import { readStores, type Store } from './stores.js';

export interface OwnStoreState extends ClusterReport {
  readonly name: string;
  /** The store is not read while a node is busy, because its statistics would wait for that node. */
  readonly isBusy: boolean;
  /** The user's store, if it was read and exists. */
  readonly stores: readonly Store[];
}

/** The findings that a confined user can resolve itself. */
const OWN_REMEDIES = [
  'keys-not-together',
  'prefix-too-large',
  'history-retention-doubtful',
  'import-unfinished',
  'import-running',
];

export async function readOwnStore(gateway: Gateway, name: string): Promise<OwnStoreState> {
  const asked = unlessRefused(gateway.run('CLUSTER', 'HEALTH'), NO_CLUSTER_SUPPORT);
  const text = await unlessRefused(asked, /^NOPERM/);
  const report: ClusterReport =
    text === undefined ? { mode: 'standalone', info: {} } : { mode: 'cluster', info: reportFields(String(text)) };
  const isBusy = busyWorkOf(report).size > 0;
  return { ...report, name, isBusy, stores: isBusy ? [] : await readStores(gateway) };
}

export function diagnoseOwnStore(state: OwnStoreState): Finding[] {
  return [...clusterEffects(state), ...storeFindings(state, state.stores)];
}

/** Sorts the findings, and says which of their remedies need the operator's rights. */
export function forConfinedUser(findings: readonly Finding[]): Finding[] {
  return bySeverity(findings).map((finding) => {
    if (OWN_REMEDIES.includes(finding.code)) return finding;
    if (finding.code === 'store-full')
      return { ...finding, action: 'Delete entries, or ask the operator for a higher memory limit.' };
    return { ...finding, action: `Pass this on to the operator: ${finding.action}` };
  });
}

function* clusterEffects({ name, info, isBusy, stores }: OwnStoreState): Iterable<Finding> {
  const store = stores.at(0);
  const action = 'Run "hypercache doctor" for the whole cluster.';
  if (namesIn(info['refused_stores']).includes(name)) {
    const problem = `Some keys of the store ${name} cannot be read or written.`;
    yield { severity: 'critical', code: 'data-unavailable', problem, action, runbook: RUNBOOKS.lostNode };
  } else if (isBusy) {
    const problem = `A storage node is busy with long work, so requests may wait. The store ${name} was not examined.`;
    yield { severity: 'notice', code: 'node-busy', problem, action, runbook: RUNBOOKS.busyNode };
  } else if (store === undefined) {
    const finding = { problem: `The store ${name} does not exist.`, action: `Run STORE CREATE ${name}.` };
    yield { severity: 'critical', code: 'store-missing', ...finding, runbook: RUNBOOKS.rules };
  } else if (lacksReplicas(Number(store['replicas']), info)) {
    const problem = `Some keys of the store ${name} have fewer live replicas than it requires.`;
    yield { severity: 'warning', code: 'under-replicated', problem, action, runbook: RUNBOOKS.underReplicated };
  } else if ((info['health'] ?? 'ok') !== 'ok') {
    const problem = `The cluster has a problem, which may also affect the store ${name}.`;
    yield { severity: 'notice', code: 'cluster-degraded', problem, action, runbook: RUNBOOKS.storageNodes };
  }
}

/** The cluster counts the partitions that lack replicas only for its highest replication factor. */
function lacksReplicas(replicas: number, info: ClusterReport['info']): boolean {
  const isCounted = replicas >= Number(info['copies_wanted']);
  return replicas > Number(info['copies_possible']) || (isCounted && Number(info['partitions_under_replicated']) > 0);
}
