/** Shows a hash, list, set, sorted set or stream one page at a time, and edits its elements. */
import { type ReactNode, useRef, useState } from 'react';
import { explain } from '../../api/client.js';
import { changedMeanwhile, type CollectionEdit, editCollection, KEY_GONE, type KeyAddress } from '../../api/keys.js';
import type { CollectionType } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { base64Of } from '../../data/bytes.js';
import { counted } from '../../data/format.js';
import { AddressInput } from '../../parts/address-input.js';
import { BytesField, BytesText, ExpandableBytes, fieldBytes, MAX_EDITED_BYTES } from '../../parts/bytes-text.js';
import { Choice } from '../../parts/choice.js';
import { Loaded } from '../../parts/feedback.js';
import { DialogButton, fieldText, withFields } from '../../parts/form.js';
import { Table } from '../../parts/layout.js';
import { setParameters, useRoute } from '../../route.js';
import { COLLECTION_KINDS, type CollectionKind, type Row } from './collection-kinds.js';
import { readPage, type Selection } from './collection-pages.js';
import { MayWrite } from './may-write.js';
import { Pager } from './pager.js';

const MAX_SHOWN_FIELDS = 20;

interface CollectionValueProps {
  readonly address: KeyAddress;
  readonly type: CollectionType;
  /** The page is loaded again when this changes. */
  readonly revision: number;
  readonly onChange: () => void;
}

export function CollectionValue({ address, type, revision, onChange }: CollectionValueProps): ReactNode {
  const kind = COLLECTION_KINDS[type];
  const { parameters } = useRoute();
  const order = parameters.get('order');
  const view = {
    search: parameters.get('find') ?? '',
    isReversed: order === null ? type === 'stream' : order === 'reversed',
  };
  // The cursors of one view mean nothing in another.
  const viewId = JSON.stringify(view);
  const [paging, setPaging] = useState<{ readonly viewId: string; readonly cursors: readonly string[] }>();
  const cursors = paging?.viewId === viewId ? paging.cursors : [];
  const setCursors = (next: readonly string[]): void => setPaging({ viewId, cursors: next });
  const load = (isWanted: () => boolean) => readPage({ address, type, ...view }, cursors.at(-1), isWanted);
  const page = useResource(JSON.stringify([view, cursors]), load, { revision });
  const noteColumns = kind.note && page.data?.elements.some(({ note }) => note) ? [kind.note.column] : [];
  const apply = async (edit: CollectionEdit): Promise<unknown> => {
    const changed = changedMeanwhile(type === 'list' ? 'The list' : 'The element is gone or');
    const result = await editCollection(address, edit).catch(
      explain({ PRECONDITION_FAILED: changed, NO_SUCH_KEY: KEY_GONE }),
    );
    onChange();
    return result;
  };
  const add = async (fields: FormData): Promise<void> => {
    const result = await apply({ ...kind.add(kind.inputs.map((name) => fieldBytes(fields, name))), exists: true });
    if (result === 0) throw new Error('This element exists already, so nothing was saved.');
  };
  return (
    <>
      <ViewControls kind={kind} {...view} />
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
                    {type === 'stream' ? (
                      <StreamFields words={row.slice(1)} />
                    ) : (
                      <ExpandableBytes bytes={row[1]} isValue />
                    )}
                  </td>
                )}
                {noteColumns.length > 0 && <td className="nowrap">{note}</td>}
                <td className="actions">
                  <ElementActions address={address} kind={kind} row={row} apply={apply} />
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
          <DialogButton label="Add element" title="Add an element" place={address} confirm="Add" action={add}>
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

interface ViewControlsProps extends Pick<Selection, 'search' | 'isReversed'> {
  readonly kind: CollectionKind;
}

function ViewControls({ kind: { orders }, search, isReversed }: ViewControlsProps): ReactNode {
  const form = useRef<HTMLFormElement>(null);
  return (
    <form
      ref={form}
      className="row"
      onSubmit={withFields((fields) => setParameters({ find: fieldText(fields, 'text') }))}
    >
      <AddressInput name="text" aria-label="Text in an element" placeholder="Text in an element" value={search} />
      <button>Find</button>
      {orders && (
        <Choice
          label="Order"
          options={orders}
          value={orders[Number(isReversed)]}
          onChange={(order) =>
            setParameters({
              find: fieldText(new FormData(form.current!), 'text'),
              order: order === orders[1] ? 'reversed' : 'forward',
            })
          }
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
          <ExpandableBytes bytes={words[2 * index + 1]} isValue />
        </div>
      ))}
      {count > MAX_SHOWN_FIELDS && <span className="muted">and {count - MAX_SHOWN_FIELDS} more</span>}
    </>
  );
}

interface ElementActionsProps {
  readonly address: KeyAddress;
  readonly kind: CollectionKind;
  readonly row: Row;
  readonly apply: (edit: CollectionEdit) => Promise<unknown>;
}

function ElementActions({ address, kind, row, apply }: ElementActionsProps): ReactNode {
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
            place={address}
            confirm="Save"
            action={async (fields) => apply(change(row, fieldBytes(fields, columns[1])))}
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
          place={address}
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
