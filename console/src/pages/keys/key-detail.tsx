/** One key: its type, TTL, value and history. */
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { explain, nullIf } from '../../api/client.js';
import { describeKeys, getForKey, KEY_GONE, type KeyAddress, MAX_KEY_BYTES, sendForKey } from '../../api/keys.js';
import type { KeyMetadata } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { counted, formatBytes } from '../../data/format.js';
import { TTL } from '../../data/quantities.js';
import { Allowed } from '../../parts/allowed.js';
import { BytesText, ExpandableBytes } from '../../parts/bytes-text.js';
import { Countdown, expiryOf } from '../../parts/countdown.js';
import { Empty, Loaded } from '../../parts/feedback.js';
import { Dialog, DialogButton, DialogOpener, fieldText } from '../../parts/form.js';
import { fieldTtl, QuantityField } from '../../parts/quantity-field.js';
import { reveal } from '../../parts/reveal.js';
import { BloomValue } from './bloom-value.js';
import { isCollectionType } from './collection-kinds.js';
import { CollectionValue } from './collection-value.js';
import { DOCUMENT_TYPE, DocumentValue } from './document-value.js';
import { KeyHistory } from './key-history.js';
import { TypeBadge } from './key-rows.js';
import { AllowedWrites, MayWrite } from './may-write.js';
import { SeriesValue } from './series-value.js';
import { SketchValue } from './sketch-value.js';
import { StreamGroups } from './stream-groups.js';
import { readString, type StringEntry, StringValue } from './string-value.js';

const TTL_FIELD = 'Seconds from now';

interface Entry extends KeyMetadata {
  readonly expiryMs: number | null;
  readonly string?: StringEntry;
}

async function readEntry(address: KeyAddress): Promise<Entry> {
  if (address.key.length === 0 || address.key.length > MAX_KEY_BYTES) {
    throw new Error(
      `The console opens keys of 1 byte to ${formatBytes(MAX_KEY_BYTES)}. Use a Redis client for this one.`,
    );
  }
  const metadata = await getForKey<KeyMetadata>('metadata', address, { details: 'true' });
  const entry = { ...metadata, expiryMs: expiryOf(metadata.ttl_ms) };
  return entry.type === 'string' ? { ...entry, string: await readString(address, metadata) } : entry;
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
  const stack = useRef<HTMLDivElement>(null);
  const isLoaded = entry.data !== undefined || entry.error !== undefined;
  useEffect(() => reveal(stack.current), [isLoaded]);
  return (
    <AllowedWrites value={entry.data?.allowed_writes ?? []}>
      <div ref={stack} className="stack">
        <section className="card" aria-label="Selected key">
          <header>
            <h2>
              <ExpandableBytes bytes={address.key} />
            </h2>
            <div className="row">
              <button onClick={reload}>Refresh</button>
              {entry.data && <KeyActions address={address} onChange={reload} onDelete={reloadAll} />}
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
                      <Expiry key={data.expiryMs} address={address} initialMs={data.expiryMs} />
                    </span>
                  </p>
                  {data.string && <StringValue address={address} entry={data.string} onChange={reload} />}
                  {data.bloom && <BloomValue settings={data.bloom} />}
                  {data.sketch && <SketchValue info={data.sketch} />}
                  {data.type === DOCUMENT_TYPE && (
                    <DocumentValue address={address} bytes={data.length} revision={revision} onChange={reload} />
                  )}
                  {data.series && <SeriesValue series={data.series} />}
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
  readonly onChange: () => void;
  readonly onDelete: () => void;
}

function KeyActions({ address, onChange, onDelete }: KeyActionsProps): ReactNode {
  return (
    <>
      <MayWrite command="PEXPIRE">
        <DialogOpener label="Set TTL" subject={{ address, onChange }}>
          {(opened, close) => <TtlDialog {...opened} onClose={close} />}
        </DialogOpener>
      </MayWrite>
      <MayWrite command="DEL">
        <DialogButton
          label="Delete"
          title="Delete this key?"
          place={address}
          confirm="Delete key"
          isDestructive
          action={() => sendForKey('DELETE', 'keys', address).then(onDelete)}
        >
          <p>
            <BytesText bytes={address.key} /> is deleted.
          </p>
        </DialogButton>
      </MayWrite>
    </>
  );
}

/** Resolves with null for a key without a TTL. Unlike its metadata, a key's description does not renew an idle TTL. */
async function readExpiry(address: KeyAddress): Promise<number | null | 'gone'> {
  const [{ status, ttl_ms: ttlMs }] = await describeKeys(address, [address.key]);
  if (status === 404) return 'gone';
  if (ttlMs === undefined) throw new Error('The TTL could not be read.');
  return expiryOf(ttlMs);
}

/** When the time is up, it reads only the TTL again, so that an open editor keeps its text. */
function Expiry({
  address,
  initialMs,
}: {
  readonly address: KeyAddress;
  readonly initialMs: number | null;
}): ReactNode {
  const [expiry, setExpiry] = useState<number | null | 'gone'>(initialMs);
  if (expiry === null) return 'No TTL';
  if (expiry === 'gone') return 'Expired or deleted';
  // After a failure, the countdown keeps saying that the expiry is due.
  const check = (): void => void readExpiry(address).then(setExpiry, () => undefined);
  return <Countdown expiryMs={expiry} label="Expires in " onDue={check} />;
}

/** It reads the TTL when it opens, because the page's can be old. */
function TtlDialog({
  address,
  onChange,
  onClose,
}: Omit<KeyActionsProps, 'onDelete'> & { readonly onClose: () => void }): ReactNode {
  const current = useResource('ttl', async () => {
    const expiryMs = await readExpiry(address);
    if (expiryMs === 'gone') throw new Error(KEY_GONE);
    return { expiryMs, ttlMs: expiryMs === null ? 0 : Math.max(1, expiryMs - Date.now()) };
  });
  const save = async (fields: FormData): Promise<void> => {
    // An untouched field is not sent: its figure has aged, and another client may have set a TTL meanwhile.
    const initialMs = current.data?.ttlMs;
    if (fieldText(fields, TTL_FIELD).trim() === (initialMs ? TTL.typed(initialMs) : '')) return onChange();
    const ttlMs = fieldTtl(fields, TTL_FIELD);
    if (ttlMs === undefined) await sendForKey('DELETE', 'ttl', address);
    else await sendForKey('PUT', 'ttl', address, { json: { ttl_ms: ttlMs } }).catch(explain({ NO_SUCH_KEY: KEY_GONE }));
    onChange();
  };
  return (
    <Dialog
      title="Set the TTL"
      place={address}
      confirm="Save"
      labels={{ ttl_ms: TTL_FIELD }}
      isDisabled={!current.data}
      action={save}
      onClose={onClose}
    >
      <Loaded resource={current}>
        {({ expiryMs, ttlMs }) => (
          <>
            <p>
              <Expiry address={address} initialMs={expiryMs} />. The key is deleted when the time is up. Clear the field
              to remove the TTL.
            </p>
            <QuantityField key={ttlMs} name={TTL_FIELD} quantity={TTL} initial={ttlMs} takesFocus />
          </>
        )}
      </Loaded>
    </Dialog>
  );
}
