/** Lists the versions of a key with their authors, and restores one. */
import type { ReactNode } from 'react';
import type { ChangeFilter } from '../../api/changes.js';
import { nullIf } from '../../api/client.js';
import { getForKey, type KeyAddress, restore } from '../../api/keys.js';
import type { Version } from '../../api/replies.js';
import { useMay } from '../../api/session.js';
import { useResource } from '../../api/use-resource.js';
import { fromBase64, literalPattern, textOf } from '../../data/bytes.js';
import { formatBytes, formatTime } from '../../data/format.js';
import { AuthorCell, hasAuthors } from '../../parts/author.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Empty, Loaded } from '../../parts/feedback.js';
import { DialogButton } from '../../parts/form.js';
import { Card, Table } from '../../parts/layout.js';
import { changesLink } from '../../route.js';

const MAX_VERSIONS = 50;
/** A link to an author's changes begins this long before the version. */
const AUTHOR_LOOKBACK_MS = 3_600_000;

/** Returns null if the store keeps no history. */
function readVersions(address: KeyAddress): Promise<readonly Version[] | null> {
  const request = getForKey<{ versions: Version[] }>('history', address, { count: MAX_VERSIONS });
  return request.then(({ versions }) => versions, nullIf('NO_HISTORY'));
}

/**
 * Returns the time that restores a version. A restore addresses milliseconds, so a version that was replaced within its
 * own millisecond has none. The version that the history began with lasted until the next one.
 */
function restoreTimeOf(version: Version, newer: Version | undefined): number | undefined {
  if (newer?.at_ms == null || newer.at_ms === version.at_ms) return undefined;
  return version.at_ms ?? newer.at_ms - 1;
}

interface KeyHistoryProps {
  readonly address: KeyAddress;
  readonly revision: number;
  readonly onRestore: () => void;
}

export function KeyHistory({ address, revision, onRestore }: KeyHistoryProps): ReactNode {
  const history = useResource('history', () => readVersions(address), { revision });
  const mayRestore = useMay('POST stores/{store}/restore');
  const restoreTo = async (atMs: number): Promise<void> => {
    const name = textOf(address.key);
    if (name === undefined) throw new Error('This key is not UTF-8. Restore it with RESTORE-TO in a Redis client.');
    const { set, deleted, left, skipped } = await restore(address, { to: String(atMs), match: literalPattern(name) });
    if (skipped > 0) throw new Error('Nothing was restored: the history lacks the value of that version.');
    if (set + deleted + left === 0)
      throw new Error('Nothing was restored: the key is absent now, and so is that version, or it has expired.');
    onRestore();
  };
  const showsAuthors = hasAuthors(history.data ?? []);
  const linkFrom = (version: Version) => (author: ChangeFilter) =>
    changesLink(address, { from: formatTime((version.at_ms ?? Date.now()) - AUTHOR_LOOKBACK_MS), ...author });
  return (
    <Card title="History">
      <Loaded resource={history}>
        {(versions) =>
          versions === null ? (
            <Empty>This store keeps no history. You can turn it on in the store’s settings.</Empty>
          ) : (
            <Table
              columns={['Time', 'Cause', 'Value', ...(showsAuthors ? ['Author'] : []), '']}
              empty="The history has no version of this key."
            >
              {versions.map((version, index) => {
                const atMs = restoreTimeOf(version, versions[index - 1]);
                return (
                  <tr key={`${version.at_ms} ${versions.length - index}`}>
                    <td className="nowrap">
                      {version.at_ms === null ? 'Before the history' : formatTime(version.at_ms)}
                    </td>
                    <td>{version.cause}</td>
                    <td className="wide">
                      <VersionValue version={version} />
                    </td>
                    {showsAuthors && <AuthorCell version={version} linkTo={linkFrom(version)} />}
                    <td className="actions">
                      {atMs !== undefined && mayRestore && (
                        <DialogButton
                          label="Restore"
                          title="Restore this version?"
                          confirm="Restore"
                          place={address}
                          isDestructive
                          action={() => restoreTo(atMs)}
                        >
                          <p>
                            <BytesText bytes={address.key} /> gets the value and expiry that it had at{' '}
                            {formatTime(atMs)}. It is deleted if it did not exist then, or if that expiry has passed.
                          </p>
                        </DialogButton>
                      )}
                    </td>
                  </tr>
                );
              })}
            </Table>
          )
        }
      </Loaded>
    </Card>
  );
}

function VersionValue({ version: { type, value, value_bytes: length } }: { readonly version: Version }): ReactNode {
  if (value != null) return <BytesText bytes={fromBase64(value)} isValue />;
  return <span className="muted">{length == null ? type : `${type}, ${formatBytes(length)}`}</span>;
}
