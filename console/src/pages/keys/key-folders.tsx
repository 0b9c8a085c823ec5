/** Shows the keys of a search as a tree. Only the rows of open folders are rendered. */
import { type ReactNode, useState } from 'react';
import { MEMORY_ROUTE, readMemory } from '../../api/prefixes.js';
import { useResource } from '../../api/use-resource.js';
import { type Bytes, decoded, fromLatin1, latin1Of } from '../../data/bytes.js';
import { counted, formatBytes, formatCount } from '../../data/format.js';
import { type Folder, KeyTree } from '../../data/key-tree.js';
import { BytesText } from '../../parts/bytes-text.js';
import type { KeyListProps } from './key-list.js';
import { indented, KeyRows, type RowContext, sortedNames } from './key-rows.js';
import { ScanResults } from './scan-results.js';
import { useScan } from './use-scan.js';

/** The most prefixes that one request reports. Smaller folders show no size. */
const SIZED_FOLDERS = 1000;

interface KeyFoldersProps extends KeyListProps {
  /** Lists the keys of a folder that has too many for the tree. */
  readonly onList: (prefix: Bytes) => void;
}

export function KeyFolders({ rows, filter, revision, onList }: KeyFoldersProps): ReactNode {
  const scan = useScan({ place: rows.place, filter, start: '0', revision, create: () => new KeyTree() });
  const [open, setOpen] = useState<readonly string[]>([]);
  const onToggle = (prefix: string): void =>
    setOpen(open.includes(prefix) ? open.filter((each) => each !== prefix) : [...open, prefix]);
  const { root } = scan.found;
  const isFiltered = filter.type !== undefined || filter.folder !== undefined || (filter.match ?? '*') !== '*';
  const summary = (
    <span className="row">
      <span className="muted">
        {counted(root.count, 'key')} {scan.next === null ? 'in all' : 'so far'}
      </span>
      {scan.next !== null && <button onClick={scan.resume}>Continue</button>}
    </span>
  );
  return (
    <ScanResults scan={scan} summary={summary}>
      <FolderRows folder={root} depth={0} tree={{ rows, revision, isFiltered, open, onToggle, onList }} />
    </ScanResults>
  );
}

interface Tree extends Pick<KeyFoldersProps, 'onList' | 'revision'> {
  readonly rows: RowContext;
  readonly isFiltered: boolean;
  /** The prefixes of the open folders. */
  readonly open: readonly string[];
  readonly onToggle: (prefix: string) => void;
}

interface FolderProps {
  readonly folder: Folder;
  readonly depth: number;
  readonly tree: Tree;
}

function FolderRows({ folder, depth, tree }: FolderProps): ReactNode {
  const { prefix, folders, keys, unlisted } = folder;
  const sizes = useSubfolderSizes(folder, tree);
  return (
    <>
      {unlisted > 0 && (
        <p className="notice" style={{ marginLeft: indented(depth).paddingLeft }}>
          The tree leaves out {formatCount(unlisted)} of these {formatCount(folder.count)} keys.{' '}
          <button className="small" onClick={() => tree.onList(fromLatin1(prefix))}>
            List all
          </button>
        </p>
      )}
      {sortedNames(folders.keys()).map((name) => (
        <Subfolder
          key={name}
          folder={folders.get(name)!}
          label={name.slice(prefix.length)}
          size={sizes?.get(name)}
          depth={depth}
          tree={tree}
        />
      ))}
      <KeyRows context={tree.rows} names={sortedNames(keys)} prefix={prefix} depth={depth} />
      {unlisted > 0 && (
        <div className="key-row">
          <button
            className="more"
            tabIndex={-1}
            style={indented(depth)}
            onClick={() => tree.onList(fromLatin1(prefix))}
          >
            {formatCount(unlisted)} more: show as a list
          </button>
        </div>
      )}
    </>
  );
}

/** By prefix. A size covers all keys of a folder, so there are none while a filter hides some. */
function useSubfolderSizes(
  { prefix, folders }: Folder,
  { rows, revision, isFiltered }: Tree,
): ReadonlyMap<string, string> | undefined {
  const isWanted = folders.size > 0 && !isFiltered;
  const load = async (): Promise<Map<string, string>> => {
    const report = isWanted
      ? await readMemory({ ...rows.place, prefix: fromLatin1(prefix) }, SIZED_FOLDERS)
      : undefined;
    return new Map(
      report?.prefixes.map((row) => [
        latin1Of(decoded(row.prefix, row.prefix_encoding)),
        `${row.sampled_keys < row.keys || row.estimated_collections > 0 ? '≈' : ''}${formatBytes(row.bytes)}`,
      ]),
    );
  };
  return useResource(String(isWanted), load, { revision, route: MEMORY_ROUTE }).data;
}

interface SubfolderProps extends FolderProps {
  readonly label: string;
  readonly size: string | undefined;
}

function Subfolder({ folder, label, size, depth, tree }: SubfolderProps): ReactNode {
  const isOpen = tree.open.includes(folder.prefix);
  return (
    <>
      <div className="key-row">
        <button
          aria-expanded={isOpen}
          tabIndex={-1}
          style={indented(depth)}
          onClick={() => tree.onToggle(folder.prefix)}
        >
          <BytesText bytes={fromLatin1(label)} />
        </button>
        <span className="count">{counted(folder.count, 'key')}</span>
        <span>{size}</span>
      </div>
      {isOpen && <FolderRows folder={folder} depth={depth + 1} tree={tree} />}
    </>
  );
}
