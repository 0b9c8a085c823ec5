/** The requests for one key. Keys and elements always travel in base64, so that any bytes survive. */
import { base64Of, base64UrlOf, type Bytes } from '../data/bytes.js';
import { get, post, type RequestOptions, send, storePath } from './client.js';
import type { KeyDescription, Restored } from './replies.js';

export interface Database {
  readonly store: string;
  readonly database: number;
}

export interface KeyAddress extends Database {
  readonly key: Bytes;
}

/** A longer key, in base64, would leave too little of the 16 KiB that the gateway allows for the path and headers. */
export const MAX_KEY_BYTES = 8192;

/** The message for a write that was refused because of another client's change. */
export const changedMeanwhile = (subject: string): string =>
  `${subject} has changed since it was loaded, so nothing was saved. Cancel, refresh and try again.`;

export const KEY_GONE = 'The key is gone: it has expired or was deleted. Nothing was saved.';

type Resource = 'keys' | 'metadata' | 'collections' | 'documents' | 'groups' | 'ttl' | 'history';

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
  /** Whether the key must exist, or must not. */
  readonly exists?: boolean;
  /** The value or score that the element must still have. */
  readonly expected?: Bytes;
  /** For LREM: the only element that may be removed. */
  readonly index?: number;
}

/** Returns the reply of the command. */
export async function editCollection(address: KeyAddress, edit: CollectionEdit, ttlMs?: number): Promise<unknown> {
  const expected = edit.expected && base64Of(edit.expected);
  const json = { ...edit, arguments: edit.arguments.map(base64Of), expected, encoding: 'base64' };
  return (
    (await (await sendForKey('POST', 'collections', address, { json, query: { ttl_ms: ttlMs } })).json()) as {
      result: unknown;
    }
  ).result;
}

/** Returns a description of each key, in their order. */
export async function describeKeys({ store, database }: Database, keys: readonly Bytes[]): Promise<KeyDescription[]> {
  const entries = keys.map((key) => ({ key: base64Of(key), key_encoding: 'base64' }));
  return (
    await post<{ results: KeyDescription[] }>(
      `${storePath(store)}/batch/describe`,
      { entries },
      { query: { database } },
    )
  ).results;
}

export interface RestoreRequest {
  readonly to: string;
  readonly match: string;
  readonly dry_run?: boolean;
}

export function restore({ store, database }: Database, json: RestoreRequest): Promise<Restored> {
  return post(`${storePath(store)}/restore`, json, { query: { database }, isLong: true });
}
