import type { ReactNode } from 'react';
import type { BloomSettings } from '../../api/replies.js';
import { formatCount, formatPercent } from '../../data/format.js';
import { Table } from '../../parts/layout.js';

export function BloomValue({ settings }: { readonly settings: BloomSettings }): ReactNode {
  const rows = {
    'Error rate': settings.error_rate === null ? '–' : formatPercent(settings.error_rate),
    Capacity: formatCount(settings.capacity),
    Items: formatCount(settings.items),
    'Sub-filters': settings.filters,
    Expansion: settings.expansion ?? 'Does not grow',
  };
  return (
    <Table columns={['Property', 'Value']} empty="">
      {Object.entries(rows).map(([name, value]) => (
        <tr key={name}>
          <th scope="row">{name}</th>
          <td>{value}</td>
        </tr>
      ))}
    </Table>
  );
}
