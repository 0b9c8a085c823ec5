/** Edits the settings of a store. The gateway validates them. */
import { type ReactNode, useState } from 'react';
import { get, send, storePath } from '../../api/client.js';
import type { Store, StoreStatistics } from '../../api/replies.js';
import { useIsConfined, useMay } from '../../api/session.js';
import { DURATION, type Quantity, SIZE } from '../../data/quantities.js';
import { refusalWarnings, removalWarnings } from '../../data/store-removals.js';
import { Notices } from '../../parts/feedback.js';
import { Dialog, fieldText } from '../../parts/form.js';
import { Options } from '../../parts/options.js';
import { fieldAmount, QuantityField } from '../../parts/quantity-field.js';
import { labelOf, settingText } from './store-settings.js';

/** A setting without choices or a quantity is a count. */
interface Setting {
  readonly field: string;
  readonly choices?: readonly string[];
  readonly quantity?: Quantity;
}

const EDITABLE: readonly Setting[] = [
  { field: 'memory_limit_bytes', quantity: SIZE },
  { field: 'policy', choices: ['sieve', 's3-fifo', 'w-tinylfu', 'lru', 'ttl-only', 'session', 'noeviction'] },
  { field: 'eviction_scope', choices: ['all', 'volatile'] },
  { field: 'default_ttl_ms', quantity: DURATION },
  { field: 'idle_ttl_ms', quantity: DURATION },
  { field: 'max_ttl_ms', quantity: DURATION },
  { field: 'history_ms', quantity: DURATION },
  { field: 'max_history_bytes', quantity: SIZE },
  { field: 'replicas' },
  { field: 'consistency', choices: ['one', 'quorum', 'all'] },
  { field: 'failover', choices: ['safe', 'available'] },
  { field: 'changes', choices: ['off', 'keys', 'values'] },
];

/** What a confined user may change, unless it may also create stores. */
const FOR_TEAMS = EDITABLE.filter(({ field }) => field === 'history_ms' || field === 'changes');

export const STORE_LABELS: Readonly<Record<string, string>> = Object.fromEntries(
  ['name', 'type', 'engine', 'durable', 'replica_staleness_ms', ...EDITABLE.map(({ field }) => field)].map((field) => [
    field,
    labelOf(field),
  ]),
);

const settingOf = (store: Store, field: string): string | number => (store[field] ?? 0) as string | number;

interface EditStoreProps {
  readonly store: Store;
  readonly onChange: () => void;
  readonly onClose: () => void;
}

export function EditStore({ store: opened, onChange, onClose }: EditStoreProps): ReactNode {
  /** The settings that the user has seen. */
  const [store, setStore] = useState(opened);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const mayReadUsage = useMay('GET stores/{store}/stats');
  const mayCreate = useMay('POST stores');
  const settings = useIsConfined() && !mayCreate ? FOR_TEAMS : EDITABLE;
  const save = async (fields: FormData): Promise<'keep-open' | undefined> => {
    const json = editedSettings(store, settings, fields);
    const current = (await get<{ stores: Store[] }>('stores')).stores.find(({ name }) => name === store.name) ?? store;
    const changed = settings.filter(({ field }) => settingOf(current, field) !== settingOf(store, field));
    if (changed.length > 0) {
      setStore(current);
      setWarnings([]);
      const texts = changed.map(({ field }) => `${labelOf(field)} is now ${settingText(field, current[field])}`);
      throw new Error(
        `Another client has changed the store, so nothing was saved. ${texts.join('. ')}. Check the fields and save again.`,
      );
    }
    // Any edit clears the warnings, so those that are shown are about these settings.
    if (warnings.length === 0) {
      const usage = mayReadUsage
        ? await get<StoreStatistics>(`${storePath(store.name)}/stats`).catch(() => undefined)
        : undefined;
      const removals = removalWarnings(store, json);
      const found = [...removals, ...refusalWarnings(store, json, usage)];
      if (found.length > 0) {
        setWarnings([
          ...found,
          `Nothing is saved yet.${removals.length > 0 ? ' What is removed cannot be brought back.' : ''}`,
        ]);
        return 'keep-open';
      }
    }
    if (Object.keys(json).length > 0) await send('PATCH', storePath(store.name), { json });
    onChange();
    return undefined;
  };
  const isWarned = warnings.length > 0;
  return (
    <Dialog
      title={`Edit ${store.name}`}
      confirm={isWarned ? 'Save anyway' : 'Save'}
      isDestructive={isWarned}
      labels={STORE_LABELS}
      action={save}
      onClose={onClose}
    >
      <div className="fields" onChange={() => setWarnings([])}>
        {settings.map((setting) => {
          const value = settingOf(store, setting.field);
          // A field starts again from the new value if another client has changed its setting.
          return <SettingField key={`${setting.field} ${value}`} {...setting} value={value} />;
        })}
      </div>
      {settings !== EDITABLE && <p className="muted">Only the operator can change the other settings.</p>}
      {isWarned && (
        <div role="alert" className="stack">
          <Notices texts={warnings} />
        </div>
      )}
    </Dialog>
  );
}

function SettingField({ field, choices, quantity, value }: Setting & { readonly value: string | number }): ReactNode {
  const name = labelOf(field);
  if (quantity) return <QuantityField name={name} quantity={quantity} initial={Number(value)} />;
  return (
    <label>
      {name}
      {field === 'replicas' && ' (can only be raised)'}
      {choices ? (
        <select name={name} defaultValue={value}>
          <Options values={choices} selected={value} />
        </select>
      ) : (
        <input name={name} defaultValue={value} inputMode="numeric" pattern="[0-9]+" required />
      )}
    </label>
  );
}

/** Returns only the edited settings. */
function editedSettings(store: Store, settings: readonly Setting[], fields: FormData): Record<string, string | number> {
  const entered = settings.map(({ field, choices, quantity }) => {
    const text = fieldText(fields, labelOf(field));
    return [field, quantity ? fieldAmount(fields, labelOf(field), quantity) : choices ? text : Number(text)] as const;
  });
  return Object.fromEntries(entered.filter(([field, value]) => value !== settingOf(store, field)));
}
