import type { PutQuery } from './key-queries.js';
import { invalidField } from '../problems/problem.js';
import { REST_BOUNDS } from '../rest-options.js';

export const TTL_HEADER = 'X-TTL-Ms';
/**
 * The creation time of an entry, in milliseconds since 1970. Its last change is in the standard Last-Modified header.
 */
export const CREATED_HEADER = 'X-Created-Ms';

/** Returns the arguments of HC.SET for `?ttl`, `?ttl_ms`, `?keep_ttl` or the header. At most one may be given. */
export function expiryArguments(query: PutQuery, header: string | undefined): string[] {
  const given: { readonly field: string; readonly value: string; readonly unitMs: number }[] = [];
  if (query.ttl !== undefined) given.push({ field: 'ttl', value: query.ttl, unitMs: 1_000 });
  if (query.ttl_ms !== undefined) given.push({ field: 'ttl_ms', value: query.ttl_ms, unitMs: 1 });
  if (header !== undefined) given.push({ field: TTL_HEADER, value: header, unitMs: 1 });
  const keep = query.keep_ttl === 'true';
  if (given.length + (keep ? 1 : 0) > 1) {
    throw invalidField(
      given[0].field,
      given[0].value,
      `only one of ttl, ttl_ms, keep_ttl and the header ${TTL_HEADER}`,
    );
  }
  if (keep) return ['KEEPTTL'];
  if (given.length === 0) return [];
  const [{ field, value, unitMs }] = given;
  return ['PX', String(ttlOf(field, value, unitMs))];
}

export function ttlOf(field: string, value: string, unitMs: number): number {
  const ttlMs = /^[0-9]{1,13}$/.test(value) ? Number(value) * unitMs : 0;
  if (ttlMs >= 1 && ttlMs <= REST_BOUNDS.maxTtlMs) return ttlMs;
  throw invalidField(field, value, `an integer from 1 to ${REST_BOUNDS.maxTtlMs / unitMs}`);
}
