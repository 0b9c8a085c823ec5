/** The commands that add and remove samples. */
import { latin1Text } from '#libs/foundation/kernel';
import { parseDouble, ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import type { Words } from '../blocking/blocking-form.js';
import type { Mutation } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { beginFollowUps, elementsOf } from '../cross-partition/follow-ups.js';
import { wrongArityText } from '../table/command-errors.js';
import { KEY } from '../table/argument-docs.js';
import { type ArgumentDoc, keyRange } from '../table/command-row.js';
import type { Outcome, StorageCommand } from '../table/command.js';
import {
  addSample,
  beginChange,
  changeOf,
  discardExpired,
  isIgnored,
  removalOf,
  removeSamples,
} from './change-samples.js';
import { compactionsAfter, reachesDestination } from './compaction.js';
import { createSeries } from './create-commands.js';
import type { Policy } from './definition.js';
import { parsePeriod } from './parse-query.js';
import { parseOptions, type SeriesOptions } from './parse-settings.js';
import { defineSeriesCommand, messageOf, openSeries, OPTIONS, PERIOD, WRITES_KEY } from './series-command.js';
import { MAX_TIME, NOT_A_SERIES, SERIES_TYPE, SeriesError, tsdbError } from './series-type.js';
import { series } from './series.js';
import { WordReader } from './word-reader.js';

const NO_OPTIONS: SeriesOptions = { settings: {} };
const NO_FOLLOW_UPS: readonly Words[] = [];
const SAMPLE: readonly ArgumentDoc[] = [KEY, { name: 'timestamp', type: 'string' }, { name: 'value', type: 'double' }];
const ADDS = { ...WRITES_KEY, flags: ['write', 'denyoom'], followsUp: true } as const;
const PER_SAMPLE = 'O(log N) per sample, for N chunks. Closing or changing a bucket of a rule also reads its samples.';

export const tsAdd = defineSeriesCommand({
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
});

export const tsMadd: StorageCommand = defineSeriesCommand({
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
});

export const tsIncrby = defineIncrement(2104, 'ts.incrby', 1);
export const tsDecrby = defineIncrement(2105, 'ts.decrby', -1);

export const tsDel = defineSeriesCommand({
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
      throw tsdbError(
        'When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible',
      );
    }
    const removal = removalOf(from, to);
    if (removal === undefined) return reply.integer(0);
    if (hasRules && !context.isInTransaction) return 'needs-transaction';
    if (to >= series.lastTime && !discardExpired(context)) return;
    const mutation = beginChange(keyspace, 1);
    const count = removeSamples(mutation, removal);
    mutation.assumeNoGrowth();
    if (!keyspace.mutate(mutation)) return;
    if (hasRules) beginFollowUps(reply, compactionsAfter(context, 1, removal));
    reply.integer(count);
  },
});

function defineIncrement(id: number, name: string, sign: 1 | -1): StorageCommand {
  return defineSeriesCommand({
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
        throw new SeriesError('TSDB: timestamp must be equal to or higher than the maximum existing timestamp');
      if (Number.isNaN(series.lastValue + change)) throw tsdbError('cannot increment/decrement NaN value');
      return addOne(context, mutation, time, series.lastValue + change, 'last');
    },
  });
}

function optionsFrom(request: Request, index: number): SeriesOptions {
  return index === request.count ? NO_OPTIONS : parseOptions(new WordReader(request, index));
}

function openOrCreate({ keyspace }: StorageContext, options: SeriesOptions): Mutation {
  const elements = keyspace.writeCollection(1, SERIES_TYPE);
  if (elements === undefined) throw new SeriesError(NOT_A_SERIES);
  const mutation = beginChange(keyspace, 1);
  if (elements.count === 0) createSeries(mutation, options);
  else series.open(elements);
  return mutation;
}

function addOne(
  context: StorageContext,
  mutation: Mutation,
  time: number,
  value: number,
  given?: Policy,
): Outcome | void {
  const { reply } = context;
  const policy = given ?? series.settings.policy;
  if (isIgnored(time, value, policy)) return reply.integer(series.lastTime);
  if (!context.isInTransaction && reachesDestination(time)) return 'needs-transaction';
  const followUps = store(context, 1, mutation, time, value, policy);
  if (followUps === undefined) return;
  beginFollowUps(reply, followUps);
  reply.integer(time);
}

