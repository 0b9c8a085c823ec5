/** The findings of `doctor` about frequent transactions and scripts that cross partitions, and about changes of prefixes. */
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import { percentText, plural, sizeText } from './format.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

const LONG_RELOCATION_MS = 5_000;

export function relocationFindings(stores: readonly Store[]): Finding[] {
  return stores
    .filter((store) => Number(store['relocation_ms']) >= LONG_RELOCATION_MS)
    .map(({ name, relocation_ms: ageMs, relocation_gateway: gateway }) => ({
      severity: 'warning',
      code: 'keys-held',
      problem: `A change of prefixes has held the moving keys of the store ${String(name)} for ${Math.round(Number(ageMs) / 1000)} s.`,
      action: `Wait for it, or abort it by restarting the gateway ${String(gateway)}. An abort keeps the old prefixes and all keys.`,
      runbook: RUNBOOKS.keysNotTogether,
    }));
}

/** The user may lack the right, and an earlier release lacks the command. */
export async function readPlacementFindings(gateway: Gateway): Promise<Finding[]> {
  return listOf(await unlessRefused(gateway.run('STORE', 'ADVICE'), /^(NOPERM|ERR)/)).map(findingOf);
}

function findingOf(reply: Reply): Finding {
  const { store, prefixes, transactions, crossing_transactions: crossing, keys, bytes, command } = fieldsOf(reply);
  const isWholeStore = listOf(prefixes).includes('');
  const names = listOf(prefixes).map((prefix) => JSON.stringify(prefix));
  const size = `about ${sizeText(Number(bytes))} in ${plural(Number(keys), 'key')}`;
  return {
    severity: 'warning',
    code: 'keys-not-together',
    problem:
      `About ${Number(crossing)} recent transactions and scripts in the store ${String(store)} crossed partitions, which is slow. ` +
      `Keeping ${isWholeStore ? 'the whole store' : names.join(', ')} together (${size}) ` +
      `would run ${percentText(Number(transactions) / Number(crossing))} of them on one node.`,
    action: `${isWholeStore ? "If one node can serve all of the store's requests, run" : 'Run'} ${String(command)}`,
    runbook: RUNBOOKS.keysNotTogether,
  };
}
