/** Parses requests whose path names a key: its store, its database and its encoding. */
import { BOUNDS } from '#libs/foundation/kernel';
import type { CommandRunner, CommandTarget } from '../commands/command-runner.js';
import { consistencyOf } from '../commands/consistency.js';
import type { KeyPathEncoding, KeyQuery } from './key-queries.js';
import { decodeBase64Url, percentDecode } from '../http/percent-decoding.js';
import { invalidField } from '../problems/problem.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { validated } from '../http/validation.js';
import type { Shape } from '../http/schema.js';

export interface KeyRequest<Q extends KeyQuery> {
  readonly target: CommandTarget;
  readonly key: Uint8Array;
  readonly query: Q;
}

/** Throws a ProblemException for invalid input. */
export function keyRequestOf<Q extends KeyQuery>(
  commands: CommandRunner,
  store: string,
  request: RestRequest,
  queryShape: Shape<Q>,
): KeyRequest<Q> {
  commands.store(store);
  const { origin } = contextOf(request);
  const query = validated(queryShape, request.query);
  const database = commands.database(store, query.database);
  const target = { store, database, consistency: consistencyOf(request.headers), origin };
  return { target, key: decodedKey(request, query.encoding), query };
}

/** Returns the key in the request's path, or undefined if it cannot be decoded. */
export function keyOfPath(request: RestRequest): Uint8Array | undefined {
  const text = contextOf(request).encodedKey ?? '';
  return request.query['encoding'] === 'base64url' ? decodeBase64Url(text) : percentDecode(text);
}

function decodedKey(request: RestRequest, encoding: KeyPathEncoding = 'percent'): Uint8Array {
  const key = keyOfPath(request);
  if (key === undefined) {
    const text = contextOf(request).encodedKey ?? '';
    throw invalidField('key', text, encoding === 'base64url' ? 'base64url' : 'percent-encoded bytes, such as %2F');
  }
  if (key.length > BOUNDS.maxKeyBytes) {
    throw invalidField('key', `${key.length} bytes long`, `up to ${BOUNDS.maxKeyBytes} bytes`);
  }
  return key;
}