/** Returns the follow-ups, or undefined if the keyspace has refused the change. */
function store(
  context: StorageContext,
  keyIndex: number,
  mutation: Mutation,
  time: number,
  value: number,
  policy: Policy,
): readonly Words[] | undefined {
  const change = reachesDestination(time) ? changeOf(time, time, false) : undefined;
  addSample(mutation, time, value, policy);
  if (!context.keyspace.mutate(mutation)) return undefined;
  return change === undefined ? NO_FOLLOW_UPS : compactionsAfter(context, keyIndex, change);
}

function addMany(context: StorageContext): Outcome | void {
  const { keyspace, reply, request } = context;
  if (request.count % 3 !== 1) throw new SeriesError(wrongArityText(tsMadd));
  if (!context.isInTransaction && anyReachesDestination(context)) return 'needs-transaction';
  const replyAt = reply.length;
  const results: (number | string)[] = [];
  const followUps: Words[] = [];
  let hasChanged = false;
  for (let index = 1; index < request.count; index += 3) {
    try {
      const value = valueAt(request, index + 2);
      const time = timeAt(context, index + 1);
      if (!openExisting(context, index)) throw new SeriesError(NOT_A_SERIES);
      const { policy } = series.settings;
      if (isIgnored(time, value, policy)) {
        results.push(series.lastTime);
        continue;
      }
      const more = store(context, index, beginChange(keyspace, index), time, value, policy);
      if (more === undefined && (!hasChanged || reply.length === replyAt)) return;
      // Earlier samples have been stored, so the keyspace's error is only this sample's.
      results.push(more === undefined ? latin1Text(reply.buffer, replyAt + 1, reply.length - replyAt - 3) : time);
      reply.truncate(replyAt);
      followUps.push(...(more ?? []));
      hasChanged = true;
    } catch (error) {
      results.push(messageOf(error));
    }
  }
  beginFollowUps(reply, followUps);
  reply.arrayHeader(results.length);
  for (const result of results) {
    if (typeof result === 'string') reply.error(result);
    else reply.integer(result);
  }
}

function anyReachesDestination(context: StorageContext): boolean {
  const { request, nowMs } = context;
  for (let index = 1; index < request.count; index += 3)
    if (openExisting(context, index) && reachesDestination(integerArgument(request, index + 1) ?? nowMs)) return true;
  return false;
}

function openExisting({ keyspace }: StorageContext, keyIndex: number): boolean {
  const elements = keyspace.writeCollection(keyIndex, SERIES_TYPE);
  if (elements === undefined || elements.count === 0) return false;
  series.open(elements);
  return true;
}

/** Each partition adds its own samples. */
function* addAcross(request: SpanningRequest): Steps {
  const { words, keys } = request;
  if (words.length % 3 !== 1) throw new SeriesError(wrongArityText(tsMadd));
  const groups = [...request.keysByPartition().values()];
  const replies = yield groups.map((group) =>
    request.step(group[0], [words[0], ...group.flatMap((index) => words.slice(index, index + 3))]),
  );
  const results = new Map<number, Uint8Array>();
  replies.forEach((reply, nth) => {
    const own = isErrorReply(reply) ? [] : elementsOf(reply);
    groups[nth].forEach((index, i) => results.set(index, own[i] ?? reply));
  });
  const out = new ReplyWriter();
  out.arrayHeader(keys.length);
  for (const index of keys) out.raw(results.get(index)!);
  return out.written();
}

function timeAt({ request, nowMs }: StorageContext, index: number): number {
  const time = integerArgument(request, index) ?? (argumentIs(request, index, '*') ? nowMs : MAX_TIME);
  if (time >= MAX_TIME) throw tsdbError('invalid timestamp');
  if (time < 0) throw tsdbError('invalid timestamp, must be a nonnegative integer');
  return time;
}

/** Infinities are accepted, because a sum can give one, and a feed then has to name it. */
export function valueAt(request: Request, index: number, problem = 'invalid value'): number {
  const value = parseDouble(request.buffer, request.offsets[index], request.lengths[index]);
  if (value !== undefined) return value;
  if (argumentIs(request, index, 'nan') || argumentIs(request, index, '-nan')) return Number.NaN;
  throw tsdbError(problem);
}
