/** The requests for one key. Keys and elements always travel in base64, so that any bytes survive. */
import { base64Of, base64UrlOf, type Bytes } from '../data/bytes.js';
import { get, type RequestOptions, send, storePath } from './client.js';
import type { Restored } from './replies.js';

export interface Database {
  readonly store: string;
  readonly database: number;
}

export interface KeyAddress extends Database {
  readonly key: Bytes;
}

/** A longer key, in base64, would leave too little of the 16 KiB that the gateway allows for the path and headers. */
export const MAX_KEY_BYTES = 8192;

type Resource = 'keys' | 'metadata' | 'collections' | 'ttl' | 'history';

const pathOf = (resource: Resource, { store, key }: KeyAddress): string =>
  `${storePath(store)}/${resource}/${base64UrlOf(key)}`;

export function getForKey<T>(resource: Resource, address: KeyAddress, query?: RequestOptions['query']): Promise<T> {
  return get<T>(pathOf(resource, address), { ...query, encoding: 'base64url', database: address.database });
}

export function sendForKey(
  method: string,
  resource: Resource,
  address: KeyAddress,
  options: RequestOptions = {},
): Promise<Response> {
  const query = { ...options.query, encoding: 'base64url', database: address.database };
  return send(method, pathOf(resource, address), { ...options, query });
}

export interface CollectionEdit {
  readonly command: string;
  readonly arguments: readonly Bytes[];
}

export async function editCollection(address: KeyAddress, edit: CollectionEdit): Promise<void> {
  const json = { command: edit.command, arguments: edit.arguments.map(base64Of), encoding: 'base64' };
  await sendForKey('POST', 'collections', address, { json });
}

export interface RestoreRequest {
  readonly to: string;
  readonly match: string;
  readonly dry_run?: boolean;
}

export async function restore({ store, database }: Database, json: RestoreRequest): Promise<Restored> {
  const response = await send('POST', `${storePath(store)}/restore`, { query: { database }, json });
  return (await response.json()) as Restored;
}
