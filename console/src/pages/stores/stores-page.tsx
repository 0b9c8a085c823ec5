/** Lists the stores with their statistics, and creates, changes and drops them. */
import { type ReactNode, use, useEffect, useRef, useState } from 'react';
import { send, storePath } from '../../api/client.js';
import type { Cluster, Store, StoreStatistics } from '../../api/replies.js';
import { SessionContext, useIsConfined } from '../../api/session.js';
import { usePolled } from '../../api/use-resource.js';
import { formatBytes, formatCount, formatPercent, formatTime } from '../../data/format.js';
import { storeHealth } from '../../data/health.js';
import { historyProblems } from '../../data/history-problems.js';
import { SIZE } from '../../data/quantities.js';
import { Allowed } from '../../parts/allowed.js';
import { Badge, Failure, Loaded, Notices } from '../../parts/feedback.js';
import { DialogButton, DialogOpener, fieldText } from '../../parts/form.js';
import { Card, Table } from '../../parts/layout.js';
import { fieldAmount, QuantityField } from '../../parts/quantity-field.js';
import { reveal } from '../../parts/reveal.js';
import { keysLink, pageLink, useRoute } from '../../route.js';
import { Metrics } from '../overview/metrics.js';
import { EditStore, STORE_LABELS } from './edit-store.js';
import { labelOf, SettingList } from './store-settings.js';

const COLUMNS = [
  'Store',
  'Type',
  'Policy',
  'Replicas',
  'Health',
  'Keys',
  'Memory of all replicas',
  'Hit ratio',
  'Evicted',
  '',
];

const MEMORY_LIMIT = labelOf('memory_limit_bytes');

/** The first page of a confined user. */
export function OwnStorePage(): ReactNode {
  return (
    <>
      <Metrics />
      <Allowed route="GET stores">
        <StoresPage />
      </Allowed>
    </>
  );
}

export function StoresPage(): ReactNode {
  const isConfined = useIsConfined();
  const stores = usePolled<{ stores: Store[] }>('stores');
  const statistics = usePolled<{ stores: StoreStatistics[] }>('cluster/stats');
  const cluster = usePolled<Cluster>('cluster');
  const name = useRoute().parameters.get('store');
  const selected = stores.data?.stores.find((store) => name === null || store.name === name);
  // Figures from before a failure would pass for the current ones.
  const figuresOf = (store: Store): StoreStatistics | undefined =>
    statistics.error ? undefined : statistics.data?.stores.find((each) => each.store === store.name);
  const settings = useRef<HTMLElement>(null);
  useEffect(() => reveal(settings.current), [name]);
  return (
    <>
      <Card
        title={isConfined ? 'Store' : 'Stores'}
        aside={
          !isConfined && (
            <Allowed route="POST stores">
              <NewStore onChange={stores.reload} />
            </Allowed>
          )
        }
      >
        {!stores.error && <Failure error={statistics.error} />}
        <Loaded resource={stores}>
          {(data) => (
            <Table columns={COLUMNS} empty="You may not use any store.">
              {data.stores.map((store) => (
                <StoreRow
                  key={store.name}
                  store={store}
                  isSelected={store === selected}
                  statistics={figuresOf(store)}
                  health={storeHealth(
                    store,
                    (stores.error ?? statistics.error) ? 'unknown' : figuresOf(store)?.health,
                    cluster.data,
                  )}
                />
              ))}
            </Table>
          )}
        </Loaded>
      </Card>
      {stores.data && !selected && name !== null && (
        <Failure error={new Error(`There is no store ${name} that you may use.`)} />
      )}
      {selected && (
        <Card
          ref={settings}
          title={`Settings of ${selected.name}`}
          aside={<StoreActions key={selected.name} store={selected} onChange={stores.reload} />}
        >
          <SettingList store={selected} />
          {selected.history_ms > 0 && <HistoryState store={selected} statistics={figuresOf(selected)} />}
        </Card>
      )}
    </>
  );
}

function HistoryState({ store, statistics }: Pick<StoreRowProps, 'store' | 'statistics'>): ReactNode {
  const isConfined = useIsConfined();
  if (statistics === undefined) return undefined;
  const {
    history_since_ms: sinceMs,
    history_progress: progress,
    history_bytes: bytes,
    history_disk_bytes: diskBytes,
  } = statistics;
  const problems = historyProblems(statistics, store.max_history_bytes);
  const isIntact = problems.length === 0;
  return (
    <>
      <Notices texts={problems} />
      {store.history_ended?.map(({ prefix, at_ms: atMs }) => (
        <p key={prefix} className="muted">
          {`${prefix === '' ? 'All keys' : `The keys under ${prefix}`} were moved at ${formatTime(atMs)}, and have no earlier history.`}
        </p>
      ))}
      <p className={isIntact ? (sinceMs === 0 ? 'notice' : 'good') : 'muted'}>
        {sinceMs === 0
          ? `Keys cannot be restored yet: ${formatPercent(progress)} of the partitions have a history.`
          : `The history ${isIntact ? 'is complete since' : 'begins at'} ${formatTime(sinceMs)}, and takes ${formatBytes(bytes)} on all nodes.`}
        {diskBytes > 0 && !isConfined && ` The history files of all stores take ${formatBytes(diskBytes)}.`}
      </p>
    </>
  );
}

