/** The members of the cluster, with the actions for storage nodes. */
import type { ReactNode } from 'react';
import { send } from '../../api/client.js';
import type { Cluster, ClusterNode } from '../../api/replies.js';
import { useMay } from '../../api/session.js';
import { drainWarning } from '../../data/shared.js';
import { Allowed } from '../../parts/allowed.js';
import { Badge, Notices } from '../../parts/feedback.js';
import { Dialog, DialogOpener } from '../../parts/form.js';
import { Table } from '../../parts/layout.js';
import { NODE_STATE_ROUTE, NodeUsage } from './node-usage.js';
import type { NodeColors } from './ring.js';

const ACTIONS = [
  {
    label: 'Fail over',
    states: ['up', 'suspect'],
    method: 'POST',
    path: 'failover',
    effect: 'Other replicas become the primaries of its partitions. The node keeps its data.',
  },
  {
    label: 'Drain',
    states: ['up', 'suspect'],
    method: 'POST',
    path: 'drain',
    effect:
      'All its partitions move to other nodes, which need the memory for them. The node can be stopped afterwards.',
  },
  {
    label: 'Undrain',
    states: ['draining'],
    method: 'DELETE',
    path: 'drain',
    effect: 'Partitions move back to the node.',
  },
];

interface NodeTableProps {
  readonly cluster: Cluster;
  /** Whether the gateway has stopped replying, so that the states may be out of date. */
  readonly isStale: boolean;
  readonly colors: NodeColors;
  readonly onChange: () => void;
}

export function NodeTable({ cluster, isStale, colors, onChange }: NodeTableProps): ReactNode {
  const showsUsage = useMay(NODE_STATE_ROUTE);
  const nodes = cluster.nodes.toSorted(
    (a, b) => b.role.localeCompare(a.role) || a.id.localeCompare(b.id, 'en', { numeric: true }),
  );
  return (
    <Table
      columns={[
        'Node',
        'Role',
        'State',
        'Primaries',
        'Replicas',
        ...(showsUsage ? ['Memory', 'CPU'] : []),
        'Host',
        'Version',
        '',
      ]}
      empty="No node has joined yet."
    >
      {nodes.map((node) => (
        <tr key={node.id}>
          <th scope="row" className="nowrap">
            <span className="swatch" style={{ background: colors.get(node.id) }} />
            {node.id}
          </th>
          <td className="nowrap">
            {node.role}
            {node.role === 'coordinator' && node.id === cluster.leader.id && <span className="muted"> (leader)</span>}
          </td>
          <td>
            <Badge
              state={
                isStale || (cluster.isWithoutNats && !node.self) ? 'unknown' : node.drained ? 'drained' : node.state
              }
            />
          </td>
          <td>{colors.has(node.id) && node.partitions}</td>
          <td>{colors.has(node.id) && (node.copies ?? node.partitions) - node.partitions}</td>
          {showsUsage && (['down', 'left'].includes(node.state) ? <td colSpan={2} /> : <NodeUsage id={node.id} />)}
          <td>
            {node.address.host} <span className="muted">{node.zone}</span>
          </td>
          <td>{node.version}</td>
          <td className="actions">
            {cluster.mode === 'cluster' && colors.has(node.id) && (
              <NodeActions cluster={cluster} node={node} onChange={onChange} />
            )}
          </td>
        </tr>
      ))}
    </Table>
  );
}

function NodeActions({
  cluster,
  node,
  onChange,
}: Pick<NodeTableProps, 'cluster' | 'onChange'> & { readonly node: ClusterNode }): ReactNode {
  const warning = drainWarning(cluster.nodes, node.id, cluster.copies.wanted);
  return ACTIONS.filter(({ states }) => states.includes(node.state)).map(({ label, method, path, effect }) => (
    <Allowed key={label} route={`${method} cluster/nodes/{node}/${path}`}>
      <DialogOpener label={label} subject={node.id}>
        {(id, close) => (
          <Dialog
            title={`${label} ${id}?`}
            confirm={label}
            isDestructive
            action={() => send(method, `cluster/nodes/${encodeURIComponent(id)}/${path}`).then(onChange)}
            onClose={close}
          >
            <p>{effect}</p>
            {label === 'Drain' && warning !== undefined && <Notices texts={[warning]} />}
          </Dialog>
        )}
      </DialogOpener>
    </Allowed>
  ));
}
