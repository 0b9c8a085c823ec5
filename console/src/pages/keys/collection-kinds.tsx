/** For each type of collection: how an element becomes a table row, and the commands that edit it. */
import type { ReactNode } from 'react';
import type { CollectionEdit } from '../../api/keys.js';
import type { CollectionType } from '../../api/replies.js';
import { type Bytes, fromBase64, textOf, utf8 } from '../../data/bytes.js';
import { formatTime } from '../../data/format.js';
import { Countdown, expiryOf } from '../../parts/countdown.js';

export type Row = readonly Bytes[];

export interface CollectionKind {
  readonly columns: readonly string[];
  /** `element` has its strings in base64. `index` counts from the start of a list. */
  readonly row: (element: never, index: number) => Row;
  /** The fields of the form that adds an element. */
  readonly inputs: readonly string[];
  /** It must not replace an element. Its reply is 0 if the element exists. */
  readonly add: (inputs: Row) => CollectionEdit;
  /** Replaces the second column of a row. Like `remove`, it must fail if the element is no longer as the row shows it. */
  readonly change?: (row: Row, value: Bytes) => CollectionEdit;
  readonly remove: (row: Row) => CollectionEdit;
  readonly addNote?: string;
  /** The names of the two orders, if the elements have one. */
  readonly orders?: readonly [forward: string, reversed: string];
  /** A column that is shown if an element of the page has a text for it. */
  readonly note?: { readonly column: string; readonly text: (element: never) => ReactNode };
}

interface Field {
  readonly field: string;
  readonly value: string;
  readonly ttl_ms?: number | null;
}

const edit = (command: string, ...words: Row): CollectionEdit => ({ command, arguments: words });
const options = (words: string): Row => words.split(' ').map(utf8);
const fieldRow = ({ field, value }: Field): Row => [fromBase64(field), fromBase64(value)];

/** A client can choose any id, so one outside these years is not taken for a time. */
function entryTime({ id }: { id: string }): string | undefined {
  const ms = parseInt(id, 10);
  return ms >= Date.UTC(1980, 0) && ms < Date.UTC(2200, 0) ? formatTime(ms) : undefined;
}

export const COLLECTION_KINDS: Readonly<Record<CollectionType, CollectionKind>> = {
  hash: {
    columns: ['Field', 'Value'],
    row: fieldRow,
    note: {
      column: 'Expires in',
      text: ({ ttl_ms: ttlMs }: Field) => ttlMs != null && <Countdown expiryMs={expiryOf(ttlMs)!} />,
    },
    inputs: ['Field', 'Value'],
    add: (inputs) => edit('HSETEX', ...options('FNX FIELDS 1'), ...inputs),
    change: ([field, expected], value) => ({
      ...edit('HSETEX', ...options('KEEPTTL FIELDS 1'), field, value),
      expected,
    }),
    remove: ([field, expected]) => ({ ...edit('HDEL', field), expected }),
  },
  list: {
    columns: ['Index', 'Value'],
    orders: ['Head first', 'Tail first'],
    row: (value: string, index) => [utf8(String(index)), fromBase64(value)],
    inputs: ['Value'],
    add: (inputs) => edit('RPUSH', ...inputs),
    change: ([index, expected], value) => ({ ...edit('LSET', index, value), expected }),
    remove: ([index, value]) => ({ ...edit('LREM', utf8('1'), value), index: Number(textOf(index)) }),
    addNote: 'The value is appended to the list.',
  },
  set: {
    columns: ['Member'],
    row: (member: string) => [fromBase64(member)],
    inputs: ['Member'],
    add: (inputs) => edit('SADD', ...inputs),
    remove: ([member]) => edit('SREM', member),
  },
  zset: {
    columns: ['Member', 'Score'],
    orders: ['Lowest first', 'Highest first'],
    row: ({ member, score }: { member: string; score: number | string }) => [fromBase64(member), utf8(String(score))],
    inputs: ['Member', 'Score'],
    add: ([member, score]) => edit('ZADD', utf8('NX'), score, member),
    change: ([member, expected], score) => ({ ...edit('ZADD', score, member), expected }),
    remove: ([member, expected]) => ({ ...edit('ZREM', member), expected }),
  },
  stream: {
    columns: ['Id', 'Fields'],
    orders: ['Oldest first', 'Newest first'],
    note: { column: 'Time', text: entryTime },
    row: ({ id, fields }: { id: string; fields: Field[] }) => [utf8(id), ...fields.flatMap(fieldRow)],
    inputs: ['Field', 'Value'],
    add: (inputs) => edit('XADD', utf8('*'), ...inputs),
    remove: ([id]) => edit('XDEL', id),
  },
};

export const KEY_TYPES = ['string', ...Object.keys(COLLECTION_KINDS)];

export function isCollectionType(type: string): type is CollectionType {
  return Object.hasOwn(COLLECTION_KINDS, type);
}
