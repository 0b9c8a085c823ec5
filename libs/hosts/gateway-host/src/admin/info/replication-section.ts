import type { MemberStats } from '#libs/control/cluster';
import { type Rows, sumOf } from './rows.js';

/**
 * INFO replication. Every gateway accepts writes, and health checks of plain clients take any other role for a read-only
 * server. The offset counts the event records of all partitions.
 */
export function replicationSection(nodes: readonly MemberStats[]): Rows {
  return [
    ['role', 'master'],
    ['connected_slaves', 0],
    ['master_repl_offset', sumOf(nodes, ({ details }) => details?.servedSequences ?? 0)],
  ];
}
