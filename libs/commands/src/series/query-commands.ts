/** The commands that read samples: of one series, or of those with some labels. query-parts.ts finishes the replies of the latter. */
import { concatBytes, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, RespError, ReplyWriter } from '#libs/protocol/resp';
import type { Collection } from '../context/collections.js';
import { type ReplyData, writeData } from '../context/reply-data.js';
import type { StorageContext } from '../context/storage-context.js';
import { isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { refuse, type RefusingRow } from '../module-types/refusing-command.js';
import { KEY, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { isChoice, matchesAll } from './label-filter.js';
import { readOpenBuckets, readStep } from './link-steps.js';
import { asksLatest, Query } from './parse-query.js';
import { beginParts } from './query-parts.js';
import { bytesOfRows, fillGaps, MAX_RESULT_NUMBERS, readRange, type Rows, rowWidth } from './read-range.js';
import { AFTER_COMPACTIONS, openSeries, OPTIONS, PERIOD, READS_KEY, rowsData } from './series-command.js';
import { NO_KEY, WRONG_TYPE } from './series-type.js';
import { labelBytesOf, labelsOf, series } from './series.js';

const EXPRESSIONS: ArgumentDoc = { name: 'filterExpr', type: 'string', multiple: true };
const FILTER: ArgumentDoc = { ...EXPRESSIONS, token: 'FILTER' };
const CANDIDATES = 'O(S) where S is the number of series that match the most selective label=value';
const SELECTS = {
  route: 'all',
  merge: 'concat',
  flags: ['readonly'],
  listsKeys: 'series',
  execute: readMatching,
} as const;
const HAS_LATEST = { readsOtherKeys: asksLatest, crossPartition: readWithLatest } as const;
const READS_ONE = { ...READS_KEY, ...HAS_LATEST, order: AFTER_COMPACTIONS, execute: readOne } as const;
const READS_RANGE = {
  ...READS_ONE,
  flags: ['readonly'],
  complexity: 'O(log N + K) for N chunks, and K samples in the period.',
  arguments: [KEY, ...PERIOD, OPTIONS],
} as const;
const READS_RANGES = {
  ...SELECTS,
  ...HAS_LATEST,
  complexity: `${CANDIDATES}, plus a TS.RANGE for each result.`,
  arguments: [...PERIOD, OPTIONS, FILTER],
} as const;

export const QUERY_ROWS: readonly RefusingRow[] = [
  {
    ...READS_ONE,
    id: 2109,
    name: 'ts.get',
    flags: ['readonly', 'fast'],
    summary: 'Returns the newest sample of a time series. With LATEST, a compaction returns its open bucket.',
    complexity: 'O(1). LATEST reads the samples of the open bucket.',
    arguments: [KEY, word('LATEST', { optional: true })],
  },
  {
    ...READS_RANGE,
    id: 2110,
    name: 'ts.range',
    summary:
      'Returns the samples of a time series in a period. The options are LATEST, FILTER_BY_TS, FILTER_BY_VALUE, COUNT, ' +
      'ALIGN, AGGREGATION, BUCKETTIMESTAMP and EMPTY.',
  },
  {
    ...READS_RANGE,
    id: 2111,
    name: 'ts.revrange',
    summary: 'Like TS.RANGE, with the newest sample first.',
  },
  {
    ...SELECTS,
    ...HAS_LATEST,
    id: 2113,
    name: 'ts.mget',
    summary:
      'Returns the newest sample of each matching time series. The options are LATEST, WITHLABELS and SELECTED_LABELS.',
    complexity: `${CANDIDATES}.`,
    arguments: [OPTIONS, FILTER],
  },
  {
    ...READS_RANGES,
    id: 2114,
    name: 'ts.mrange',
    summary:
      'Like TS.RANGE, for each matching time series. It also takes WITHLABELS, SELECTED_LABELS, and GROUPBY after the filter.',
  },
  {
    ...READS_RANGES,
    id: 2115,
    name: 'ts.mrevrange',
    summary: 'Like TS.MRANGE, with the newest sample first.',
  },
  {
    ...SELECTS,
    id: 2116,
    name: 'ts.queryindex',
    summary: 'Returns the keys of the time series whose labels match all expressions.',
    complexity: `${CANDIDATES}.`,
    arguments: [EXPRESSIONS],
  },
];

function readOne(context: StorageContext): Outcome | void {
  const query = new Query(context.request);
  const elements = openSeries(context, 'read');
  if (query.isLatest && series.settings.source !== undefined) return 'needs-transaction';
  writeData(context.reply, resultOf(query, '', elements, readRange(query, series.retainedTime)));
}

function readMatching({ keyspace, reply, request }: StorageContext): Outcome | void {
  const query = new Query(request);
  if (query.isLatest) return 'needs-transaction';
  const parts: ReplyData[] = [];
  let spareNumbers = MAX_RESULT_NUMBERS;
  keyspace.forEachLabelled(query.matchers.filter(isChoice), (key, elements) => {
    if (!matchesAll(query.matchers, labelsOf(elements))) return;
    if (query.listsKeys) return void parts.push([key]);
    const rows = readRange(query, series.open(elements).retainedTime, undefined, spareNumbers);
    spareNumbers -= rows.length;
    parts.push(resultOf(query, key, elements, rows));
  });
  beginParts(reply, request, parts.length);
  for (const part of parts) writeData(reply, part);
}

/** Returns the reply to a query with a key, and otherwise the part of one series. */
export function resultOf(query: Query, key: string, elements: Collection, rows: Rows): ReplyData {
  if (query.hasKey) return rowsData(fillGaps([rows], query)[0], rowWidth(query), query.isGet);
  return [key, labelBytesOf(elements).slice(), bytesOfRows(rows)];
}

function* readWithLatest(request: SpanningRequest): Steps {
  const query = new Query(request.request);
  const keys = query.hasKey ? [textOf(request.words[1])] : yield* findKeys(request, query);
  const buckets = yield* readOpenBuckets(request, keys);
  const steps = keys.map((key, nth) => readStep(request, key, 'query', buckets[nth], ...request.words));
  const replies = steps.length === 0 ? [] : yield steps;
  if (query.hasKey) return replies[0];
  // A key is locked only once it is read, so it may have been removed since it was found.
  const parts = replies.filter((reply) => !isMissing(reply));
  const head = new ReplyWriter();
  head.version = request.context.isResp3 ? 3 : 2;
  beginParts(head, request.request, parts.length);
  return parts.find(isErrorReply) ?? concatBytes([head.written(), ...parts]);
}

function* findKeys(request: SpanningRequest, { matchers }: Query): Steps<string[]> {
  const replies = yield request.stepsOnAll(['TS.QUERYINDEX', ...matchers.map(({ text }) => latin1Bytes(text))]);
  return replies.flatMap((reply) => {
    const found = decodeReply(reply);
    if (found instanceof RespError) refuse(found.message);
    return (found as Uint8Array[][]).slice(1).map(([key]) => textOf(key));
  });
}

function isMissing(reply: Uint8Array): boolean {
  return isErrorReply(reply) && [NO_KEY, WRONG_TYPE].includes(latin1Text(reply, 1, reply.length - 3));
}
