/** The current page and its parameters are in the URL's fragment, so links and the Back button work. */
import { useSyncExternalStore } from 'react';
import type { ChangeFilter } from './api/changes.js';
import type { Database } from './api/keys.js';
import type { PrefixAddress } from './api/prefixes.js';
import { base64UrlOf, type Bytes } from './data/bytes.js';

export interface Route {
  readonly page: string;
  readonly parameters: URLSearchParams;
}

function subscribe(onChange: () => void): () => void {
  addEventListener('hashchange', onChange);
  return () => removeEventListener('hashchange', onChange);
}

export function routeOf(fragment: string): Route {
  const [page, query] = fragment.slice(2).split('?');
  return { page, parameters: new URLSearchParams(query) };
}

export function useRoute(): Route {
  return routeOf(useSyncExternalStore(subscribe, () => location.hash));
}

export function keysLink({ store, database }: Database, key?: Bytes): string {
  const parameters = new URLSearchParams({ store, database: String(database) });
  if (key !== undefined) parameters.set('key', base64UrlOf(key));
  return `#/keys?${parameters}`;
}

export function memoryLink({ store, database, prefix }: PrefixAddress): string {
  const parameters = new URLSearchParams({ store });
  if (database !== undefined) parameters.set('database', String(database));
  if (prefix.length > 0) parameters.set('prefix', base64UrlOf(prefix));
  return `#/memory?${parameters}`;
}

export function changesLink({ store, database }: Database, filter: ChangeFilter): string {
  const given = Object.entries(filter).filter(([, value]) => value !== undefined);
  return `#/changes?${new URLSearchParams([['store', store], ['database', String(database)], ...given])}`;
}

export function commandsLink({ store, database }: Database): string {
  return `#/commands?${new URLSearchParams({ store, database: String(database) })}`;
}
