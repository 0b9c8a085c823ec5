/** The cluster at a glance: its problems, live metrics, the ring, the nodes and the moves in progress. */
import { type ReactNode, useState } from 'react';
import type { Cluster, Move, Partition, Store } from '../../api/replies.js';
import { usePolled } from '../../api/use-resource.js';
import { counted, formatBytes, formatTime } from '../../data/format.js';
import { Badge, Loaded } from '../../parts/feedback.js';
import { Card, Table } from '../../parts/layout.js';
import { Metrics } from './metrics.js';
import { NodeTable } from './node-table.js';
import { nodeColors, Ring } from './ring.js';

export function OverviewPage(): ReactNode {
  const cluster = usePolled<Cluster>('cluster');
  const partitions = usePolled<{ partitions: Partition[] }>('cluster/partitions');
  const moves = usePolled<{ moves: Move[]; done_percent?: number }>('cluster/moves');
  const outages = usePolled<{ stores: Store[] }>('stores').data?.stores.filter(({ outage }) => outage) ?? [];
  const donePercent = moves.data?.done_percent;
  const colors = nodeColors(cluster.data?.nodes ?? []);
  return (
    <>
      {cluster.data && <Problems cluster={cluster.data} outages={outages} />}
      <Metrics />
      <div className="split">
        {partitions.isAllowed && (
          <Card title="Ring">
            <Loaded resource={partitions}>{(data) => <Ring partitions={data.partitions} colors={colors} />}</Loaded>
          </Card>
        )}
        {cluster.isAllowed && (
          <Card
            title="Nodes"
            aside={cluster.data && !cluster.error && <Badge state={stateOf(cluster.data, outages)} />}
          >
            <Loaded resource={cluster}>
              {(data) => (
                <NodeTable
                  cluster={data}
                  isStale={cluster.error !== undefined}
                  colors={colors}
                  onChange={cluster.reload}
                />
              )}
            </Loaded>
          </Card>
        )}
      </div>
      {moves.isAllowed && (
        <Card title="Moves in progress" aside={donePercent !== undefined && <RebalanceShare percent={donePercent} />}>
          <Loaded resource={moves}>{(data) => <MoveTable moves={data.moves} />}</Loaded>
        </Card>
      )}
      {partitions.data && <PartitionList partitions={partitions.data.partitions} />}
    </>
  );
}

function stateOf({ state, health, refused_stores: refused }: Cluster, outages: readonly Store[]): string {
  if (state !== 'ok') return state;
  return health.state === 'ok' && refused.length + outages.length > 0 ? 'degraded' : health.state;
}

function Problems({ cluster, outages }: { readonly cluster: Cluster; readonly outages: readonly Store[] }): ReactNode {
  const storesThatAre = (state: Store['outage']) =>
    outages.filter(({ outage }) => outage === state).map(({ name }) => name);
  const { health, partitions } = cluster;
  const named = (label: string, names: readonly string[]) => names.length > 0 && `${label}: ${names.join(', ')}.`;
  const partly = (label: string, count: number) => count > 0 && `${label}: ${counted(count, 'partition')}.`;
  const problems = [
    health.split && 'This gateway cannot reach a quorum of coordinators.',
    partly('Not served', partitions.total - partitions.served),
    named('Unavailable stores', [...new Set([...cluster.refused_stores, ...storesThatAre('unavailable')])]),
    named('Stores that refuse writes', storesThatAre('read-only')),
    named('Down', health.down_nodes),
    named('Missing coordinators', health.missing_coordinators),
    named('Cannot write their log', health.refusing_disks),
    named(
      'Busy',
      health.busy_nodes.map(({ id, work }) => `${id} (${work})`),
    ),
    named('Slow', health.slow_nodes),
    named(
      'Sick',
      health.sick_nodes.map(
        ({ id, cause, demoted, obstacle }) => `${id} (${cause}, ${demoted ? 'demoted' : `not demoted: ${obstacle}`})`,
      ),
    ),
    named('Overdue syncs', health.overdue_syncs),
    named('Lagging replicas', health.lagging_replicas),
    partly('Under-replicated', partitions.under_replicated),
    named('Never joined', cluster.absent),
    cluster.rebalance_stopped && 'Rebalancing is stopped.',
  ].filter(Boolean);
  return (
    problems.length > 0 && (
      <p role="status" className="notice">
        {problems.join(' ')}
      </p>
    )
  );
}

function RebalanceShare({ percent }: { readonly percent: number }): ReactNode {
  return (
    <>
      <progress aria-label="Rebalance" max={100} value={percent} />
      <span>{percent} % done</span>
    </>
  );
}

function MoveTable({ moves }: { readonly moves: readonly Move[] }): ReactNode {
  return (
    <Table columns={['Partition', 'From', 'To', 'State', 'Copied', 'Since']} empty="No partition is moving.">
      {moves.map((move) => (
        <tr key={move.partition}>
          <td>{move.partition}</td>
          <td>{move.from}</td>
          <td>{move.to}</td>
          <td>{move.state}</td>
          <td>{formatBytes(move.bytes)}</td>
          <td>{formatTime(move.since)}</td>
        </tr>
      ))}
    </Table>
  );
}

/** The ring as a table. Its rows are rendered only while it is open. */
function PartitionList({ partitions }: { readonly partitions: readonly Partition[] }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <details className="card" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>All partitions</summary>
      {isOpen && (
        <Table columns={['Partition', 'Primary', 'Owners', 'Epoch', 'Moving to']} empty="There are no partitions.">
          {partitions.map((each) => (
            <tr key={each.partition}>
              <td>{each.partition}</td>
              <td>{each.primary ?? <Badge state="down" />}</td>
              <td>{each.owners.join(', ')}</td>
              <td>{each.epoch}</td>
              <td>{each.moving_to}</td>
            </tr>
          ))}
        </Table>
      )}
    </details>
  );
}
