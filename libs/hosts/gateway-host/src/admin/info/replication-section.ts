import type { EmulatedRole } from '#libs/commands';
import type { MemberStats } from '#libs/control/cluster';
import { type Rows, sumOf } from './rows.js';

/** No Redis replica can attach, so there is no backlog and no earlier replication id. */
const NO_BACKLOG: Rows = [
  ['second_repl_offset', -1],
  ['repl_backlog_active', 0],
  ['repl_backlog_size', 0],
  ['repl_backlog_first_byte_offset', 0],
  ['repl_backlog_histlen', 0],
];

/**
 * INFO replication. By default every gateway is a master, because it accepts writes, and health checks of plain clients
 * take any other role for a read-only server. The offset counts the event records of all partitions.
 */
export function replicationSection(
  nodes: readonly MemberStats[],
  emulated: EmulatedRole | undefined,
  isConfined: boolean,
): Rows {
  const offset = sumOf(nodes, ({ details }) => details?.servedSequences ?? 0);
  if (emulated?.role === 'slave') {
    return [
      ['role', 'slave'],
      ['master_host', emulated.master.host],
      ['master_port', emulated.master.respPort],
      ['master_link_status', 'up'],
      // All gateways serve the same data, so none is behind.
      ['master_last_io_seconds_ago', 0],
      ['master_sync_in_progress', 0],
      ['slave_repl_offset', offset],
      ['slave_priority', 100],
      ['slave_read_only', 0],
      ['connected_slaves', 0],
      ['master_repl_offset', offset],
      ...NO_BACKLOG,
    ];
  }
  const replicas = (emulated?.replicas ?? []).map(({ host, respPort }, i): Rows[number] => [
    `slave${i}`,
    `ip=${host},port=${respPort},state=online,${isConfined ? '' : `offset=${offset},`}lag=0`,
  ]);
  return [
    ['role', 'master'],
    ['connected_slaves', replicas.length],
    ...replicas,
    ['master_repl_offset', offset],
    ...NO_BACKLOG,
  ];
}
