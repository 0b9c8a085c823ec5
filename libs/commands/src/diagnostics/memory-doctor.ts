import { utf8Bytes } from '#libs/foundation/kernel';
import type { NodeMemory } from './diagnostics.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** MEMORY DOCTOR: one line per problem. */
export const memoryDoctor = defineGatewayCommand({
  id: 268,
  name: 'memory|doctor',
  arity: 2,
  flags: [],
  group: 'server',
  since: '4.0.0',
  summary: 'Returns a report on memory problems of the storage nodes.',
  complexity: 'O(N) where N is the number of storage nodes.',
  tips: ['nondeterministic_output'],
  run,
});

const MIB = 1024 * 1024;
const NEARLY_FULL = 0.9;
/** Resident memory is reported above this multiple of the entries' memory, plus what an empty process may take. */
const RESIDENT_FACTOR = 1.5;
const PROCESS_BYTES = 256 * MIB;
/** A node is reported above this multiple of the other nodes' average, unless the difference is small. */
const UNEVEN_FACTOR = 2;
const MIN_UNEVEN_BYTES = 64 * MIB;

function run(context: GatewayContext<'nodeMemory'>): void {
  context.proceed('server', function* () {
    const nodes = yield* context.services.nodeMemory();
    return (reply) => reply.verbatim('txt', utf8Bytes(`${memoryReport(nodes)}\n`));
  });
}

export function memoryReport(nodes: readonly NodeMemory[]): string {
  if (nodes.length === 0) return 'No storage node has reported its memory.';
  const problems = nodes.flatMap((node) => problemsOf(node, nodes).map((text) => `${node.nodeId}: ${text}`));
  return problems.length === 0 ? 'No memory problems were found.' : problems.join('\n');
}

function problemsOf(
  { usedBytes, limitBytes, residentBytes, stores }: NodeMemory,
  all: readonly NodeMemory[],
): string[] {
  const problems: string[] = [];
  if (isNearlyFull(usedBytes, limitBytes))
    problems.push(`the stores use ${mib(usedBytes)} of the node's ${mib(limitBytes)}. Add memory or storage nodes.`);
  for (const store of stores.filter((each) => isNearlyFull(each.usedBytes, each.limitBytes))) {
    const use = `the store "${store.name}" uses ${mib(store.usedBytes)} of ${mib(store.limitBytes)}`;
    problems.push(`${use}. At its limit it evicts entries or refuses writes; see HSTATS.`);
  }
  if (residentBytes > RESIDENT_FACTOR * usedBytes + PROCESS_BYTES)
    problems.push(
      `${mib(residentBytes)} are resident for ${mib(usedBytes)} of entries. Check for large requests and recent deletions.`,
    );
  const othersBytes = (all.reduce((sum, node) => sum + node.usedBytes, 0) - usedBytes) / (all.length - 1);
  if (all.length > 1 && usedBytes > Math.max(UNEVEN_FACTOR * othersBytes, othersBytes + MIN_UNEVEN_BYTES))
    problems.push(
      `it holds ${mib(usedBytes)}, the other nodes ${mib(othersBytes)} on average. Check weights, hash tags and redis-cli --memkeys.`,
    );
  return problems;
}

function isNearlyFull(usedBytes: number, limitBytes: number): boolean {
  return limitBytes > 0 && usedBytes >= NEARLY_FULL * limitBytes;
}

function mib(bytes: number): string {
  return `${(bytes / MIB).toFixed(1)} MiB`;
}
