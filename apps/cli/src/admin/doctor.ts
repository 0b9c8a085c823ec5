/** `hypercache doctor`: names each problem, what to do about it, and the runbook. It changes nothing. */
import { accessFindings, readOwnInfo } from './access-findings.js';
import type { AdminContext } from './admin-context.js';
import { readArchiveFindings } from './archive-findings.js';
import { readClusterState } from './cluster-state.js';
import { accessFinding, bySeverity, diagnose, healthOf, type Finding } from './diagnosis.js';
import { EXIT_CODES, failureOf } from './failures.js';
import { plural } from './format.js';
import { confiningStore, type Gateway } from './gateway-session.js';
import { withNodeReports } from './history-findings.js';
import { readImportFindings } from './import-findings.js';
import { readQueueFindings } from './loss-findings.js';
import type { Output } from './output.js';
import { diagnoseOwnStore, forConfinedUser, readOwnStore } from './own-store.js';
import { readLargePrefixFindings, readPlacementFindings, relocationFindings } from './placement-findings.js';
import { mayStallRequests, withLongScripts } from './sickness-findings.js';
import { readStores, type Store } from './stores.js';

export async function runDoctor({ gateway, output, interrupt }: AdminContext): Promise<number> {
  let findings: Finding[];
  try {
    const ownStore = await confiningStore(gateway);
    findings = await (ownStore === undefined ? examineCluster(gateway) : examineStore(gateway, ownStore));
  } catch (error) {
    interrupt.throwIfAborted();
    const failure = failureOf(error);
    print(output, failure.kind === 'problem' ? 'critical' : 'unknown', [accessFinding(failure)]);
    return EXIT_CODES[failure.kind];
  }
  const health = healthOf(findings);
  print(output, health, findings);
  return health === 'ok' ? EXIT_CODES.ok : EXIT_CODES.problem;
}

async function examineCluster(gateway: Gateway): Promise<Finding[]> {
  // The statistics would wait for a busy node. They may also wait for a failed one, so the state is read again after them.
  const isAnyBusy = mayStallRequests(await readClusterState(gateway));
  const stores = isAnyBusy ? [] : await withNodeReports(gateway, await readStores(gateway));
  const state = await readClusterState(gateway);
  const info = await readOwnInfo(gateway);
  const findings = withLongScripts(diagnose(state, stores), state, info);
  return bySeverity([
    ...findings,
    ...(isAnyBusy ? [] : await readKeyFindings(gateway, stores, findings)),
    ...(await readArchiveFindings(gateway)),
    ...accessFindings(info),
  ]);
}

async function examineStore(gateway: Gateway, name: string): Promise<Finding[]> {
  const state = await readOwnStore(gateway, name);
  const findings = diagnoseOwnStore(state);
  const ofKeys = state.isBusy ? [] : await readKeyFindings(gateway, state.stores, findings);
  return forConfinedUser([...findings, ...ofKeys]);
}

async function readKeyFindings(
  gateway: Gateway,
  stores: readonly Store[],
  known: readonly Finding[],
): Promise<Finding[]> {
  // Reading a key would wait for a node that is unavailable, and for a change of prefixes.
  if (stores.some((store) => 'relocation_ms' in store) || healthOf(known) === 'critical')
    return relocationFindings(stores);
  return [
    ...(await readPlacementFindings(gateway, stores)),
    ...(await readLargePrefixFindings(gateway, stores)),
    ...(await readQueueFindings(gateway, stores)),
    ...(await readImportFindings(gateway)),
  ];
}

function print(output: Output, health: string, findings: readonly Finding[]): void {
  const lines = findings.flatMap(({ severity, problem, action, runbook }) => [
    `${severity.toUpperCase().padEnd(11)}${problem}`,
    `  Do:      ${action}`,
    `  Runbook: ${runbook.name} (${runbook.path})`,
    '',
  ]);
  const problems = findings.filter(({ severity }) => severity !== 'notice').length;
  const summary = problems === 0 ? 'No problems found.' : `${plural(problems, 'problem')} found.`;
  output.result({ health, findings }, [...lines, summary]);
}
