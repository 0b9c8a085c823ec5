/** Shows a hash, list, set, sorted set or stream one page at a time, and edits its elements. */
import { type ReactNode, useState } from 'react';
import { hasCode } from '../../api/client.js';
import { type CollectionEdit, editCollection, type KeyAddress } from '../../api/keys.js';
import type { CollectionType } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { base64Of } from '../../data/bytes.js';
import { counted } from '../../data/format.js';
import { BytesField, BytesText, ExpandableBytes, fieldBytes, MAX_EDITED_BYTES } from '../../parts/bytes-text.js';
import { Choice } from '../../parts/choice.js';
import { Loaded } from '../../parts/feedback.js';
import { DialogButton, fieldText, withFields } from '../../parts/form.js';
import { Table } from '../../parts/layout.js';
import { COLLECTION_KINDS, type CollectionKind, type Row } from './collection-kinds.js';
import { readPage, type Selection } from './collection-pages.js';
import { MayWrite } from './may-write.js';
import { Pager } from './pager.js';

const MAX_SHOWN_FIELDS = 20;
const RETRY = 'Nothing was changed. Cancel, refresh and try again.';

interface CollectionValueProps {
  readonly address: KeyAddress;
  readonly type: CollectionType;
  /** The page is loaded again when this changes. */
  readonly revision: number;
  readonly onChange: () => void;
}

export function CollectionValue({ address, type, revision, onChange }: CollectionValueProps): ReactNode {
  const kind = COLLECTION_KINDS[type];
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const [view, setView] = useState({ search: '', isReversed: type === 'stream' });
  const changeView = (change: Partial<typeof view>): void => {
    setView({ ...view, ...change });
    setCursors([]);
  };
  const load = (isWanted: () => boolean) => readPage({ address, type, ...view }, cursors.at(-1), isWanted);
  const page = useResource(JSON.stringify([view, cursors]), load, { revision });
  const noteColumns = kind.note && page.data?.elements.some(({ note }) => note) ? [kind.note.column] : [];
  const apply = async (edit: CollectionEdit, mustChange = false): Promise<void> => {
    const result = await editCollection(address, edit).catch((error: unknown) => {
      throw hasCode(error, 'PRECONDITION_FAILED')
        ? new Error(`The list has changed since it was loaded. ${RETRY}`)
        : error;
    });
    if (mustChange && result === 0) throw new Error(`The element is gone, or has this value already. ${RETRY}`);
    onChange();
  };
  const add = async (fields: FormData): Promise<void> =>
    apply(kind.add(kind.inputs.map((name) => fieldBytes(fields, name))));
  return (
    <>
      <ViewControls kind={kind} isReversed={view.isReversed} onChange={changeView} />
      <Loaded resource={page}>
        {({ elements }) => (
          <Table
            columns={[...kind.columns, ...noteColumns, '']}
            empty={view.search === '' ? 'This page has no elements.' : 'No element matches.'}
          >
            {elements.map(({ row, note }, index) => (
              <tr key={`${index} ${base64Of(row[0].subarray(0, 32))}`}>
                <td className={row.length === 1 ? 'wide' : 'name'}>
                  <ExpandableBytes bytes={row[0]} />
                </td>
                {row.length > 1 && (
                  <td className="wide">
                    {type === 'stream' ? <StreamFields words={row.slice(1)} /> : <ExpandableBytes bytes={row[1]} />}
                  </td>
                )}
                {noteColumns.length > 0 && <td className="nowrap">{note}</td>}
                <td className="actions">
                  <ElementActions kind={kind} row={row} apply={apply} />
                </td>
              </tr>
            ))}
          </Table>
        )}
      </Loaded>
      {view.search !== '' && page.data && (
        <p className="muted">
          Searched {counted(page.data.searched, 'element')}.{' '}
          {page.data.next !== null && 'The next page continues the search.'}
        </p>
      )}
      <div className="row between">
        <MayWrite command={kind.add([]).command}>
          <DialogButton label="Add element" title="Add an element" confirm="Add" action={add}>
            {kind.inputs.map((name) => (
              <BytesField key={name} name={name} />
            ))}
            {kind.addNote && <p>{kind.addNote}</p>}
          </DialogButton>
        </MayWrite>
        <Pager cursors={cursors} next={page.data?.next} onChange={setCursors} />
      </div>
    </>
  );
}

interface ViewControlsProps {
  readonly kind: CollectionKind;
  readonly isReversed: boolean;
  readonly onChange: (change: Partial<Pick<Selection, 'search' | 'isReversed'>>) => void;
}

function ViewControls({ kind: { orders }, isReversed, onChange }: ViewControlsProps): ReactNode {
  return (
    <form className="row" onSubmit={withFields((fields) => onChange({ search: fieldText(fields, 'text') }))}>
      <input name="text" aria-label="Text in an element" placeholder="Text in an element" spellCheck={false} />
      <button>Find</button>
      {orders && (
        <Choice
          label="Order"
          options={orders}
          value={orders[Number(isReversed)]}
          onChange={(order) => onChange({ isReversed: order === orders[1] })}
        />
      )}
    </form>
  );
}

function StreamFields({ words }: { readonly words: Row }): ReactNode {
  const count = words.length / 2;
  return (
    <>
      {Array.from({ length: Math.min(count, MAX_SHOWN_FIELDS) }, (_, index) => (
        <div key={index}>
          <BytesText bytes={words[2 * index]} /> <span className="muted">=</span>{' '}
          <ExpandableBytes bytes={words[2 * index + 1]} />
        </div>
      ))}
      {count > MAX_SHOWN_FIELDS && <span className="muted">and {count - MAX_SHOWN_FIELDS} more</span>}
    </>
  );
}

interface ElementActionsProps {
  readonly kind: CollectionKind;
  readonly row: Row;
  readonly apply: (edit: CollectionEdit, mustChange?: boolean) => Promise<void>;
}

function ElementActions({ kind, row, apply }: ElementActionsProps): ReactNode {
  const { change, columns } = kind;
  const element = (
    <p>
      {columns[0]}: <BytesText bytes={row[0]} />
    </p>
  );
  return (
    <>
      {change && row[1].length <= MAX_EDITED_BYTES && (
        <MayWrite command={change(row, row[1]).command}>
          <DialogButton
            label="Edit"
            title="Edit the element"
            confirm="Save"
            action={async (fields) => apply(change(row, fieldBytes(fields, columns[1])), true)}
          >
            {element}
            <BytesField name={columns[1]} initial={row[1]} rows={6} />
          </DialogButton>
        </MayWrite>
      )}
      <MayWrite command={kind.remove(row).command}>
        <DialogButton
          label="Remove"
          title="Remove this element?"
          confirm="Remove"
          isDestructive
          action={() => apply(kind.remove(row))}
        >
          {element}
        </DialogButton>
      </MayWrite>
    </>
  );
}
