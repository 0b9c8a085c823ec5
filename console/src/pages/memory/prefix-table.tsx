/** One row for each prefix, with a bar for its share of the memory. */
import type { ReactNode } from 'react';
import { type PrefixAddress, UNLINK_ROUTE } from '../../api/prefixes.js';
import type { MemoryReport, PrefixMemory } from '../../api/replies.js';
import { useNoneFound } from '../../api/session.js';
import { decoded } from '../../data/bytes.js';
import { formatBytes, formatCount, formatPercent } from '../../data/format.js';
import { Allowed } from '../../parts/allowed.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Table } from '../../parts/layout.js';
import { memoryLink } from '../../route.js';
import { TypeBadge } from '../keys/key-rows.js';
import type { Deletion } from './delete-prefix.js';

interface PrefixTableProps {
  readonly address: PrefixAddress;
  readonly report: MemoryReport;
  readonly onDelete: (deletion: Deletion) => void;
}

const shareText = (share: number): string =>
  share > 0 && share < 0.001 ? '< 0.1 %' : formatPercent(Math.round(share * 1000) / 1000);

export function PrefixTable(props: PrefixTableProps): ReactNode {
  const { prefixes, bytes, disk_bytes: diskBytes } = props.report;
  const columns = [
    'Prefix',
    'Share',
    'Memory',
    ...(diskBytes > 0 ? ['On disk'] : []),
    'Keys',
    'Without expiry',
    'Types',
    '',
  ];
  const none = useNoneFound('keys');
  const restBytes = prefixes.reduce((rest, row) => rest - row.bytes, bytes);
  return (
    <>
      <Table columns={columns} empty={bytes === 0 ? none : 'No prefix is large enough to stand out in the sample.'}>
        {prefixes.map((row) => (
          <PrefixRow key={`${row.database} ${row.prefix_encoding} ${row.prefix}`} row={row} {...props} />
        ))}
      </Table>
      {/* Each row is rounded by itself. */}
      {restBytes > prefixes.length && (
        <p className="muted">
          Other prefixes take {formatBytes(restBytes)} ({shareText(restBytes / bytes)}).
        </p>
      )}
    </>
  );
}

function PrefixRow({ address, report, onDelete, row }: PrefixTableProps & { readonly row: PrefixMemory }): ReactNode {
  const prefix = decoded(row.prefix, row.prefix_encoding);
  const own = { store: address.store, database: row.database, prefix };
  // Such a row has the prefix of all rows, so it can be neither opened nor deleted.
  const isRest = prefix.length === address.prefix.length;
  const share = row.bytes / report.bytes;
  return (
    <tr>
      <th scope="row" className="name">
        {isRest ? (
          <span className="muted">No further prefix</span>
        ) : (
          <a href={memoryLink(own)}>
            <BytesText bytes={prefix} />
          </a>
        )}
        {address.database === undefined && row.database > 0 && (
          <span className="muted"> in database {row.database}</span>
        )}
      </th>
      <td className="share">
        <div>
          <span>{shareText(share)}</span>
          <span className="bar">
            <span style={{ width: `${100 * share}%` }} />
          </span>
        </div>
      </td>
      <td className="nowrap">
        {row.estimated_collections > 0 && '≈ '}
        {formatBytes(row.bytes)}
      </td>
      {report.disk_bytes > 0 && <td className="nowrap">{formatBytes(row.disk_bytes)}</td>}
      <td className="nowrap" title={`${formatCount(row.sampled_keys)} measured`}>
        {row.sampled_keys < row.keys && '≈ '}
        {formatCount(row.keys)}
      </td>
      <td className="nowrap">{shareText(row.no_expiry_share)}</td>
      <td>
        <div className="row">
          {Object.keys(row.types).map((type) => (
            <TypeBadge key={type} type={type} />
          ))}
        </div>
      </td>
      <td className="actions">
        {!isRest && (
          <Allowed route={UNLINK_ROUTE}>
            <button aria-haspopup="dialog" onClick={() => onDelete(own)}>
              Delete keys
            </button>
          </Allowed>
        )}
      </td>
    </tr>
  );
}
