/** Names and shows the settings of a store. */
import type { ReactNode } from 'react';
import type { Store } from '../../api/replies.js';
import { formatBytes, formatMs } from '../../data/format.js';

const LABELS: Readonly<Record<string, string>> = {
  memory_limit_bytes: 'Memory limit per node',
  policy: 'Eviction policy',
  default_ttl_ms: 'Default TTL',
  ttl_prefixes: 'TTLs by prefix',
  ttl_ms: 'TTL',
  idle_ttl_ms: 'Idle TTL',
  max_ttl_ms: 'Maximum TTL',
  changes: 'Change feed',
  max_disk_bytes: 'Disk limit per node',
  history_ms: 'History',
  max_history_bytes: 'History limit per node',
  together: 'Prefixes kept together',
  gathered: 'Of those, gathered automatically',
  false_positive_rate: 'Filter false positive rate',
  near_staleness_ms: 'Near filter staleness',
};

/** Other fields read well without their unit and underscores. */
export function labelOf(field: string): string {
  const words = field.replace(/_(ms|bytes)$/, '').replaceAll('_', ' ');
  return LABELS[field] ?? words[0].toUpperCase() + words.slice(1);
}

/** Lists every field of the reply, so a new setting appears without a change here. */
export function SettingList({ store }: { readonly store: Store }): ReactNode {
  const { filter, history_ended: _, outage: _outage, ...plain } = store;
  const { enabled, ...details } = filter;
  return (
    <dl className="settings">
      {Object.entries({ ...plain, filter: enabled, ...(enabled && details) }).map(([field, value]) => (
        <div key={field}>
          <dt>{labelOf(field)}</dt>
          <dd>{settingText(field, value)}</dd>
        </div>
      ))}
    </dl>
  );
}

export function settingText(field: string, value: unknown): string {
  if (value === null || value === 0 || (Array.isArray(value) && value.length === 0)) return 'none';
  if (typeof value === 'number' && field.endsWith('_bytes')) return formatBytes(value);
  if (typeof value === 'number' && field.endsWith('_ms')) return formatMs(value);
  if (Array.isArray(value)) return value.map((each) => settingText('', each)).join('; ');
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value !== 'object') return String(value);
  return Object.entries(value)
    .map(([name, each]) => `${labelOf(name)}: ${settingText(name, each)}`)
    .join(', ');
}
