/** What the commands on series share: their rows, opening a key, and writing samples to a reply. */
import { formatDouble } from '#libs/foundation/kernel';
import type { Collection } from '../context/collections.js';
import { type ReplyData, writeData } from '../context/reply-data.js';
import type { Keyspace, StorageContext } from '../context/storage-context.js';
import { argumentsOf, refuse } from '../module-types/refusing-command.js';
import { KEY } from '../table/argument-docs.js';
import type { CommandOrder } from '../table/command-order.js';
import { type ArgumentDoc, ONE_KEY } from '../table/command-row.js';
import { NO_KEY, SERIES_TYPE, WRONG_TYPE } from './series-type.js';
import { series } from './series.js';

export const AFTER_COMPACTIONS: CommandOrder = {
  against: 'other-commands',
  because: 'An earlier sample of another series may still be closing a bucket of this one.',
  sharedSeries: 64,
};

export const OPTIONS: ArgumentDoc = { name: 'option', type: 'string', optional: true, multiple: true };
export const PERIOD: readonly ArgumentDoc[] = argumentsOf('string', 'fromTimestamp', 'toTimestamp');

export const READS_KEY = { route: 'key', keys: ONE_KEY, keyAccess: [['RO', 'access']], arguments: [KEY] } as const;
export const WRITES_KEY = { route: 'key', keys: ONE_KEY, keyAccess: [['RW', 'access', 'update']] } as const;

/** Opens a key in `series` for a write. Returns false if it is no series. */
export function openExisting(keyspace: Keyspace, keyIndex: number): boolean {
  const elements = keyspace.writeCollection(keyIndex, SERIES_TYPE);
  if (elements === undefined || elements.count === 0) return false;
  series.open(elements);
  return true;
}

/** Opens key 1 in `series`. Refuses a key that is no series. */
export function openSeries({ keyspace }: StorageContext, use: 'read' | 'write'): Collection {
  const elements = use === 'read' ? keyspace.readCollection(1, SERIES_TYPE) : keyspace.writeCollection(1, SERIES_TYPE);
  if (elements === undefined || elements.count === 0) refuse(elements ? NO_KEY : WRONG_TYPE);
  series.open(elements);
  return elements;
}

/** The shortest text that gives the same number. */
export function valueText(value: number): string {
  return Number.isFinite(value) && value !== 0 ? String(value) : formatDouble(value);
}

/** A list of rows, or with `isOne` the only row. */
export function rowsData(rows: ArrayLike<number>, width: number, isOne: boolean): ReplyData {
  return (reply) => {
    if (!isOne || rows.length === 0) reply.arrayHeader(rows.length / width);
    for (let at = 0; at < rows.length; at += width) {
      reply.arrayHeader(width);
      reply.integer(rows[at]);
      for (let i = at + 1; i < at + width; i++) {
        if (reply.version === 3) reply.double(valueText(rows[i]));
        else reply.simple(Number.isNaN(rows[i]) ? 'NaN' : valueText(rows[i]));
      }
    }
  };
}

/** RESP2 gets the entries as they are. RESP3 gets a map from each name to its value, or to the list of its values. */
export function namedData(entries: readonly (readonly [name: string, ...ReplyData[]])[]): ReplyData {
  return (reply) => {
    if (reply.version === 2) return writeData(reply, entries);
    reply.mapHeader(entries.length);
    for (const [name, ...values] of entries) {
      reply.bulkText(name);
      writeData(reply, values.length === 1 ? values[0] : values);
    }
  };
}
