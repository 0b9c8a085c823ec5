/** The prefixes that would keep frequent transactions in one partition. It shows nothing if there are none. */
import type { ReactNode } from 'react';
import type { StoreAdvice } from '../api/replies.js';
import { usePolled } from '../api/use-resource.js';
import { counted, formatBytes, formatCount } from '../data/format.js';
import { Card, Table } from './layout.js';

const POLL_MS = 5000;

export function PlacementAdvice(): ReactNode {
  const advice = usePolled<{ advice: StoreAdvice[] }>('cluster/advice', {}, POLL_MS).data?.advice ?? [];
  if (advice.length === 0) return null;
  const hint = <span className="muted">Transactions and scripts that cross partitions are slow.</span>;
  return (
    <Card title="Keys to keep together" aside={hint}>
      <Table columns={['Store', 'Prefixes', 'Size', 'Transactions helped', 'Command']} empty="">
        {advice.map(
          ({
            store,
            prefixes,
            keys,
            bytes,
            transactions,
            crossing_transactions: crossing,
            command,
            not_automatic: reason,
          }) => (
            <tr key={store}>
              <td>{store}</td>
              <td>{prefixes.includes('') ? 'The whole store, served by one node' : prefixes.join(', ')}</td>
              <td className="nowrap">{`${formatBytes(bytes)} in ${counted(keys, 'key')}`}</td>
              <td className="nowrap">{`${formatCount(transactions)} of ${formatCount(crossing)}`}</td>
              <td className="wide">
                <code>{command}</code>
                <div className="muted">Not done automatically: {reason}.</div>
              </td>
            </tr>
          ),
        )}
      </Table>
    </Card>
  );
}