interface StoreRowProps {
  readonly store: Store;
  readonly isSelected: boolean;
  readonly health: string | undefined;
  readonly statistics: StoreStatistics | undefined;
}

function StoreRow({ store, isSelected, health, statistics: figures }: StoreRowProps): ReactNode {
  const { routes, stores } = use(SessionContext);
  const mayBrowse = routes.includes('GET stores/{store}/scan') && stores.includes(store.name);
  const route = useRoute();
  const atLeast = store.outage === 'unavailable' && 'at least ';
  const reads = figures === undefined ? 0 : figures.hits + figures.misses;
  return (
    <tr>
      <th scope="row">
        <a
          href={isSelected ? pageLink('stores', route) : `#/stores?store=${encodeURIComponent(store.name)}`}
          aria-current={isSelected}
        >
          {store.name}
        </a>
      </th>
      <td>{store.type}</td>
      <td>{store.policy}</td>
      <td>
        {figures?.replicas ?? store.replicas}
        {figures && figures.replicas < store.replicas && <span className="muted"> rising to {store.replicas}</span>}
      </td>
      <td>
        {health && <Badge state={health} />}
        {figures && historyProblems(figures, store.max_history_bytes).length > 0 && (
          <>
            {' '}
            <Badge state="check history" />
          </>
        )}
      </td>
      <td>
        {figures && atLeast}
        {figures && formatCount(figures.keys)}
      </td>
      <td>
        {figures && formatBytes(figures.used_bytes)}
        {figures && figures.limit_bytes > 0 && <span className="muted"> of {formatBytes(figures.limit_bytes)}</span>}
        {figures && figures.compression_saved_bytes > 0 && (
          <div className="muted">{formatBytes(figures.compression_saved_bytes)} saved by compression</div>
        )}
      </td>
      <td>{figures && reads > 0 ? formatPercent(figures.hits / reads) : '–'}</td>
      <td>{figures && formatCount(figures.evicted)}</td>
      <td className="actions">{mayBrowse && <a href={keysLink({ store: store.name, database: 0 })}>Browse keys</a>}</td>
    </tr>
  );
}

function NewStore({ onChange }: { readonly onChange: () => void }): ReactNode {
  const create = async (fields: FormData): Promise<void> => {
    const name = fieldText(fields, 'name');
    const [type, policy, replicas] = ['type', 'policy', 'replicas'].map(
      (field) => fieldText(fields, field) || undefined,
    );
    const limitBytes = fieldAmount(fields, MEMORY_LIMIT, SIZE) || undefined;
    const json = { name, type, policy, replicas: replicas && Number(replicas), memory_limit_bytes: limitBytes };
    await send('POST', 'stores', { json });
    location.hash = `#/stores?store=${encodeURIComponent(name)}`;
    onChange();
  };
  return (
    <DialogButton label="New store" title="New store" confirm="Create" labels={STORE_LABELS} action={create}>
      <label>
        Name
        <input name="name" required />
      </label>
      <TypeFields />
      <QuantityField name={MEMORY_LIMIT} quantity={SIZE} />
      <label>
        Replicas (can be raised later)
        <input name="replicas" inputMode="numeric" pattern="[0-9]+" placeholder="The cluster's default" />
      </label>
    </DialogButton>
  );
}

/** The types other than `general` have a policy of their own. */
function TypeFields(): ReactNode {
  const [type, setType] = useState('');
  return (
    <>
      <label>
        Type
        <select name="type" value={type} onChange={(event) => setType(event.target.value)}>
          <option value="">general</option>
          <option>session</option>
          <option>ttl-only</option>
        </select>
      </label>
      {type === '' ? (
        <label>
          When the store is full
          <select name="policy">
            <option value="noeviction">Refuse writes</option>
            <option value="sieve">Evict entries, as a cache does</option>
            <option value="lru">Evict the least recently used (lru)</option>
            <option value="w-tinylfu">Evict the least frequently used (w-tinylfu)</option>
            <option value="s3-fifo">Evict new entries that stay unused first (s3-fifo)</option>
          </select>
        </label>
      ) : (
        <p className="muted">When a store of this type is full, it evicts entries.</p>
      )}
    </>
  );
}

function StoreActions({ store, onChange }: { readonly store: Store; readonly onChange: () => void }): ReactNode {
  const drop = async (fields: FormData): Promise<void> => {
    if (fieldText(fields, 'name') !== store.name) throw new Error(`Type ${store.name} to confirm.`);
    await send('DELETE', storePath(store.name));
    location.replace('#/stores');
    onChange();
  };
  return (
    <>
      <Allowed route="PATCH stores/{store}">
        <DialogOpener label="Edit" subject={store}>
          {(opened, close) => <EditStore store={opened} onChange={onChange} onClose={close} />}
        </DialogOpener>
      </Allowed>
      {store.name !== 'default' && (
        <Allowed route="DELETE stores/{store}">
          <DialogButton label="Drop" title={`Drop ${store.name}?`} confirm="Drop store" isDestructive action={drop}>
            <p>All its entries and their history are deleted. This cannot be undone.</p>
            <p>Users that are confined to it are turned off.</p>
            <label>
              Type the name of the store
              <input name="name" autoComplete="off" />
            </label>
          </DialogButton>
        </Allowed>
      )}
    </>
  );
}
