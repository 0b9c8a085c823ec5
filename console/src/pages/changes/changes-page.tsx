/** Lists who changed which keys, and undoes the listed changes. The filter is part of the page's address. */
import { type ReactNode, useState } from 'react';
import { type ChangeFilter, type HistoryStart, type Selection, UNDO_ROUTE } from '../../api/changes.js';
import { hasCode } from '../../api/client.js';
import type { StoreStatistics, Undone } from '../../api/replies.js';
import { useMay, useNoneFound } from '../../api/session.js';
import { usePolled } from '../../api/use-resource.js';
import { decoded } from '../../data/bytes.js';
import { counted, formatExactTime } from '../../data/format.js';
import { historyOutages } from '../../data/history-problems.js';
import { AUTHOR_COLUMNS, AuthorCells, hasAuthors } from '../../parts/author.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Empty, Loaded, Notices } from '../../parts/feedback.js';
import { fieldText, withFields } from '../../parts/form.js';
import { Card, Table } from '../../parts/layout.js';
import { PlaceSelect, usePlace } from '../../parts/place-select.js';
import { changesLink, keysLink, useRoute } from '../../route.js';
import { ChangeCounts } from './change-counts.js';
import { UndoDetails } from './undo-details.js';
import { UndoDialog, undoSummary } from './undo-dialog.js';
import { type ChangeList, type Changes, type ListedChange, MAX_CHANGES, useChanges } from './use-changes.js';

const DEFAULT_FROM = '-1h';

const FIELDS: readonly (readonly [name: keyof ChangeFilter, label: string, placeholder: string])[] = [
  ['match', 'Pattern', 'all keys'],
  ['from', 'From', '-10m or 2026-01-31 14:30'],
  ['until', 'Until', 'now'],
  ['user', 'User', ''],
  ['addr', 'Address', 'ip or ip:port'],
  ['name', 'Client name', ''],
  ['command', 'Command', ''],
];

/** An empty field selects everything, except for `from`. */
function filterOf(valueOf: (name: string) => string | null): ChangeFilter {
  const given = FIELDS.map(([name]) => [name, name === 'match' ? valueOf(name) : valueOf(name)?.trim()]).filter(
    ([, value]) => value,
  );
  return { from: DEFAULT_FROM, ...Object.fromEntries(given) };
}

export function ChangesPage(): ReactNode {
  const { parameters } = useRoute();
  const selection = { ...usePlace(), filter: filterOf((name) => parameters.get(name)) };
  return (
    <>
      <div className="row toolbar">
        <PlaceSelect linkTo={(place) => changesLink(place, selection.filter)} />
      </div>
      <SelectedChanges key={changesLink(selection, selection.filter)} selection={selection} />
    </>
  );
}

function SelectedChanges({ selection }: { readonly selection: Selection }): ReactNode {
  const [revision, setRevision] = useState(0);
  const [undone, setUndone] = useState<Undone>();
  const reload = (): void => setRevision((old) => old + 1);
  const search = withFields((fields) => {
    const filter = filterOf((name) => fieldText(fields, name));
    const link = changesLink(selection, filter);
    if (link === changesLink(selection, selection.filter)) reload();
    else location.assign(link);
  });
  const showUndone = (outcome: Undone): void => {
    setUndone(outcome);
    reload();
  };
  return (
    <>
      <form role="search" className="card filters" onSubmit={search}>
        {FIELDS.map(([name, label, placeholder]) => (
          <label key={name}>
            {label}
            <input name={name} defaultValue={selection.filter[name]} placeholder={placeholder} spellCheck={false} />
          </label>
        ))}
        <button>Search</button>
      </form>
      {undone && (
        <Card title="Undone">
          <p role="status">{undoSummary(undone)}</p>
          <UndoDetails outcome={undone} />
        </Card>
      )}
      <ChangesCard key={revision} selection={selection} onUndo={showUndone} />
    </>
  );
}

interface ChangesCardProps {
  readonly selection: Selection;
  readonly onUndo: (outcome: Undone) => void;
}

