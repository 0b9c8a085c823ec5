/** Draws the memory of a store by key prefix. A prefix can be opened, to see its parts, or deleted. */
import { Fragment, type ReactNode, useState } from 'react';
import { type PrefixAddress, readMemory } from '../../api/prefixes.js';
import type { MemoryReport } from '../../api/replies.js';
import { endedChanges } from '../../api/unattended.js';
import { useResource } from '../../api/use-resource.js';
import { decoded, fromLatin1, latin1Of, parsedBase64 } from '../../data/bytes.js';
import { counted, formatBytes, formatCount, formatPercent } from '../../data/format.js';
import { useShared } from '../../data/shared-state.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Empty, Loaded } from '../../parts/feedback.js';
import { Card, Table } from '../../parts/layout.js';
import { StoreSelect, usePlace } from '../../parts/place-select.js';
import { keysLink, memoryLink, useRoute } from '../../route.js';
import { TypeBadge } from '../keys/key-rows.js';
import { type Deletion, DeletePrefix } from './delete-prefix.js';
import { PrefixTable } from './prefix-table.js';

const SHOWN_PREFIXES = 50;
const NO_PREFIX = new Uint8Array();

export function MemoryPage(): ReactNode {
  const { parameters } = useRoute();
  const { store, database } = usePlace();
  const prefix = parsedBase64(parameters.get('prefix') ?? '');
  if (prefix === undefined) return <Empty>The prefix in this link is malformed.</Empty>;
  // The top level covers all databases. The address keeps the selected one for the other pages.
  const address = { store, database: prefix.length > 0 && parameters.has('database') ? database : undefined, prefix };
  return <Report key={memoryLink(address)} address={address} />;
}

function Report({ address }: { readonly address: PrefixAddress }): ReactNode {
  const [deletions, setDeletions] = useState(0);
  // A report reads the whole store, so it is not polled. It can take long, so a deletion discards the old one.
  const report = useResource(`memory ${deletions} ${useShared(endedChanges)}`, () =>
    readMemory(address, SHOWN_PREFIXES),
  );
  const [deletion, setDeletion] = useState<Deletion>();
  const [deleted, setDeleted] = useState<number>();
  const close = (): void => {
    setDeletion(undefined);
    setDeletions(deletions + 1);
  };
  const open = (chosen: Deletion): void => {
    setDeleted(undefined);
    setDeletion(chosen);
  };
  return (
    <>
      <div className="row toolbar">
        <StoreSelect linkTo={(store) => memoryLink({ store, prefix: NO_PREFIX })} />
        <button onClick={report.reload}>Refresh</button>
        {deleted !== undefined && <span role="status">Deleted {counted(deleted, 'key')}.</span>}
      </div>
      <Card title="Memory by prefix" aside={<Path address={address} />}>
        <Loaded resource={report}>
          {(data) => (
            <>
              {data.keys > 0 && <Summary report={data} />}
              <PrefixTable address={address} report={data} onDelete={open} />
            </>
          )}
        </Loaded>
      </Card>
      {report.data !== undefined && report.data.large_key_count > 0 && (
        <LargeKeys store={address.store} report={report.data} />
      )}
      {deletion && <DeletePrefix deletion={deletion} onDelete={setDeleted} onClose={close} />}
    </>
  );
}

/** Links to each shorter prefix. */
function Path({ address }: { readonly address: PrefixAddress }): ReactNode {
  const { store, database, prefix } = address;
  if (prefix.length === 0) return undefined;
  const parts = latin1Of(prefix).split(/(?<=:)/);
  return (
    <>
      <a href={memoryLink({ store, database, prefix: NO_PREFIX })}>All keys</a>
      {database !== undefined && database > 0 && <span className="muted">› database {database}</span>}
      {parts.map((part, index) => (
        <Fragment key={index}>
          <span className="muted">›</span>
          <a href={memoryLink({ ...address, prefix: fromLatin1(parts.slice(0, index + 1).join('')) })}>
            <BytesText bytes={fromLatin1(part)} />
          </a>
        </Fragment>
      ))}
    </>
  );
}

function Summary({ report }: { readonly report: MemoryReport }): ReactNode {
  const { bytes, disk_bytes: diskBytes, keys, sampled_keys: sampled, estimated_collections: estimated } = report;
  const unsampled =
    estimated > 0 ? `Includes estimates for ${counted(estimated, 'large collection')}.` : 'Every key was measured.';
  return (
    <p>
      <span className="figure">{formatBytes(bytes)}</span> in {counted(keys, 'key')}
      {diskBytes > 0 && `, and ${formatBytes(diskBytes)} on disk`}.{' '}
      <span className="muted">
        Replicas are not included.{' '}
        {sampled < keys ? `Estimated from ${formatCount(sampled)} keys (${formatPercent(sampled / keys)}).` : unsampled}
      </span>
    </p>
  );
}

function LargeKeys({ store, report }: { readonly store: string; readonly report: MemoryReport }): ReactNode {
  const { large_keys: keys, large_key_count: count } = report;
  const aside = keys.length < count && (
    <span className="muted">
      The largest {keys.length} of {formatCount(count)}
    </span>
  );
  return (
    <Card title="Keys of at least 1 MiB" aside={aside}>
      <Table columns={['Key', 'Type', 'Size']} empty="">
        {keys.map(({ key, key_encoding: encoding, database, type, bytes, disk_bytes: diskBytes }) => (
          <tr key={`${database} ${encoding} ${key}`}>
            <td className="name">
              <a href={keysLink({ store, database }, decoded(key, encoding))}>
                <BytesText bytes={decoded(key, encoding)} />
              </a>
              {database > 0 && <span className="muted"> in database {database}</span>}
            </td>
            <td>
              <TypeBadge type={type} />
            </td>
            <td className="nowrap">{diskBytes > 0 ? `${formatBytes(diskBytes)} on disk` : formatBytes(bytes)}</td>
          </tr>
        ))}
      </Table>
    </Card>
  );
}
