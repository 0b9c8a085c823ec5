/** The commands that read the samples of one series. */
import type { ReplyWriter } from '#libs/protocol/resp';
import type { StorageContext } from '../context/storage-context.js';
import type { SpanningRequest, Steps } from '../cross-partition/cross-partition-form.js';
import { KEY } from '../table/argument-docs.js';
import type { Outcome } from '../table/command.js';
import type { Sample } from './aggregators.js';
import { readOpenBuckets, readStep } from './link-steps.js';
import { asksLatest, Query } from './parse-query.js';
import { fillGaps, readRange, type Rows, rowWidth } from './read-range.js';
import {
  AFTER_COMPACTIONS,
  defineSeriesCommand,
  openSeries,
  OPTIONS,
  PERIOD,
  READS_KEY,
  writeRows,
} from './series-command.js';
import { series } from './series.js';
import { textAt } from './word-reader.js';

const READS = {
  ...READS_KEY,
  order: AFTER_COMPACTIONS,
  readsOtherKeys: asksLatest,
  crossPartition: readWithLatest,
  execute,
} as const;
const READS_RANGE = {
  ...READS,
  flags: ['readonly'],
  complexity: 'O(log N + K) for N chunks, and K samples in the period.',
  arguments: [KEY, ...PERIOD, OPTIONS],
} as const;

export const tsGet = defineSeriesCommand({
  ...READS,
  id: 2109,
  name: 'ts.get',
  flags: ['readonly', 'fast'],
  summary: 'Returns the newest sample of a time series. With LATEST, a compaction returns its open bucket.',
  complexity: 'O(1). LATEST reads the samples of the open bucket.',
  arguments: [KEY, { name: 'latest', type: 'pure-token', token: 'LATEST', optional: true }],
});

export const tsRange = defineSeriesCommand({
  ...READS_RANGE,
  id: 2110,
  name: 'ts.range',
  summary:
    'Returns the samples of a time series in a period. The options are LATEST, FILTER_BY_TS, FILTER_BY_VALUE, COUNT, ' +
    'ALIGN, AGGREGATION, BUCKETTIMESTAMP and EMPTY.',
});

export const tsRevrange = defineSeriesCommand({
  ...READS_RANGE,
  id: 2111,
  name: 'ts.revrange',
  summary: 'Like TS.RANGE, with the newest sample first.',
});

function execute(context: StorageContext): Outcome | void {
  const query = new Query(context.request);
  openSeries(context, 'read');
  if (query.isLatest && series.settings.source !== undefined) return 'needs-transaction';
  writeRange(context.reply, query);
}

function* readWithLatest(request: SpanningRequest): Steps {
  const key = textAt(request.request, 1);
  const [bucket] = yield* readOpenBuckets(request, [key]);
  return (yield [readStep(request, key, 'query', bucket, ...request.words)])[0];
}

/** Reads the open series. */
export function rowsOf(query: Query, latest?: Sample, maxNumbers?: number): Rows {
  return readRange({ series, earliest: series.retainedTime, latest }, query, maxNumbers);
}

export function writeRange(reply: ReplyWriter, query: Query, latest?: Sample): void {
  writeRows(reply, fillGaps([rowsOf(query, latest)], query)[0], rowWidth(query), query.isGet);
}
