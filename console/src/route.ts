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

/** Returns a link to a page with the parameters of a route, and some changed. An empty value removes a parameter. */
export function linkWith({ page, parameters }: Route, changes: Readonly<Record<string, string | undefined>>): string {
  const changed = new URLSearchParams(parameters);
  for (const [name, value] of Object.entries(changes)) {
    changed.delete(name);
    if (value) changed.set(name, value);
  }
  return changed.size === 0 ? `#/${page}` : `#/${page}?${changed}`;
}

/** Changes some parameters of the current page. Returns false if it has them already. */
export function setParameters(changes: Readonly<Record<string, string | undefined>>): boolean {
  const route = routeOf(location.hash);
  const isChange = Object.entries(changes).some(
    ([name, value]) => (route.parameters.get(name) ?? '') !== (value ?? ''),
  );
  if (isChange) location.assign(linkWith(route, changes));
  return isChange;
}

/** Keeps only these parameters of a route. */
export function only({ page, parameters }: Route, names: readonly string[]): Route {
  return { page, parameters: new URLSearchParams([...parameters].filter(([name]) => names.includes(name))) };
}

/** The store and the database stay across pages. */
export function pageLink(page: string, from: Route): string {
  return linkWith({ ...only(from, ['store', 'database']), page }, {});
}

/** `search` is a route of the key browser whose pattern, type and view the link keeps. */
export function keysLink({ store, database }: Database, key?: Bytes, search = routeOf('#/keys')): string {
  const place = { store, database: String(database) };
  const link = linkWith(only(search, ['match', 'type', 'folder', 'view']), place);
  return key === undefined ? link : `${link}&key=${base64UrlOf(key)}`;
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
