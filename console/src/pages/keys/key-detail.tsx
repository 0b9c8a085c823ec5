/** One key: its type, TTL, value and history. */
import { type ReactNode, useState } from 'react';
import { nullIf } from '../../api/client.js';
import { getForKey, type KeyAddress, MAX_KEY_BYTES, sendForKey } from '../../api/keys.js';
import type { KeyMetadata } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { counted, formatBytes, formatMs } from '../../data/format.js';
import { Allowed } from '../../parts/allowed.js';
import { BytesText, PREVIEW_BYTES } from '../../parts/bytes-text.js';
import { Empty, Loaded } from '../../parts/feedback.js';
import { DialogButton, fieldText } from '../../parts/form.js';
import { BloomValue } from './bloom-value.js';
import { isCollectionType } from './collection-kinds.js';
import { CollectionValue } from './collection-value.js';
import { DOCUMENT_TYPE, DocumentValue } from './document-value.js';
import { KeyHistory } from './key-history.js';
import { TypeBadge } from './key-rows.js';
import { AllowedWrites, MayWrite } from './may-write.js';
import { StreamGroups } from './stream-groups.js';
import { readString, type StringEntry, StringValue } from './string-value.js';

interface Entry extends KeyMetadata {
  readonly string?: StringEntry;
}

async function readEntry(address: KeyAddress): Promise<Entry> {
  if (address.key.length === 0 || address.key.length > MAX_KEY_BYTES) {
    throw new Error(
      `The console opens keys of 1 byte to ${formatBytes(MAX_KEY_BYTES)}. Use a Redis client for this one.`,
    );
  }
  const metadata = await getForKey<KeyMetadata>('metadata', address, { preview: PREVIEW_BYTES, details: 'true' });
  return metadata.type === 'string' ? { ...metadata, string: await readString(address, metadata) } : metadata;
}

interface KeyDetailProps {
  readonly address: KeyAddress;
  /** Called when the key may have been deleted or created. */
  readonly onListChange: () => void;
  /** Called when its TTL or size may have changed. */
  readonly onChange: () => void;
}

export function KeyDetail({ address, onListChange, onChange }: KeyDetailProps): ReactNode {
  const entry = useResource('entry', () => readEntry(address).catch(nullIf('NO_SUCH_KEY')));
  const [revision, setRevision] = useState(0);
  const reload = (): void => {
    entry.reload();
    setRevision((old) => old + 1);
    onChange();
  };
  const reloadAll = (): void => {
    reload();
    onListChange();
  };
  return (
    <AllowedWrites value={entry.data?.allowed_writes ?? []}>
      <div className="stack">
        <section className="card" aria-label="Selected key">
          <header>
            <h2>
              <BytesText bytes={address.key} />
            </h2>
            <div className="row">
              <button onClick={reload}>Refresh</button>
              {entry.data && (
                <KeyActions address={address} ttlMs={entry.data.ttl_ms} onChange={reload} onDelete={reloadAll} />
              )}
            </div>
          </header>
          <Loaded resource={entry}>
            {(data) =>
              data === null ? (
                <Empty>This key does not exist.</Empty>
              ) : (
                <>
                  <p className="row">
                    <TypeBadge type={data.type} />
                    <span>
                      {isCollectionType(data.type) ? counted(data.length, 'element') : formatBytes(data.length)}
                    </span>
                    <span className="muted">
                      {data.ttl_ms === null ? 'No TTL' : `Expires in ${formatMs(data.ttl_ms)}`}
                    </span>
                  </p>
                  {data.string && <StringValue address={address} entry={data.string} onChange={reload} />}
                  {data.bloom && <BloomValue settings={data.bloom} />}
                  {data.type === DOCUMENT_TYPE && (
                    <DocumentValue address={address} bytes={data.length} revision={revision} onChange={reload} />
                  )}
                  {isCollectionType(data.type) && (
                    <CollectionValue
                      key={data.type}
                      address={address}
                      type={data.type}
                      revision={revision}
                      onChange={reload}
                    />
                  )}
                </>
              )
            }
          </Loaded>
        </section>
        {entry.data?.type === 'stream' && <StreamGroups address={address} revision={revision} />}
        {entry.data !== undefined && (
          <Allowed route="GET stores/{store}/history/{key}">
            <KeyHistory address={address} revision={revision} onRestore={reloadAll} />
          </Allowed>
        )}
      </div>
    </AllowedWrites>
  );
}

interface KeyActionsProps {
  readonly address: KeyAddress;
  readonly ttlMs: number | null;
  readonly onChange: () => void;
  readonly onDelete: () => void;
}

function KeyActions({ address, ttlMs, onChange, onDelete }: KeyActionsProps): ReactNode {
  const setTtl = async (fields: FormData): Promise<void> => {
    const seconds = fieldText(fields, 'seconds');
    if (seconds === '') await sendForKey('DELETE', 'ttl', address);
    else await sendForKey('PUT', 'ttl', address, { json: { ttl_ms: Number(seconds) * 1000 } });
    onChange();
  };
  return (
    <>
      <MayWrite command="PEXPIRE">
        <DialogButton label="Set TTL" title="Set the TTL" confirm="Save" action={setTtl}>
          <p>The key is deleted when the time is up. Leave the field empty to remove the TTL.</p>
          <label>
            Seconds from now
            <input name="seconds" type="number" min={1} defaultValue={ttlMs === null ? '' : Math.ceil(ttlMs / 1000)} />
          </label>
        </DialogButton>
      </MayWrite>
      <MayWrite command="DEL">
        <DialogButton
          label="Delete"
          title="Delete this key?"
          confirm="Delete key"
          isDestructive
          action={() => sendForKey('DELETE', 'keys', address).then(onDelete)}
        >
          <p>
            <BytesText bytes={address.key} /> is deleted from the store {address.store}.
          </p>
        </DialogButton>
      </MayWrite>
    </>
  );
}
