/** Chooses the store and the database of a page. Both are parameters of its address. */
import { type ReactNode, use } from 'react';
import type { Database } from '../api/keys.js';
import { SessionContext } from '../api/session.js';
import { type Route, useRoute } from '../route.js';
import { Options } from './options.js';

export function placeOf({ parameters }: Route, stores: readonly string[]): Database {
  return { store: parameters.get('store') ?? stores[0] ?? 'default', database: Number(parameters.get('database')) };
}

export function usePlace(): Database {
  return placeOf(useRoute(), use(SessionContext).stores);
}

export function StoreSelect({ linkTo }: { readonly linkTo: (store: string) => string }): ReactNode {
  const { store } = usePlace();
  const { stores } = use(SessionContext);
  return (
    <label>
      Store
      <select value={store} onChange={(event) => location.assign(linkTo(event.target.value))}>
        <Options values={stores} selected={store} />
      </select>
    </label>
  );
}

export function PlaceSelect({ linkTo }: { readonly linkTo: (place: Database) => string }): ReactNode {
  const { store, database } = usePlace();
  const { databases } = use(SessionContext);
  return (
    <>
      <StoreSelect linkTo={(chosen) => linkTo({ store: chosen, database: 0 })} />
      <label>
        Database
        <select
          value={database}
          onChange={(event) => location.assign(linkTo({ store, database: Number(event.target.value) }))}
        >
          <Options values={Array.from({ length: databases }, (_, each) => each)} selected={database} />
        </select>
      </label>
    </>
  );
}
