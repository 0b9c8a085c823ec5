import type { ReactNode } from 'react';
import type { BloomSettings } from '../../api/replies.js';
import { formatCount, formatPercent } from '../../data/format.js';
import { PropertyTable } from './property-table.js';

export function BloomValue({ settings }: { readonly settings: BloomSettings }): ReactNode {
  const rows = {
    'Error rate': settings.error_rate === null ? '–' : formatPercent(settings.error_rate),
    Capacity: formatCount(settings.capacity),
    Items: formatCount(settings.items),
    'Sub-filters': settings.filters,
    Expansion: settings.expansion ?? 'Does not grow',
  };
  return <PropertyTable rows={rows} />;
}
