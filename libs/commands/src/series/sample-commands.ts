/** The commands that add and remove samples. */
import { concatBytes, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import type { Words } from '../blocking/blocking-form.js';
import type { Mutation } from '../context/collections.js';
import { type ReplyData, writeData } from '../context/reply-data.js';
import type { StorageContext } from '../context/storage-context.js';
import { isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { beginFollowUps, elementsOf } from '../cross-partition/follow-ups.js';
import { doubleArgument } from '../geo/geo-values.js';
import { messageOf, refuse, type RefusingRow, WRONG_ARITY } from '../module-types/refusing-command.js';
import { KEY } from '../table/argument-docs.js';
import { type ArgumentDoc, keyRange } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { addSample, beginChange, changeOf, isIgnored, removalOf, removePeriod } from './change-samples.js';
import { compactionsAfter, reachesDestination } from './compaction.js';
import { parsePeriod } from './parse-query.js';
import { parseOptions, type SeriesOptions } from './parse-settings.js';
import { openExisting, openSeries, OPTIONS, PERIOD, WRITES_KEY } from './series-command.js';
import { MAX_TIME, NOT_A_SERIES, refuseTsdb, SERIES_TYPE } from './series-type.js';
import { series } from './series.js';
import { WordReader } from './word-reader.js';

const NO_OPTIONS: SeriesOptions = { settings: {} };
/** The follow-ups of the current command. */
const followUps: Words[] = [];
const SAMPLE: readonly ArgumentDoc[] = [KEY, { name: 'timestamp', type: 'string' }, { name: 'value', type: 'double' }];
const ADDS = { ...WRITES_KEY, flags: ['write', 'denyoom'], followsUp: true } as const;
const PER_SAMPLE = 'O(log N) per sample, for N chunks. Closing or changing a bucket of a rule also reads its samples.';

export const SAMPLE_ROWS: readonly RefusingRow[] = [
  {
    ...ADDS,
    id: 2102,
    name: 'ts.add',
    summary: 'Adds a sample to a time series. A missing series is created with the options of TS.CREATE.',
    complexity: PER_SAMPLE,
    differences: 'Timestamps are below 2^53 - 1.',
    arguments: [...SAMPLE, OPTIONS],
    execute(context) {
      const value = valueAt(context.request, 3);
      const time = timeAt(context, 2);
      const options = optionsFrom(context.request, 4);
      return addOne(context, openOrCreate(context, options), time, value, options.onDuplicate);
    },
  },
  {
    ...ADDS,
    id: 2103,
    name: 'ts.madd',
    keys: keyRange(1, -1, 3),
    crossPartition: addAcross,
    summary: 'Adds samples to existing time series, and returns a timestamp or an error for each.',
    complexity: PER_SAMPLE,
    arguments: [{ name: 'ktv', type: 'block', multiple: true, arguments: SAMPLE }],
    notifications: { stored: 'ts.add' },
    execute: addMany,
  },
  incrementRow(2104, 'ts.incrby', 1),
  incrementRow(2105, 'ts.decrby', -1),
  {
    ...WRITES_KEY,
    id: 2106,
    name: 'ts.del',
    flags: ['write'],
    followsUp: true,
    summary: 'Removes the samples of a time series between two timestamps, and returns their number.',
    complexity: 'O(N) where N is the number of removed samples.',
    arguments: [KEY, ...PERIOD],
    execute(context) {
      const { keyspace, reply, request } = context;
      const [from, to] = parsePeriod(new WordReader(request, 2));
      openSeries(context, 'write');
      const hasRules = series.settings.rules.length > 0;
      if (hasRules && from < series.retainedTime) {
        refuseTsdb(
          'When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible',
        );
      }
      const removal = removalOf(from, to);
      if (removal === undefined) return reply.integer(0);
      if (hasRules && !context.isInTransaction) return 'needs-transaction';
      const count = removePeriod(keyspace, removal);
      if (count === undefined) return;
      if (hasRules) beginFollowUps(reply, compactionsAfter(context, 1, removal));
      reply.integer(count);
    },
  },
];

function incrementRow(id: number, name: string, sign: 1 | -1): RefusingRow {
  return {
    ...ADDS,
    id,
    name,
    summary: `${sign === 1 ? 'Adds to' : 'Subtracts from'} the newest value of a time series, and stores the result at the current time or at TIMESTAMP.`,
    complexity: PER_SAMPLE,
    arguments: [KEY, { name: 'value', type: 'double' }, OPTIONS],
    execute(context) {
      const change = sign * valueAt(context.request, 2, 'invalid increase/decrease value');
      const options = optionsFrom(context.request, 3);
      const time = options.timeIndex === undefined ? context.nowMs : timeAt(context, options.timeIndex);
      const mutation = openOrCreate(context, options);
      if (time < series.lastTime)
        refuse('TSDB: timestamp must be equal to or higher than the maximum existing timestamp');
      if (Number.isNaN(series.lastValue + change)) refuseTsdb('cannot increment/decrement NaN value');
      return addOne(context, mutation, time, series.lastValue + change, 'last');
    },
  };
}

function optionsFrom(request: Request, index: number): SeriesOptions {
  return index === request.count ? NO_OPTIONS : parseOptions(new WordReader(request, index));
}

function openOrCreate({ keyspace }: StorageContext, options: SeriesOptions): Mutation {
  const elements = keyspace.writeCollection(1, SERIES_TYPE) ?? refuse(NOT_A_SERIES);
  const mutation = beginChange(keyspace, 1);
  if (elements.count === 0) series.create(mutation, options.settings, options.labels);
  else series.open(elements);
  return mutation;
}

function addOne(
  context: StorageContext,
  mutation: Mutation,
  time: number,
  value: number,
  policy = series.settings.policy,
): Outcome | void {
  const { reply } = context;
  if (isIgnored(time, value, policy)) return reply.integer(series.lastTime);
  if (!context.isInTransaction && reachesDestination(time)) return 'needs-transaction';
  if (followUps.length > 0) followUps.length = 0;
  if (!store(context, 1, mutation, time, value, policy)) return;
  beginFollowUps(reply, followUps);
  reply.integer(time);
}

/** Adds to `followUps`. Returns false if the keyspace has refused the change. */
function store(
  context: StorageContext,
  keyIndex: number,
  mutation: Mutation,
  time: number,
  value: number,
  policy = series.settings.policy,
): boolean {
  const change = reachesDestination(time) ? changeOf(time, time, false) : undefined;
  addSample(mutation, time, value, policy);
  if (!context.keyspace.mutate(mutation)) return false;
  if (change !== undefined) followUps.push(...compactionsAfter(context, keyIndex, change));
  return true;
}

function addMany(context: StorageContext): Outcome | void {
  const { keyspace, reply, request } = context;
  if (request.count % 3 !== 1) refuse(WRONG_ARITY);
  if (!context.isInTransaction && anyReachesDestination(context)) return 'needs-transaction';
  const replyAt = reply.length;
  const results: ReplyData[] = [];
  let hasChanged = false;
  followUps.length = 0;
  for (let index = 1; index < request.count; index += 3) {
    try {
      const value = valueAt(request, index + 2);
      const time = timeAt(context, index + 1);
      if (!openExisting(keyspace, index)) refuse(NOT_A_SERIES);
      const isDropped = isIgnored(time, value, series.settings.policy);
      if (!isDropped && !store(context, index, beginChange(keyspace, index), time, value)) {
        if (!hasChanged || reply.length === replyAt) return;
        // Earlier samples have been stored, so the keyspace's error is only this sample's.
        refuse(latin1Text(reply.buffer, replyAt + 1, reply.length - replyAt - 3));
      }
      results.push(isDropped ? series.lastTime : time);
      hasChanged ||= !isDropped;
    } catch (error) {
      const text = messageOf(error);
      results.push(() => reply.error(text));
      reply.length = replyAt;
    }
  }
  beginFollowUps(reply, followUps);
  writeData(reply, results);
}

function anyReachesDestination({ keyspace, request, nowMs }: StorageContext): boolean {
  for (let index = 1; index < request.count; index += 3)
    if (openExisting(keyspace, index) && reachesDestination(integerArgument(request, index + 1) ?? nowMs)) return true;
  return false;
}

/** Each partition adds its own samples. */
function* addAcross(request: SpanningRequest): Steps {
  const { words, keys } = request;
  if (words.length % 3 !== 1) refuse(WRONG_ARITY);
  const groups = [...request.keysByPartition().values()];
  const replies = yield groups.map((group) =>
    request.step(group[0], [words[0], ...group.flatMap((index) => words.slice(index, index + 3))]),
  );
  const results = new Map<number, Uint8Array>();
  replies.forEach((reply, nth) => {
    const own = isErrorReply(reply) ? [] : elementsOf(reply);
    groups[nth].forEach((index, i) => results.set(index, own[i] ?? reply));
  });
  return concatBytes([latin1Bytes(`*${keys.length}\r\n`), ...keys.map((index) => results.get(index)!)]);
}

function timeAt({ request, nowMs }: StorageContext, index: number): number {
  const time = integerArgument(request, index) ?? (argumentIs(request, index, '*') ? nowMs : MAX_TIME);
  if (time >= MAX_TIME) refuseTsdb('invalid timestamp');
  if (time < 0) refuseTsdb('invalid timestamp, must be a nonnegative integer');
  return time;
}

/** Infinities are accepted, because a sum can give one, and a feed then has to name it. */
export function valueAt(request: Request, index: number, problem = 'invalid value'): number {
  const isNaN = argumentIs(request, index, 'nan') || argumentIs(request, index, '-nan');
  return isNaN ? Number.NaN : (doubleArgument(request, index) ?? refuseTsdb(problem));
}
