/** Shows and edits the settings of a store. The gateway validates them. */
import type { ReactNode } from 'react';
import type { Store } from '../api/replies.js';
import { formatBytes, formatMs } from '../data/format.js';
import { fieldText } from '../parts/form.js';

interface Setting {
  readonly field: string;
  readonly note?: string;
  /** The allowed words. A setting without them is a number, where 0 means none. */
  readonly choices?: readonly string[];
}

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
  gathered: 'Of those, gathered for queues',
  false_positive_rate: 'Filter false positive rate',
  near_staleness_ms: 'Near filter staleness',
};

/** Other fields read well without their unit and underscores. */
function labelOf(field: string): string {
  const words = field.replace(/_(ms|bytes)$/, '').replaceAll('_', ' ');
  return LABELS[field] ?? words[0].toUpperCase() + words.slice(1);
}

const POLICIES = ['sieve', 's3-fifo', 'w-tinylfu', 'lru', 'ttl-only', 'session', 'noeviction'];

const EDITABLE: readonly Setting[] = [
  { field: 'memory_limit_bytes' },
  { field: 'policy', choices: POLICIES },
  { field: 'eviction_scope', choices: ['all', 'volatile'] },
  { field: 'default_ttl_ms' },
  { field: 'idle_ttl_ms' },
  { field: 'max_ttl_ms' },
  { field: 'replicas', note: 'can only be raised' },
  { field: 'consistency', choices: ['one', 'quorum', 'all'] },
  { field: 'failover', choices: ['safe', 'available'] },
  { field: 'changes', choices: ['off', 'keys', 'values'] },
  { field: 'history_ms' },
];

/** Lists every field of the reply, so a new setting appears without a change here. */
export function SettingList({ store }: { readonly store: Store }): ReactNode {
  const { filter, history_ended: _, ...plain } = store;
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

function settingText(field: string, value: unknown): string {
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

export function SettingFields({ store }: { readonly store: Store }): ReactNode {
  return (
    <div className="fields">
      {EDITABLE.map(({ field, note, choices }) => {
        const value = String(store[field] ?? 0);
        return (
          <label key={field}>
            {labelOf(field) + (note === undefined ? unitOf(field) : ` (${note})`)}
            {choices ? (
              <select name={field} defaultValue={value}>
                {[...new Set([...choices, value])].map((choice) => (
                  <option key={choice}>{choice}</option>
                ))}
              </select>
            ) : (
              <input name={field} type="number" min={0} defaultValue={value} required />
            )}
          </label>
        );
      })}
    </div>
  );
}

function unitOf(field: string): string {
  if (field.endsWith('_ms')) return ' (ms)';
  return field.endsWith('_bytes') ? ' (bytes)' : '';
}

/** Returns only the edited settings, so that the request does not undo another user's change. */
export function editedSettings(store: Store, fields: FormData): Record<string, string | number> {
  const edited = EDITABLE.filter(({ field }) => fieldText(fields, field) !== String(store[field] ?? 0));
  return Object.fromEntries(
    edited.map(({ field, choices }) => [field, choices ? fieldText(fields, field) : Number(fieldText(fields, field))]),
  );
}
