import type { ReactNode } from 'react';
import { Table } from '../../parts/layout.js';

export function PropertyTable({ rows }: { readonly rows: Readonly<Record<string, ReactNode>> }): ReactNode {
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