function ChangesCard({ selection, onUndo }: ChangesCardProps): ReactNode {
  const list = useChanges(selection);
  const mayUndo = useMay(UNDO_ROUTE);
  const [undoing, setUndoing] = useState<ChangeFilter>();
  const { command, ...undoable } = selection.filter;
  const undoFrom = mayUndo
    ? (atMs: number): void => setUndoing({ ...selection.filter, from: String(atMs) })
    : undefined;
  const undoButton = mayUndo && list.data !== undefined && list.data.changes.length > 0 && (
    <button aria-haspopup="dialog" disabled={command !== undefined} onClick={() => setUndoing(selection.filter)}>
      Undo
    </button>
  );
  return (
    <>
      {list.data && hasAuthors(list.data.changes) && <ChangeCounts selection={selection} list={list.data} />}
      <Card title="Changes" aside={undoButton}>
        {undoButton && command !== undefined && (
          <p className="notice">
            An undo cannot select by command. <a href={changesLink(selection, undoable)}>Show all commands</a> to see
            what it would cover, and narrow that by author, time or pattern.
          </p>
        )}
        <Outages store={selection.store} />
        {isHistoryOff(list.error) ? (
          <Empty>
            This store keeps no history. You can turn it on in the store’s settings. Unless the store is tiered,
            recently deleted keys are still in the log: <code>hypercache backup --from-log</code> finds them, and{' '}
            <code>hypercache restore --missing</code> puts them back.
          </Empty>
        ) : (
          <Loaded resource={list}>
            {(data) => (
              <>
                {data.loss && <Loss {...data.loss} />}
                <Progress data={data} list={list} />
                <ChangeTable selection={selection} data={data} onUndoFrom={undoFrom} />
              </>
            )}
          </Loaded>
        )}
        {undoing && (
          <UndoDialog
            selection={{ ...selection, filter: undoing }}
            isFromChange={undoing.from !== selection.filter.from}
            onUndo={onUndo}
            onClose={() => setUndoing(undefined)}
          />
        )}
      </Card>
    </>
  );
}

/** A suspended history has the same code, and its error says why. */
function isHistoryOff(error: Error | undefined): boolean {
  return hasCode(error, 'NO_HISTORY') && error?.message.includes('alone exceed') !== true;
}

function Outages({ store }: { readonly store: string }): ReactNode {
  const { data } = usePolled<{ stores: StoreStatistics[] }>('cluster/stats');
  const statistics = data?.stores.find((each) => each.store === store);
  return statistics && <Notices texts={historyOutages(statistics)} />;
}

function Loss({ firstMs, cause }: HistoryStart): ReactNode {
  return (
    <p role="status" className="notice">
      The history has lost changes before {formatExactTime(firstMs)}
      {cause && `, because ${cause}`}. Only the changes since then are listed.
    </p>
  );
}

function Progress({ data, list }: { readonly data: ChangeList; readonly list: Changes }): ReactNode {
  const { changes, cursor } = data;
  const count = counted(changes.length, 'change');
  if (cursor === null) return changes.length > 0 && <p className="muted">{count}, newest first.</p>;
  return (
    <p role="status" className="notice">
      The list is incomplete: {count} so far, and newer ones may be missing.{' '}
      {changes.length < MAX_CHANGES ? (
        <button aria-disabled={list.isLoadingMore} onClick={list.loadMore}>
          {list.isLoadingMore ? 'Loading…' : 'Load more'}
        </button>
      ) : (
        'Narrow the filter to see the rest.'
      )}
    </p>
  );
}

interface ChangeTableProps {
  readonly selection: Selection;
  readonly data: ChangeList;
  /** Undefined if the user may not undo. */
  readonly onUndoFrom: ((atMs: number) => void) | undefined;
}

function ChangeTable({ selection, data, onUndoFrom }: ChangeTableProps): ReactNode {
  const { changes, cursor, loss } = data;
  const none = useNoneFound(loss === undefined ? 'changes' : 'later changes');
  const showsAuthors = hasAuthors(changes);
  return (
    <>
      {changes.length > 0 && !showsAuthors && (
        <p className="muted">The authors are unknown, or your user lacks the right to CLIENT LIST.</p>
      )}
      <Table
        columns={['Time', 'Key', 'Cause', ...(showsAuthors ? AUTHOR_COLUMNS : []), ...(onUndoFrom ? [''] : [])]}
        empty={cursor === null ? none : 'No changes found so far.'}
      >
        {changes.map((change) => (
          <ChangeRow
            key={change.id}
            selection={selection}
            change={change}
            showsAuthor={showsAuthors}
            onUndoFrom={onUndoFrom}
          />
        ))}
      </Table>
    </>
  );
}

interface ChangeRowProps extends Omit<ChangeTableProps, 'data'> {
  readonly change: ListedChange;
  readonly showsAuthor: boolean;
}

function ChangeRow({ selection, change, showsAuthor, onUndoFrom }: ChangeRowProps): ReactNode {
  const atMs = change.at_ms;
  const key = change.key === null ? undefined : decoded(change.key, change.key_encoding ?? 'utf8');
  const { from, until } = selection.filter;
  // A link shows everything that the author changed in the period, so it drops the other filters.
  const linkTo = (author: ChangeFilter): string => changesLink(selection, { from, until, ...author });
  return (
    <tr>
      <td className="nowrap">{atMs === null ? 'Before the history' : formatExactTime(atMs)}</td>
      <td className="wide">
        {key === undefined ? (
          <span className="muted">All keys</span>
        ) : (
          <a href={keysLink(selection, key)}>
            <BytesText bytes={key} />
          </a>
        )}
      </td>
      <td>{change.cause}</td>
      {showsAuthor && <AuthorCells version={change} linkTo={linkTo} />}
      {onUndoFrom && (
        <td className="actions">
          {atMs !== null && (
            <button aria-haspopup="dialog" onClick={() => onUndoFrom(atMs)}>
              Undo from this change on
            </button>
          )}
        </td>
      )}
    </tr>
  );
}
