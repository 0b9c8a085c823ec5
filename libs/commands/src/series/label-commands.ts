/** The commands that select series by their labels, in all partitions. query-parts.ts finishes their replies. */
import { concatBytes, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, RespError, ReplyWriter } from '#libs/protocol/resp';
import type { Collection } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import type { ArgumentDoc } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { type Matcher, matchesAll, parseMatcher } from './label-filter.js';
import { readOpenBuckets, readStep } from './link-steps.js';
import { asksLatest, checkMatchers, Query } from './parse-query.js';
import { beginParts, type SeriesPart, writePart } from './query-parts.js';
import { rowsOf } from './range-commands.js';
import { MAX_RESULT_NUMBERS } from './read-range.js';
import { defineSeriesCommand, OPTIONS, PERIOD } from './series-command.js';
import { NO_KEY, SeriesError, WRONG_TYPE } from './series-type.js';
import { labelBytesOf, labelsOf, series } from './series.js';
import { textAt } from './word-reader.js';

const EXPRESSIONS: ArgumentDoc = { name: 'filterExpr', type: 'string', multiple: true };
const FILTER: ArgumentDoc = { ...EXPRESSIONS, token: 'FILTER' };
const SELECTS = { route: 'all', merge: 'concat', flags: ['readonly'] } as const;
const CANDIDATES = 'O(S) where S is the number of series that match the most selective label=value';
const READS = {
  ...SELECTS,
  listsKeys: 'series',
  readsOtherKeys: asksLatest,
  crossPartition: readWithLatest,
  execute,
} as const;
const READS_RANGES = {
  ...READS,
  complexity: `${CANDIDATES}, plus a TS.RANGE for each result.`,
  arguments: [...PERIOD, OPTIONS, FILTER],
} as const;

export const tsMget = defineSeriesCommand({
  ...READS,
  id: 2113,
  name: 'ts.mget',
  summary:
    'Returns the newest sample of each matching time series. The options are LATEST, WITHLABELS and SELECTED_LABELS.',
  complexity: `${CANDIDATES}.`,
  arguments: [OPTIONS, FILTER],
});

export const tsMrange = defineSeriesCommand({
  ...READS_RANGES,
  id: 2114,
  name: 'ts.mrange',
  summary:
    'Like TS.RANGE, for each matching time series. It also takes WITHLABELS, SELECTED_LABELS, and GROUPBY after the filter.',
});

export const tsMrevrange = defineSeriesCommand({
  ...READS_RANGES,
  id: 2115,
  name: 'ts.mrevrange',
  summary: 'Like TS.MRANGE, with the newest sample first.',
});

export const tsQueryindex = defineSeriesCommand({
  ...SELECTS,
  id: 2116,
  name: 'ts.queryindex',
  listsKeys: 'series-keys',
  summary: 'Returns the keys of the time series whose labels match all expressions.',
  complexity: `${CANDIDATES}.`,
  arguments: [EXPRESSIONS],
  execute(context) {
    const { reply, request } = context;
    const matchers = Array.from({ length: request.count - 1 }, (_, i) => parseMatcher(textAt(request, 1 + i)));
    checkMatchers(matchers);
    const keys: string[] = [];
    forEachMatch(context, matchers, (key) => keys.push(key));
    reply.arrayHeader(1 + keys.length);
    reply.integer(reply.version);
    for (const key of keys) reply.bulkText(key);
  },
});

function forEachMatch(
  { keyspace }: StorageContext,
  matchers: readonly Matcher[],
  visit: (key: string, elements: Collection) => void,
): void {
  const choices = matchers.filter(({ isNegated, values }) => !isNegated && values.size > 0);
  keyspace.forEachLabelled(choices, (key, elements) => {
    if (matchesAll(matchers, labelsOf(elements))) visit(key, elements);
  });
}

function execute(context: StorageContext): Outcome | void {
  const { reply, request } = context;
  const query = new Query(request);
  if (query.isLatest) return 'needs-transaction';
  const parts: SeriesPart[] = [];
  let spareNumbers = MAX_RESULT_NUMBERS;
  forEachMatch(context, query.matchers, (key, elements) => {
    series.open(elements);
    const rows = rowsOf(query, undefined, spareNumbers);
    spareNumbers -= rows.length;
    parts.push({ key, labels: labelBytesOf(elements).slice(), rows });
  });
  beginParts(reply, request, parts.length);
  for (const part of parts) writePart(reply, part);
}

function* readWithLatest(request: SpanningRequest): Steps {
  const filter = new Query(request.request).matchers.map(({ text }) => latin1Bytes(text));
  const keys = (yield request.stepsOnAll(['TS.QUERYINDEX', ...filter])).flatMap((reply) => {
    const found = decodeReply(reply);
    if (found instanceof RespError) throw new SeriesError(found.message);
    return (found as Uint8Array[]).slice(1).map(textOf);
  });
  const buckets = yield* readOpenBuckets(request, keys);
  const steps = keys.map((key, nth) => readStep(request, key, 'query', buckets[nth], ...request.words));
  // A key is locked only once it is read, so it may have been removed since it was found.
  const parts = (steps.length === 0 ? [] : yield steps).filter((reply) => !isMissing(reply));
  const head = new ReplyWriter();
  head.version = request.context.isResp3 ? 3 : 2;
  beginParts(head, request.request, parts.length);
  return parts.find(isErrorReply) ?? concatBytes([head.written(), ...parts]);
}

function isMissing(reply: Uint8Array): boolean {
  return isErrorReply(reply) && [NO_KEY, WRONG_TYPE].includes(latin1Text(reply, 1, reply.length - 3));
}
