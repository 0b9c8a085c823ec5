/** The cluster at a glance: its problems, live metrics, the ring, the nodes and the moves in progress. */
import { type ReactNode, useState } from 'react';
import { get, isWithoutNats } from '../../api/client.js';
import type { Cluster, Move, Partition, Store, StoreStatistics } from '../../api/replies.js';
import { POLL_MS, usePolled, useResource } from '../../api/use-resource.js';
import { formatBytes, formatTime } from '../../data/format.js';
import { clusterProblems, clusterState } from '../../data/health.js';
import { Badge, Loaded } from '../../parts/feedback.js';
import { Card, Table } from '../../parts/layout.js';
import { Metrics } from './metrics.js';
import { NodeTable } from './node-table.js';
import { nodeColors, Ring } from './ring.js';

const STATISTICS_POLL_MS = 5000;

async function readCluster(): Promise<Cluster> {
  const cluster = await get<Cluster>('cluster');
  const isCutOff = cluster.mode === 'cluster' && (cluster.health.split || cluster.leader.id === null);
  return { ...cluster, isWithoutNats: isCutOff && (await isWithoutNats()) };
}

export function OverviewPage(): ReactNode {
  const cluster = useResource('cluster', readCluster, { pollMs: POLL_MS, route: 'GET cluster' });
  const partitions = usePolled<{ partitions: Partition[] }>('cluster/partitions');
  const moves = usePolled<{ moves: Move[]; done_percent?: number }>('cluster/moves');
  const stores = usePolled<{ stores: Store[] }>('stores');
  const statistics = usePolled<{ stores: StoreStatistics[] }>('cluster/stats', undefined, STATISTICS_POLL_MS);
  const observed = cluster.data && {
    cluster: cluster.data,
    stores: stores.data?.stores ?? [],
    statistics: statistics.data?.stores ?? [],
  };
  const state = observed && clusterState(observed);
  const isIncomplete = [stores, statistics].some(({ isAllowed, data, error }) => isAllowed && (error || !data));
  const donePercent = moves.data?.done_percent;
  const colors = nodeColors(cluster.data?.nodes ?? []);
  return (
    <>
      {observed && <Problems problems={clusterProblems(observed)} />}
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
            aside={state && !cluster.error && <Badge state={state === 'ok' && isIncomplete ? 'unknown' : state} />}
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

function Problems({ problems }: { readonly problems: readonly string[] }): ReactNode {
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
