/** Lists the search indexes of a store, and runs a query on one. */
import { type ReactNode, use } from 'react';
import { get, post, storePath } from '../api/client.js';
import { SessionContext } from '../api/session.js';
import { useResource } from '../api/use-resource.js';
import { decoded, type Encoding } from '../data/bytes.js';
import { AddressInput } from '../parts/address-input.js';
import { BytesText } from '../parts/bytes-text.js';
import { Empty, Loaded } from '../parts/feedback.js';
import { fieldText, withFields } from '../parts/form.js';
import { Card, Table } from '../parts/layout.js';
import { Options } from '../parts/options.js';
import { usePlace } from '../parts/place-select.js';
import { keysLink, setParameters, useRoute } from '../route.js';

const SHOWN_RESULTS = 50;
const SHOWN_FIELDS = 20;

interface Found {
  readonly total: number;
  readonly results: readonly {
    readonly key: string;
    readonly key_encoding: Encoding;
    readonly score: number;
    readonly fields: readonly { readonly name: string; readonly value: string; readonly encoding: Encoding }[];
  }[];
}

export function SearchPage(): ReactNode {
  const { store } = usePlace();
  const { stores } = use(SessionContext);
  const listed = useResource(store, () => get<{ indexes: string[] }>(`${storePath(store)}/indexes`));
  const choose = (name: string): void => location.assign(`#/search?${new URLSearchParams({ store: name })}`);
  const choice = (
    <select aria-label="Store" value={store} onChange={(event) => choose(event.target.value)}>
      <Options values={stores} selected={store} />
    </select>
  );
  return (
    <Card title="Search indexes" aside={choice}>
      <Loaded resource={listed}>
        {({ indexes }) =>
          indexes.length === 0 ? (
            <Empty>This store has no index that you may use. FT.CREATE adds one.</Empty>
          ) : (
            <QueryForm key={store} store={store} indexes={indexes} />
          )
        }
      </Loaded>
    </Card>
  );
}

/** The index and the query are in the page's address, so the results are always theirs. */
function QueryForm({ store, indexes }: { readonly store: string; readonly indexes: readonly string[] }): ReactNode {
  const { parameters } = useRoute();
  const index = parameters.get('index') ?? indexes[0];
  const query = parameters.get('query');
  const found = useResource(JSON.stringify([index, query]), async () =>
    query === null ? null : post<Found>(`${storePath(store)}/search`, { index, query, limit: SHOWN_RESULTS }),
  );
  // Another index gets the query that the field shows, which need not be the last one that was run.
  const search = (fields: FormData): unknown =>
    setParameters({ index: fieldText(fields, 'index'), query: fieldText(fields, 'query') }) || found.reload();
  return (
    <>
      <form className="row" onSubmit={withFields(search)}>
        <select
          name="index"
          aria-label="Index"
          value={index}
          onChange={({ target }) => search(new FormData(target.form!))}
        >
          <Options values={indexes} selected={index} />
        </select>
        <AddressInput name="query" aria-label="Query" value={query ?? '*'} size={60} required />
        <button className="primary">Search</button>
      </form>
      <Loaded resource={found}>{(data) => data && <Results store={store} {...data} />}</Loaded>
    </>
  );
}

function Results({ store, total, results }: Found & { readonly store: string }): ReactNode {
  return (
    <>
      <p role="status" className="muted">
        Showing {results.length} of {total}
      </p>
      <Table columns={['Key', 'Score', 'Fields']} empty="No document matches.">
        {results.map(({ key, key_encoding: keyEncoding, score, fields }) => (
          <tr key={`${keyEncoding} ${key}`}>
            <td className="name">
              <a href={keysLink({ store, database: 0 }, decoded(key, keyEncoding))}>
                <BytesText bytes={decoded(key, keyEncoding)} />
              </a>
            </td>
            <td>{score.toFixed(2)}</td>
            <td className="wide">
              {fields.slice(0, SHOWN_FIELDS).map(({ name, value, encoding }) => (
                <span key={name} className="pair">
                  <span className="muted">{name}</span> <BytesText bytes={decoded(value, encoding)} isValue />{' '}
                </span>
              ))}
              {fields.length > SHOWN_FIELDS && `and ${fields.length - SHOWN_FIELDS} more`}
            </td>
          </tr>
        ))}
      </Table>
    </>
  );
}
