/** Searches keys by pattern and type, and shows them as a list or as a tree. */
import { type ReactNode, useState } from 'react';
import { Choice } from '../../parts/choice.js';
import { fieldText, withFields } from '../../parts/form.js';
import { Card } from '../../parts/layout.js';
import { KEY_TYPES } from './collection-kinds.js';
import { DOCUMENT_TYPE } from './document-value.js';
import { KeyFolders } from './key-folders.js';
import { KeyList } from './key-list.js';
import type { RowContext } from './key-rows.js';
import type { Filter } from './use-scan.js';

const VIEWS = ['List', 'Tree'] as const;
export type View = (typeof VIEWS)[number];

interface KeySearchProps {
  readonly rows: RowContext;
  readonly revision: number;
  readonly view: View;
  readonly onView: (view: View) => void;
}

export function KeySearch({ rows, revision, view, onView }: KeySearchProps): ReactNode {
  const [pattern, setPattern] = useState('');
  // Each search has a number, so that repeating one starts it again.
  const [{ filter, number }, setSearch] = useState<{ filter: Filter; number: number }>({ filter: {}, number: 0 });
  const search = (next: Filter): void => setSearch({ filter: next, number: number + 1 });
  const submit = withFields((fields) =>
    search({ match: pattern || undefined, type: fieldText(fields, 'type') || undefined }),
  );
  const list = (match: string): void => {
    setPattern(match);
    search({ ...filter, match });
    onView('List');
  };
  const results = { rows, filter, revision };
  return (
    <Card title="Keys" aside={<Choice label="View" options={VIEWS} value={view} onChange={onView} />}>
      <form role="search" className="row search" onSubmit={submit}>
        <input
          aria-label="Pattern"
          placeholder="user:*"
          spellCheck={false}
          value={pattern}
          onChange={(event) => setPattern(event.target.value)}
        />
        <select name="type" aria-label="Type" onChange={(event) => event.target.form?.requestSubmit()}>
          <option value="">Any type</option>
          {[...KEY_TYPES, DOCUMENT_TYPE].map((type) => (
            <option key={type}>{type}</option>
          ))}
        </select>
        <button>Search</button>
      </form>
      {view === 'List' ? <KeyList key={number} {...results} /> : <KeyFolders key={number} {...results} onList={list} />}
    </Card>
  );
}
