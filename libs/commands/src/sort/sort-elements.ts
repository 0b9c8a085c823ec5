/** Runs SORT and SORT_RO. */
import { parseDouble } from '#libs/protocol/resp';
import { LIMIT_OPTION, ORDER } from '../collection/collection-docs.js';
import { storeResult } from '../collection/store-result.js';
import { WORKING_SET_DIFFERENCE, WORKING_SET_ERROR, WorkingSet } from '../collection/working-set.js';
import { type Collection, type CollectionType, LIST_TYPE, SET_TYPE, ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import { KEY, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { PatternValues } from './key-pattern.js';
import { MAX_RESULT_VALUES, parseSort, type SortRequest } from './sort-request.js';

const MAX_RESULT_BYTES = 256 * 1024 * 1024;

type Page = Pick<SortRequest, 'offset' | 'count' | 'isDescending'>;
const ALL_ELEMENTS: Page = { offset: 0, count: -1, isDescending: false };

export const SORT_DIFFERENCES =
  'ALPHA compares bytes. In a cluster, the keys that patterns name are copied from other partitions, up to `transactions.max_bytes`. ' +
  `A tiered store refuses such patterns. ${WORKING_SET_DIFFERENCE}`;

export const SORT_ARGUMENTS: readonly ArgumentDoc[] = [
  KEY,
  { name: 'pattern', type: 'pattern', token: 'BY', keySpec: 1, optional: true },
  LIMIT_OPTION,
  { name: 'pattern', type: 'pattern', token: 'GET', keySpec: 1, optional: true, multiple: true, repeatsToken: true },
  ORDER,
  word('ALPHA', { name: 'sorting', optional: true }),
];

export function sortElements(context: StorageContext, canStore: boolean): Outcome {
  const { keyspace, request, database } = context;
  const options = parseSort(request, canStore);
  if (typeof options === 'string') return failWith(context, options);
  const ref = keyspace.lookupInDatabase(1, database);
  const type = ref === ABSENT ? LIST_TYPE : keyspace.view(ref).type;
  if (type !== LIST_TYPE && type !== SET_TYPE && type !== ZSET_TYPE) return fail(context, 'WRONG_TYPE');
  // A set has no order of its own, so Redis sorts it before it stores it or gives it to a script.
  if (type === SET_TYPE && !options.isSorted && (options.store > 0 || context.isInScript === true))
    Object.assign(options, { isSorted: true, isAlpha: true, by: 0 });
  const collection = keyspace.readCollection(1, type)!;
  const elements = copyElements(collection, type, options.isSorted ? ALL_ELEMENTS : options);
  if (elements.isOverLimit) return failWith(context, WORKING_SET_ERROR);
  const order = options.isSorted ? sortedOrder(context, elements, options) : elements.order();
  if (typeof order === 'string') return failWith(context, order);
  const { offset, count } = options.isSorted ? options : ALL_ELEMENTS;
  const chosen = order.subarray(offset, count < 0 ? order.length : offset + count);
  const columns = readColumns(context, elements, chosen, options.gets);
  if (typeof columns === 'string') return failWith(context, columns);
  return options.store > 0 ? storeRows(context, options.store, columns) : replyRows(context, columns);
}

/** Copies a page of the elements in their own order, which a set cannot reverse. */
function copyElements(collection: Collection, type: CollectionType, { offset, count, isDescending }: Page): WorkingSet {
  const elements = new WorkingSet();
  const isReversed = isDescending && type !== SET_TYPE;
  let each = offset < collection.count ? collection.at(isReversed ? collection.count - 1 - offset : offset) : undefined;
  while (each !== undefined && elements.count !== count && !elements.isOverLimit) {
    if (type === LIST_TYPE) elements.add(each.valueBuffer, each.valueOffset, each.valueLength, 1);
    else elements.add(each.keyBuffer, each.keyOffset, each.keyLength, 1);
    each = isReversed ? collection.previous() : collection.next();
  }
  return elements;
}

/** Returns the elements' numbers in sorted order, or the text of an error. */
function sortedOrder(context: StorageContext, elements: WorkingSet, options: SortRequest): Uint32Array | string {
  const direction = options.isDescending ? -1 : 1;
  const order = elements.order();
  const weights = options.by === 0 ? elements : readPattern(context, options.by, elements, order);
  if (typeof weights === 'string') return weights;
  if (options.isAlpha)
    return order.toSorted((a, b) => direction * (weights.scores[a] - weights.scores[b] || weights.compare(a, b)));
  const numbers = new Float64Array(order.length);
  for (const index of order) {
    // A missing weight counts as 0.
    if (weights.scores[index] === 0) continue;
    const number = parseDouble(weights.buffer, weights.offsetOf(index), weights.lengthOf(index));
    if (number === undefined) return "ERR One or more scores can't be converted into double";
    numbers[index] = number;
  }
  return order.toSorted((a, b) => direction * (numbers[a] - numbers[b] || elements.compare(a, b)));
}

function readPattern(
  { keyspace, request }: StorageContext,
  index: number,
  elements: WorkingSet,
  chosen: Uint32Array,
): WorkingSet | string {
  const values = new PatternValues(keyspace, request, index);
  for (const each of chosen) if (!values.addFor(elements, each)) break;
  return values.error ?? values;
}

/** Returns the values of each GET pattern for the chosen elements, or without patterns the elements themselves. */
function readColumns(
  context: StorageContext,
  elements: WorkingSet,
  chosen: Uint32Array,
  gets: readonly number[],
): WorkingSet[] | string {
  if (gets.length === 0) {
    const column = new WorkingSet();
    for (const index of chosen) column.add(elements.buffer, elements.offsetOf(index), elements.lengthOf(index), 1);
    return [column];
  }
  if (gets.length * chosen.length > MAX_RESULT_VALUES) return WORKING_SET_ERROR;
  const columns: WorkingSet[] = [];
  let bytes = 0;
  for (const index of chosen.length === 0 ? [] : gets) {
    const column = readPattern(context, index, elements, chosen);
    if (typeof column === 'string') return column;
    bytes += column.offsetOf(column.count);
    if (bytes > MAX_RESULT_BYTES) return WORKING_SET_ERROR;
    columns.push(column);
  }
  return columns;
}

function replyRows({ reply }: StorageContext, columns: readonly WorkingSet[]): Outcome {
  const rowCount = columns.at(0)?.count ?? 0;
  reply.arrayHeader(rowCount * columns.length);
  for (let row = 0; row < rowCount; row++) {
    for (const column of columns) {
      if (column.scores[row] === 0) reply.nullBulk();
      else column.reply(reply, row);
    }
  }
  return 'done';
}

/** A missing value is stored as an empty string. */
function storeRows(context: StorageContext, keyIndex: number, columns: readonly WorkingSet[]): Outcome {
  const rowCount = columns.at(0)?.count ?? 0;
  return storeResult(context, {
    keyIndex,
    type: LIST_TYPE,
    forEach(add) {
      for (let row = 0; row < rowCount; row++) {
        for (const column of columns) add(column.buffer, column.offsetOf(row), column.lengthOf(row));
      }
    },
  });
}
