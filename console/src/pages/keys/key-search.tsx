/** Searches keys by pattern and type, and shows them as a list or as a tree. The search is part of the page's address. */
import { type ReactNode, useRef, useState } from 'react';
import { base64UrlOf, type Bytes, parsedBase64, prefixPattern } from '../../data/bytes.js';
import { AddressInput } from '../../parts/address-input.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Choice } from '../../parts/choice.js';
import { fieldText, withFields } from '../../parts/form.js';
import { Card } from '../../parts/layout.js';
import { Options } from '../../parts/options.js';
import { setParameters } from '../../route.js';
import { KEY_TYPES } from './collection-kinds.js';
import { DOCUMENT_TYPE } from './document-value.js';
import { KeyFolders } from './key-folders.js';
import { KeyList } from './key-list.js';
import type { RowContext } from './key-rows.js';
import type { Filter } from './use-scan.js';

const VIEWS = ['List', 'Tree'] as const;

interface KeySearchProps {
  readonly rows: RowContext;
  readonly revision: number;
}

export function KeySearch({ rows, revision }: KeySearchProps): ReactNode {
  const [match, type, folder, viewName] = ['match', 'type', 'folder', 'view'].map(
    (name) => rows.route.parameters.get(name) ?? undefined,
  );
  const filter: Filter = { match, type, folder: folder === undefined ? undefined : parsedBase64(folder) };
  const view = viewName === 'Tree' ? 'Tree' : 'List';
  const [repeats, setRepeats] = useState(0);
  const search = (fields: FormData, chosenType = type): void => {
    if (!setParameters({ match: fieldText(fields, 'match'), type: chosenType })) setRepeats(repeats + 1);
  };
  // One pattern cannot express both the user's and a folder.
  const list = (prefix: Bytes): void =>
    void setParameters({
      view: undefined,
      ...(match === undefined ? { match: prefixPattern(prefix) } : { folder: base64UrlOf(prefix) }),
    });
  const form = useRef<HTMLFormElement>(null);
  const show = (chosen: string): void =>
    void setParameters({ view: chosen, match: fieldText(new FormData(form.current!), 'match') });
  const results = { rows, filter, revision };
  const id = JSON.stringify([match, type, folder, repeats]);
  return (
    <Card title="Keys" aside={<Choice label="View" options={VIEWS} value={view} onChange={show} />}>
      <form ref={form} role="search" className="row search" onSubmit={withFields(search)}>
        <AddressInput name="match" aria-label="Pattern" placeholder="user:*" value={match ?? ''} />
        <select
          aria-label="Type"
          value={type ?? ''}
          onChange={({ target }) => search(new FormData(target.form!), target.value)}
        >
          <option value="">Any type</option>
          <Options values={[...KEY_TYPES, DOCUMENT_TYPE]} selected={type} />
        </select>
        <button>Search</button>
      </form>
      {filter.folder !== undefined && filter.folder.length > 0 && (
        <p>
          Only in the folder <BytesText bytes={filter.folder} />
          <button className="small" onClick={() => setParameters({ folder: undefined })}>
            Search everywhere
          </button>
        </p>
      )}
      {view === 'List' ? <KeyList key={id} {...results} /> : <KeyFolders key={id} {...results} onList={list} />}
    </Card>
  );
}
