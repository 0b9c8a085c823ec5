import type { AnnouncedShard } from '#libs/commands';
import type { MemberStats } from '#libs/control/cluster';
import { type Rows, sumOf } from './rows.js';

/**
 * INFO replication: this gateway's role as CLUSTER NODES announces it. The offset counts the event records of all
 * partitions. Gateways hold no data, so a replica's offset equals its primary's.
 */
export function replicationSection({ primary, replicas }: AnnouncedShard, nodes: readonly MemberStats[]): Rows {
  const offset = sumOf(nodes, ({ details }) => details?.servedSequences ?? 0);
  const connected = primary.isSelf ? replicas.filter(({ state }) => state !== 'down') : [];
  const asReplica: Rows = [
    ['master_host', primary.host],
    ['master_port', primary.respPort],
    ['master_link_status', 'up'],
    ['master_sync_in_progress', 0],
    ['slave_repl_offset', offset],
    ['slave_read_only', 0],
  ];
  return [
    ['role', primary.isSelf ? 'master' : 'slave'],
    ...(primary.isSelf ? [] : asReplica),
    ['connected_slaves', connected.length],
    ...connected.map(
      ({ host, respPort }, i) =>
        [`slave${i}`, `ip=${host},port=${respPort},state=online,offset=${offset},lag=0`] as const,
    ),
    ['master_repl_offset', offset],
  ];
}
