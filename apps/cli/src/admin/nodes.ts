/** `hypercache nodes`: one row for each member. */
import type { AdminContext } from './admin-context.js';
import { busyWorkOf, readClusterState, type Member } from './cluster-state.js';
import { EXIT_CODES } from './failures.js';
import { sizeText, stateText, tableLines, type Column } from './format.js';

type Node = Member & { readonly leader: boolean; readonly busy: string | null };

const COLUMNS: readonly Column<Node>[] = [
  ['NODE', ({ id }) => id],
  ['ROLE', ({ role, leader }) => (leader ? `${role}*` : role)],
  [
    'STATE',
    ({ state, partitions, busy }) => stateText(state === 'draining' && partitions === 0 ? 'drained' : state, busy),
  ],
  ['HOST', ({ host }) => host],
  ['ZONE', ({ zone }) => zone],
  ['VERSION', ({ version }) => version],
  ['PARTITIONS', ({ role, partitions }) => (role === 'storage-node' ? partitions : null)],
  ['PRIMARIES', ({ role, primaries }) => (role === 'storage-node' ? primaries : null)],
  ['KEYS', ({ keys }) => keys],
  ['MEMORY', (node) => sizeText(node.used_bytes)],
  ['LIMIT', (node) => sizeText(node.limit_bytes)],
];

export async function showNodes({ gateway, output }: AdminContext): Promise<number> {
  const state = await readClusterState(gateway);
  const { members, leader } = state;
  const busy = busyWorkOf(state);
  const nodes = members.map((member) => ({
    ...member,
    leader: member.id === leader,
    busy: busy.get(member.id) ?? null,
  }));
  output.result({ nodes }, tableLines(COLUMNS, nodes));
  return EXIT_CODES.ok;
}
