/** `hypercache nodes`: one row for each member. */
import type { AdminContext } from './admin-context.js';
import { readClusterState, type Member } from './cluster-state.js';
import { EXIT_CODES } from './failures.js';
import { sizeText, tableLines, type Column } from './format.js';

type Node = Member & { readonly leader: boolean };

const COLUMNS: readonly Column<Node>[] = [
  ['NODE', ({ id }) => id],
  ['ROLE', ({ role, leader }) => (leader ? `${role}*` : role)],
  ['STATE', ({ state, partitions }) => (state === 'draining' && partitions === 0 ? 'drained' : state)],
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
  const { members, leader, hasAllMembers } = await readClusterState(gateway);
  const nodes = members.map((member) => ({ ...member, leader: member.id === leader }));
  output.result({ nodes }, tableLines(COLUMNS, nodes));
  if (!hasAllMembers) output.note('This gateway runs an earlier release, which lists only the storage nodes.');
  return EXIT_CODES.ok;
}
