/** How each type of collection is read page by page, and how a page is written as JSON. */
import { isUtf8 } from 'node:buffer';
import { assert, latin1Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Words } from '../access/route-commands.js';
import type { TextEncoding } from '../http/schema.js';
import { textOfBytes } from '../batch/batch-text.js';

export interface PageRequest {
  readonly key: Uint8Array;
  /** Undefined for the first page. */
  readonly cursor: string | undefined;
  readonly count: number;
  readonly isReversed: boolean;
}

type Encode = (bytes: RespValue) => string;

export interface Page {
  readonly elements: readonly unknown[];
  readonly next_cursor: string | null;
}

export interface PageReader {
  readonly cursorPattern: RegExp;
  readonly command: (request: PageRequest) => Words;
  readonly page: (reply: readonly RespValue[], request: PageRequest, encode: Encode) => Page;
}

export const REVERSIBLE_TYPES = ['zset', 'stream'];

const NUMBER = /^\d{1,15}$/;

export const PAGE_READERS: ReadonlyMap<string, PageReader> = new Map([
  ['hash', scanned('HSCAN', (items, encode) => fieldsOf(items, encode))],
  ['set', scanned('SSCAN', (items, encode) => items.map(encode))],
  ['list', ranked('LRANGE', [], (item, encode) => encode(item))],
  ['zset', ranked('ZRANGE', ['WITHSCORES'], scoredMember)],
  ['stream', { cursorPattern: /^\d{1,20}-\d{1,20}$/, command: streamCommand, page: streamPage }],
]);

/** A page has one encoding. It is base64 if that was asked for, or if any of its strings is not UTF-8. */
export function encodingOf(reply: RespValue, wanted: TextEncoding = 'utf8'): TextEncoding {
  return wanted === 'utf8' && isAllUtf8(reply) ? 'utf8' : 'base64';
}

export function encoder(encoding: TextEncoding): Encode {
  return (value) => textOfBytes(bytesOf(value), encoding).value;
}

/** The command that reads the TTLs of the fields in a reply of HSCAN. */
export function fieldTtlsCommand(key: Uint8Array, [, items]: readonly RespValue[]): Words {
  const fields = itemsOf(items).filter((_, index) => index % 2 === 0);
  return ['HPTTL', key, 'FIELDS', String(fields.length), ...fields.map(bytesOf)];
}

/** Leaves out the fields that have gone since the page was read. */
export function withFieldTtls(fields: readonly unknown[], ttls: readonly RespValue[]): unknown[] {
  return fields.flatMap((field, index) => {
    const ttlMs = Number(ttls[index]);
    return ttlMs === -2 ? [] : [{ ...(field as object), ttl_ms: ttlMs < 0 ? null : ttlMs }];
  });
}

function scanned(name: string, elementsOf: (items: readonly RespValue[], encode: Encode) => unknown[]): PageReader {
  return {
    cursorPattern: NUMBER,
    command: ({ key, cursor = '0', count }) => [name, key, cursor, 'COUNT', String(count)],
    page: ([cursor, items], _, encode) => ({
      elements: elementsOf(itemsOf(items), encode),
      next_cursor: plainText(cursor) === '0' ? null : plainText(cursor),
    }),
  };
}

/** Reads one element more than the page holds, to learn whether another page follows. */
function ranked(name: string, options: Words, elementOf: (item: RespValue, encode: Encode) => unknown): PageReader {
  return {
    cursorPattern: NUMBER,
    command: ({ key, cursor = '0', count, isReversed }) => [
      name,
      key,
      String(+cursor),
      String(+cursor + count),
      ...(isReversed ? ['REV'] : []),
      ...options,
    ],
    page: (items, { cursor = '0', count }, encode) => ({
      elements: items.slice(0, count).map((item) => elementOf(item, encode)),
      next_cursor: items.length > count ? String(+cursor + count) : null,
    }),
  };
}

function streamCommand({ key, cursor, count, isReversed }: PageRequest): Words {
  const range = isReversed ? ['XREVRANGE', key, cursor ?? '+', '-'] : ['XRANGE', key, cursor ?? '-', '+'];
  return [...range, 'COUNT', String(count + 1)];
}

function streamPage(entries: readonly RespValue[], { count }: PageRequest, encode: Encode): Page {
  const elements = entries.slice(0, count).map((entry) => {
    const [id, fields] = itemsOf(entry);
    return { id: plainText(id), fields: fieldsOf(itemsOf(fields), encode) };
  });
  return { elements, next_cursor: entries.length > count ? plainText(itemsOf(entries[count])[0]) : null };
}

/** JSON has no infinity, so an infinite score is written as text. */
function scoredMember(pair: RespValue, encode: Encode): unknown {
  const [member, score] = itemsOf(pair);
  assert(typeof score === 'number', 'a score is a double');
  const infinity = score > 0 ? 'inf' : '-inf';
  return { member: encode(member), score: Number.isFinite(score) ? score : infinity };
}

function fieldsOf(items: readonly RespValue[], encode: Encode): unknown[] {
  return Array.from({ length: items.length / 2 }, (_, i) => ({
    field: encode(items[2 * i]),
    value: encode(items[2 * i + 1]),
  }));
}

function isAllUtf8(value: RespValue): boolean {
  if (value instanceof Uint8Array) return isUtf8(value);
  return !Array.isArray(value) || value.every(isAllUtf8);
}

export function itemsOf(value: RespValue): readonly RespValue[] {
  assert(Array.isArray(value), 'a page is an array');
  return value as readonly RespValue[];
}

function bytesOf(value: RespValue): Uint8Array {
  assert(value instanceof Uint8Array, 'an element is a bulk string');
  return value;
}

function plainText(value: RespValue): string {
  const bytes = bytesOf(value);
  return latin1Text(bytes, 0, bytes.length);
}
