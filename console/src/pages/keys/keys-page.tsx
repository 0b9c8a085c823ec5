/** The key browser: a list of keys beside the selected key. */
import { type ReactNode, useState } from 'react';
import { get } from '../../api/client.js';
import type { Store } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { type Bytes, fromBase64 } from '../../data/bytes.js';
import { BytesField, fieldBytes } from '../../parts/bytes-text.js';
import { Empty } from '../../parts/feedback.js';
import { DialogButton } from '../../parts/form.js';
import { keysLink, useRoute } from '../../route.js';
import { KeyDetail } from './key-detail.js';
import { KeyList } from './key-list.js';
import { NewKey } from './new-key.js';
import { RestoreKeys } from './restore-keys.js';

const DATABASES = Array.from({ length: 16 }, (_, database) => database);

export function KeysPage(): ReactNode {
  const { parameters } = useRoute();
  const stores = useResource('stores', () => get<{ stores: Store[] }>('stores')).data?.stores ?? [];
  const store = parameters.get('store') ?? stores[0]?.name ?? 'default';
  const place = { store, database: Number(parameters.get('database')) };
  const encodedKey = parameters.get('key');
  const key = encodedKey === null ? undefined : parsedKey(encodedKey);
  // The list and the selected key are loaded again when their revision changes.
  const [listRevision, setListRevision] = useState(0);
  const [keyRevision, setKeyRevision] = useState(0);
  const reloadList = (): void => setListRevision((revision) => revision + 1);
  const reloadAll = (): void => {
    reloadList();
    setKeyRevision((revision) => revision + 1);
  };
  const open = (opened: Bytes): void => location.assign(keysLink(place, opened));
  return (
    <>
      <div className="row toolbar">
        <label>
          Store
          <select
            value={store}
            onChange={(event) => location.assign(keysLink({ store: event.target.value, database: 0 }))}
          >
            {[...new Set([...stores.map(({ name }) => name), store])].map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        {store === 'default' && (
          <label>
            Database
            <select
              value={place.database}
              onChange={(event) => location.assign(keysLink({ store, database: Number(event.target.value) }))}
            >
              {DATABASES.map((database) => (
                <option key={database}>{database}</option>
              ))}
            </select>
          </label>
        )}
        <NewKey
          place={place}
          onCreate={(created) => {
            open(created);
            reloadAll();
          }}
        />
        <DialogButton
          label="Open key"
          title="Open a key by name"
          confirm="Open"
          action={async (fields) => open(fieldBytes(fields, 'Key'))}
        >
          <p>A deleted key can be opened too, to restore it from its history.</p>
          <BytesField name="Key" />
        </DialogButton>
        <RestoreKeys place={place} onRestore={reloadAll} />
      </div>
      <div className="split">
        <KeyList key={keysLink(place)} place={place} selected={encodedKey} revision={listRevision} />
        {key === undefined ? (
          <div className="card">
            <Empty>
              {encodedKey === null ? 'Select a key to see its value.' : 'The key in this link is malformed.'}
            </Empty>
          </div>
        ) : (
          <KeyDetail
            key={`${keysLink(place, key)} ${keyRevision}`}
            address={{ ...place, key }}
            onListChange={reloadList}
          />
        )}
      </div>
    </>
  );
}

function parsedKey(text: string): Bytes | undefined {
  try {
    return fromBase64(text);
  } catch {
    return undefined;
  }
}
