/** Searches keys with SCAN and lists them one page at a time. */
import { type KeyboardEvent, type ReactNode, type SubmitEvent, useState } from 'react';
import { get, storePath } from '../../api/client.js';
import type { Database } from '../../api/keys.js';
import type { KeyPage } from '../../api/replies.js';
import { useResource } from '../../api/use-resource.js';
import { base64UrlOf, type Bytes, decoded } from '../../data/bytes.js';
import { counted } from '../../data/format.js';
import { BytesText } from '../../parts/bytes-text.js';
import { Empty, Loaded } from '../../parts/feedback.js';
import { fieldText } from '../../parts/form.js';
import { Card } from '../../parts/layout.js';
import { keysLink } from '../../route.js';
import { KEY_TYPES } from './collection-kinds.js';
import { Pager } from './pager.js';

const PAGE_KEYS = 100;
/** With a filter most keys are skipped, so each step examines more of them. */
const FILTERED_SCAN_COUNT = 1000;
/** Bounds the work of one page when few keys match. */
const MAX_SCAN_STEPS = 20;

interface Filter {
  readonly match?: string;
  readonly type?: string;
}

interface Found {
  /** Maps each key in base64url to its bytes. */
  readonly keys: ReadonlyMap<string, Bytes>;
  readonly next: string | null;
}

async function scan({ store, database }: Database, filter: Filter, start: string): Promise<Found> {
  const count = filter.match === undefined && filter.type === undefined ? PAGE_KEYS : FILTERED_SCAN_COUNT;
  const found: { name: string; bytes: Bytes }[] = [];
  let next: string | null = start;
  for (let step = 0; step < MAX_SCAN_STEPS && next !== null && found.length < PAGE_KEYS; step++) {
    const page: KeyPage = await get(`${storePath(store)}/scan`, { ...filter, database, count, cursor: next });
    for (const { key, key_encoding: encoding } of page.keys) found.push({ name: key, bytes: decoded(key, encoding) });
    next = page.next_cursor;
  }
  found.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  return { keys: new Map(found.map(({ bytes }) => [base64UrlOf(bytes), bytes])), next };
}

interface KeyListProps {
  readonly place: Database;
  /** The selected key in base64url. */
  readonly selected: string | null;
  readonly revision: number;
}

export function KeyList({ place, selected, revision }: KeyListProps): ReactNode {
  const [filter, setFilter] = useState<Filter>({});
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const cursor = cursors.at(-1) ?? '0';
  const found = useResource(JSON.stringify([filter, cursor]), () => scan(place, filter, cursor), { revision });
  const search = (event: SubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    setFilter({ match: fieldText(fields, 'match') || undefined, type: fieldText(fields, 'type') || undefined });
    setCursors([]);
    found.reload();
  };
  return (
    <Card
      title="Keys"
      aside={found.data && <span className="muted">{counted(found.data.keys.size, 'key')} on this page</span>}
    >
      <form role="search" className="row search" onSubmit={search}>
        <input name="match" aria-label="Pattern" placeholder="user:*" spellCheck={false} />
        <select name="type" aria-label="Type" onChange={(event) => event.target.form?.requestSubmit()}>
          <option value="">Any type</option>
          {KEY_TYPES.map((type) => (
            <option key={type}>{type}</option>
          ))}
        </select>
        <button>Search</button>
      </form>
      <Loaded resource={found}>
        {({ keys, next }) => {
          const tabStop = selected !== null && keys.has(selected) ? selected : keys.keys().next().value;
          return (
            <>
              {keys.size === 0 && (
                <Empty>{next === null ? 'No keys found.' : 'No keys found yet. Next continues the search.'}</Empty>
              )}
              <div className="keys" onKeyDown={moveFocus}>
                {[...keys].map(([id, key]) => (
                  <a
                    key={id}
                    href={keysLink(place, key)}
                    aria-current={id === selected}
                    tabIndex={id === tabStop ? 0 : -1}
                  >
                    <BytesText bytes={key} />
                  </a>
                ))}
              </div>
            </>
          );
        }}
      </Loaded>
      <Pager cursors={cursors} next={found.data?.next} onChange={setCursors} />
    </Card>
  );
}

/** The list is one tab stop. The arrow keys, Home and End move within it. */
function moveFocus(event: KeyboardEvent<HTMLElement>): void {
  const link = event.target as HTMLElement;
  const targets: Partial<Record<string, Element | null>> = {
    ArrowDown: link.nextElementSibling,
    ArrowUp: link.previousElementSibling,
    Home: event.currentTarget.firstElementChild,
    End: event.currentTarget.lastElementChild,
  };
  const target = targets[event.key];
  if (!(target instanceof HTMLElement)) return;
  event.preventDefault();
  link.tabIndex = -1;
  target.tabIndex = 0;
  target.focus();
}
