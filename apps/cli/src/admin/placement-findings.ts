/** The findings of `doctor` about frequent transactions and scripts that cross partitions, and about changes of prefixes. */
import { togetherCommand } from '#libs/control/cluster';
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import { unlessRefused } from './failures.js';
import type { Finding } from './finding.js';
import { percentText, plural, sizeText } from './format.js';
import type { Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';
import type { Store } from './stores.js';

const LONG_RELOCATION_MS = 5_000;
const PARTITION_BYTES = 8 * 1024 ** 3;
/** Shares of the store's limit on a node. Spreading needs as much memory again as the keys take. */
const LARGE_SHARE = 0.3;
const UNBALANCING_SHARE = 0.05;
const HISTORY_PRICE =
  'The change has a price: the earlier versions of those keys cannot be read, restored or undone afterwards. ' +
  'DRYRUN in place of FORCE shows how long their clients would wait.';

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

/** Names each prefix whose keys unbalance the nodes or near a limit, while their copies would still fit. It changes the selected store. */
export async function readLargePrefixFindings(gateway: Gateway, stores: readonly Store[]): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const store of stores) {
    const storeBytes = Number(store['used_bytes']) / Math.min(Number(store['replicas']), Number(store['nodes']));
    // A measurement counts compressed values at their plain size.
    const savedBytes = Number(store['compression_saved_bytes'] ?? 0);
    const storedShare = savedBytes === 0 ? 1 : 1 / (1 + savedBytes / Number(store['used_bytes']));
    for (const prefix of listOf(store['together'] as Reply).map(String)) {
      // A measurement passes over all keys, so it is left out if not even the whole store would be too much.
      if (largePrefixFinding(store, prefix, storeBytes, storeBytes) === undefined) continue;
      const bytes =
        prefix === '' ? storeBytes : storedShare * (await readPrefixBytes(gateway, String(store['name']), prefix));
      const finding = largePrefixFinding(store, prefix, bytes, storeBytes);
      if (finding !== undefined) findings.push(finding);
    }
  }
  return findings;
}

/** Returns 0 if the user may not measure it. */
export async function readPrefixBytes(gateway: Gateway, store: string, prefix: string): Promise<number> {
  const read = async (): Promise<Reply> => {
    await gateway.run('SELECT', store);
    return gateway.run('MEMORY', 'PREFIXES', 'PREFIX', prefix, 'COUNT', '1');
  };
  return Number(fieldsOf((await unlessRefused(read(), /^(NOPERM|ERR)/)) ?? [])['bytes'] ?? 0);
}

/** The sizes are those of one replica. */
function largePrefixFinding(store: Store, prefix: string, bytes: number, storeBytes: number): Finding | undefined {
  const [name, nodes, replicas] = [String(store['name']), Number(store['nodes']), Number(store['replicas'])];
  const share = bytes / Math.min(Number(store['limit_bytes']) / nodes, PARTITION_BYTES);
  const isUnbalanced = nodes > replicas && 2 * bytes >= storeBytes && (prefix === '' || share >= UNBALANCING_SHARE);
  // A store that is all together on all its nodes would fill them just as much if it were spread.
  const nearsLimit = prefix === '' && nodes <= replicas ? bytes >= LARGE_SHARE * PARTITION_BYTES : share >= LARGE_SHARE;
  if (!(nodes > 1 && (isUnbalanced || nearsLimit))) return undefined;
  const effect = isUnbalanced
    ? `They use only ${replicas} of the ${nodes} storage nodes`
    : `That is ${percentText(share)} of what one node or partition may hold`;
  const others = listOf(store['together'] as Reply)
    .map(String)
    .filter((each) => each !== prefix);
  const gathered = listOf(store['gathered'] as Reply).map(String);
  const command = gathered.includes(prefix)
    ? togetherCommand(name, [prefix]).replace(' TOGETHER ', ' NOTOGETHER ')
    : togetherCommand(
        name,
        others.filter((each) => !gathered.includes(each)),
      );
  return {
    severity: share >= UNBALANCING_SHARE ? 'warning' : 'notice',
    code: 'prefix-too-large',
    problem: `${prefix === '' ? 'All keys' : `The keys under ${JSON.stringify(prefix)}`} of the store ${name} are kept together, and take ${sizeText(bytes)}. ${effect}.`,
    action: `Remove the keys that you do not need, or spread them while the nodes have memory for the copies. To see the pause, run ${command} DRYRUN`,
    runbook: RUNBOOKS.keysNotTogether,
  };
}

/** A user who may not run STORE ADVICE gets none of these findings. */
export async function readPlacementFindings(gateway: Gateway, stores: readonly Store[]): Promise<Finding[]> {
  return listOf(await unlessRefused(gateway.run('STORE', 'ADVICE'), /^NOPERM/)).map((reply) =>
    findingOf(reply, stores),
  );
}

function findingOf(reply: Reply, stores: readonly Store[]): Finding {
  const {
    store,
    prefixes,
    transactions,
    crossing_transactions: crossing,
    keys,
    bytes,
    command,
    not_automatic: reason,
  } = fieldsOf(reply);
  const isWholeStore = listOf(prefixes).includes('');
  const names = listOf(prefixes).map((prefix) => JSON.stringify(prefix));
  const size = `about ${sizeText(Number(bytes))} in ${plural(Number(keys), 'key')}`;
  const endsHistory = stores.some(({ name, history_ms: historyMs }) => name === store && Number(historyMs) > 0);
  const advice = `${isWholeStore ? "If one node can serve all of the store's requests, run" : 'Run'} ${String(command)}`;
  return {
    severity: 'warning',
    code: 'keys-not-together',
    problem:
      `About ${Number(crossing)} recent transactions and scripts in the store ${String(store)} crossed partitions, which is slow. ` +
      `Keeping ${isWholeStore ? 'the whole store' : names.join(', ')} together (${size}) ` +
      `would run ${percentText(Number(transactions) / Number(crossing))} of them on one node.` +
      (reason === undefined ? '' : ` It was not done automatically: ${String(reason)}.`),
    action: endsHistory ? `${HISTORY_PRICE} ${advice} FORCE` : advice,
    runbook: RUNBOOKS.keysNotTogether,
  };
}
