/** What the commands on series share: their rows, opening a key, and writing samples to a reply. */
import { formatDouble } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Collection } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { type CrossPartitionForm, errorReply } from '../cross-partition/cross-partition-form.js';
import { defineModuleCommand } from '../module-types/module-type.js';
import { argumentsOf, arityOf } from '../module-types/row-arguments.js';
import { KEY } from '../table/argument-docs.js';
import type { CommandOrder } from '../table/command-order.js';
import { type ArgumentDoc, ONE_KEY } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import { NO_KEY, SERIES_IDENTITY, SERIES_TYPE, SeriesError, WRONG_TYPE } from './series-type.js';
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

type ModuleRow = Parameters<typeof defineModuleCommand>[1];

type SeriesRow = Omit<ModuleRow, 'since' | 'arity' | 'execute'> & {
  /** By default, the arity follows from the arguments. */
  readonly arity?: number;
  /** Returns nothing if it is done. */
  execute(context: StorageContext): Outcome | void;
};

/** The row's handler and form may throw SeriesError. By default, a write's notification has the name of its command. */
export function defineSeriesCommand(row: SeriesRow): StorageCommand {
  return defineModuleCommand(SERIES_IDENTITY, {
    arity: arityOf(row.arguments),
    ...(row.flags[0] === 'write' && { notifications: { stored: row.name } }),
    ...row,
    since: row.name.startsWith('hc.') ? 'hypercache' : '8.0.0',
    ...(row.crossPartition && { crossPartition: replyingErrors(row.crossPartition) }),
    execute(context) {
      try {
        return row.execute(context) ?? 'done';
      } catch (error) {
        return failWith(context, messageOf(error));
      }
    },
  } as ModuleRow);
}

function replyingErrors(form: CrossPartitionForm): CrossPartitionForm {
  return function* (request) {
    try {
      return yield* form(request);
    } catch (error) {
      return errorReply(messageOf(error));
    }
  };
}

/** Throws any other error again. */
export function messageOf(error: unknown): string {
  if (error instanceof SeriesError) return error.message;
  throw error;
}

/** Opens key 1 in `series`. Throws SeriesError if it is no series. */
export function openSeries({ keyspace }: StorageContext, use: 'read' | 'write'): Collection {
  const elements = use === 'read' ? keyspace.readCollection(1, SERIES_TYPE) : keyspace.writeCollection(1, SERIES_TYPE);
  if (elements === undefined || elements.count === 0) throw new SeriesError(elements ? NO_KEY : WRONG_TYPE);
  series.open(elements);
  return elements;
}

/** The shortest text that gives the same number. */
export function valueText(value: number): string {
  return Number.isFinite(value) && value !== 0 ? String(value) : formatDouble(value);
}

/** Writes a list of rows, or with `isOne` the only row. */
export function writeRows(reply: ReplyWriter, rows: ArrayLike<number>, width: number, isOne: boolean): void {
  if (!isOne || rows.length === 0) reply.arrayHeader(rows.length / width);
  for (let at = 0; at < rows.length; at += width) {
    reply.arrayHeader(width);
    reply.integer(rows[at]);
    for (let i = at + 1; i < at + width; i++) {
      if (reply.version === 3) reply.double(valueText(rows[i]));
      else reply.simple(Number.isNaN(rows[i]) ? 'NaN' : valueText(rows[i]));
    }
  }
}

/** RESP2 gets a list of pairs. */
export function writeLabels(reply: ReplyWriter, labels: ReadonlyMap<string, string | undefined>): void {
  if (reply.version === 3) reply.mapHeader(labels.size);
  else reply.arrayHeader(labels.size);
  for (const [name, value] of labels) {
    if (reply.version === 2) reply.arrayHeader(2);
    reply.bulkText(name);
    if (value === undefined) reply.nullBulk();
    else reply.bulkText(value);
  }
}
