/** The web console bundles this file, so it has no imports. */

interface ListedNode {
  readonly id: string;
  readonly role: string;
  readonly state: string;
}

/** Returns a warning if a drain of the node leaves fewer storage nodes than the stores have replicas. */
export function drainWarning(nodes: readonly ListedNode[], nodeId: string, wantedReplicas: number): string | undefined {
  const left = nodes.filter(
    ({ id, role, state }) => id !== nodeId && role === 'storage-node' && ['up', 'suspect'].includes(state),
  ).length;
  const isShort = left > 0 && left < wantedReplicas;
  const remaining = `${left} storage node${left === 1 ? '' : 's'}`;
  return isShort ? `Warning: stores require ${wantedReplicas} replicas, and only ${remaining} will remain.` : undefined;
}
