import type { ReactNode } from 'react';
import { formatCount } from '../../data/format.js';
import { PropertyTable } from './property-table.js';

/** Shows the reply of a cuckoo filter's or sketch's INFO command. */
export function SketchValue({ info }: { readonly info: Readonly<Record<string, number>> }): ReactNode {
  const rows = Object.entries(info).map(([name, value]) => [
    name[0].toUpperCase() + name.slice(1),
    Number.isInteger(value) ? formatCount(value) : value,
  ]);
  return <PropertyTable rows={Object.fromEntries(rows)} />;
}
