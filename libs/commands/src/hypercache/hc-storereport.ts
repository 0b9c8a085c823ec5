import { writeData } from '../context/reply-data.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { argumentText } from '../arguments/request.js';
import type { StorageContext } from '../context/storage-context.js';
import { STORE_VALUE_NAMES } from '../store/store-report.js';
import { namedOrAllStores } from '../table/request-uses.js';

/**
 * HC.STOREREPORT [store]: for each storage node, its id and the name, values and latency counts of each store, or of
 * the named one. HSTATS and STORE INFO sum these reports. This command shows how the nodes differ.
 */
export const hcStorereport = defineStorageCommand({
  id: 925,
  name: 'hc.storereport',
  arity: -1,
  route: 'all',
  merge: 'nodes',
  ignoresEntries: true,
  failsFast: true,
  includesReplicaNodes: true,
  flags: ['readonly', 'noscript'],
  group: 'store',
  since: 'hypercache',
  uses: namedOrAllStores(1),
  summary: 'Returns the statistics of each store on each storage node.',
  complexity: 'O(N) where N is the number of stores.',
  arguments: [{ name: 'store', type: 'string', optional: true }],
  tips: ['nondeterministic_output'],
  execute,
});

function execute({ request, reply, nodeId, storeReports }: StorageContext): Outcome {
  const name = request.count > 1 ? argumentText(request, 1) : undefined;
  const reports = storeReports().filter((report) => name === undefined || report.name === name);
  const rows = reports.map((report) => [
    report.name,
    STORE_VALUE_NAMES.flatMap((field) => [field, Math.round(report.values[field])]),
    Array.from(report.latencyCounts),
  ]);
  writeData(reply, [nodeId, rows]);
  return 'done';
}
