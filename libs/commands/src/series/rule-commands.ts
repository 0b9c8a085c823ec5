/** The commands that create and delete compaction rules. They always run as forms, because they check other keys' links. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { isErrorReply, type SpanningRequest, type Steps } from '../cross-partition/cross-partition-form.js';
import { argumentsOf, refuse, type RefusingRow } from '../module-types/refusing-command.js';
import { WHOLE_CONNECTION } from '../table/command-order.js';
import { TWO_KEYS } from '../table/command-row.js';
import { MAX_RULES } from './definition.js';
import { endsTo, type LinkedSeries, readLinked, readSeries } from './link-steps.js';
import { parseBuckets } from './parse-query.js';
import { WRITES_KEY } from './series-command.js';
import { refuseTsdb } from './series-type.js';
import { WordReader } from './word-reader.js';

const NO_RULE = 'ERR TSDB: compaction rule does not exist';
const KEYS = argumentsOf('key', 'sourceKey', 'destKey');
const CHANGES_RULE = {
  ...WRITES_KEY,
  keys: TWO_KEYS,
  flags: ['write', 'fast'],
  order: WHOLE_CONNECTION,
  readsOtherKeys: true,
  complexity: 'O(N) where N is the number of rules of the source.',
  execute: () => 'needs-transaction' as const,
} as const;

export const RULE_ROWS: readonly RefusingRow[] = [
  {
    ...CHANGES_RULE,
    id: 2107,
    name: 'ts.createrule',
    summary: 'Makes a time series store the aggregated buckets of another one.',
    differences: 'The keys may be in any partitions.',
    arguments: [
      ...KEYS,
      { name: 'aggregator', type: 'string', token: 'AGGREGATION' },
      { name: 'bucketDuration', type: 'integer' },
      { name: 'alignTimestamp', type: 'integer', optional: true },
    ],
    *crossPartition(request) {
      const words = new WordReader(request.request, 3);
      if (words.keyword() !== 'aggregation') refuseTsdb("Couldn't parse AGGREGATION");
      const { aggregators, bucketMs } = parseBuckets(words);
      const alignment = words.hasMore ? words.integer("Couldn't parse alignTimestamp") : 0;
      if (alignment < 0 || words.hasMore) refuseTsdb("Couldn't parse alignTimestamp");
      if (aggregators.length > 1) refuseTsdb('Unknown aggregation type');
      const [source, target] = [yield* readLinked(request, 1), yield* readLinked(request, 2)];
      if (source.key === target.key) refuseTsdb('the source key and destination key should be different');
      if (source.settings.source !== undefined) refuseTsdb('the source key already has a source rule');
      if (target.settings.rules.length > 0) refuseTsdb('the destination key already has a dst rule');
      if (target.settings.source !== undefined) refuseTsdb('the destination key already has a src rule');
      if (source.settings.rules.length === MAX_RULES) refuseTsdb(`a series has at most ${MAX_RULES} rules`);
      const [aggregator] = aggregators;
      const rule = { destination: target.key, aggregator, bucketMs, alignment, skippedTime: source.lastTime };
      source.settings.rules = [...source.settings.rules, rule];
      target.settings.source = source.key;
      return yield* storeLinks(request, [source, target]);
    },
  },
  {
    ...CHANGES_RULE,
    id: 2108,
    name: 'ts.deleterule',
    summary: 'Removes a compaction rule. The destination keeps its samples.',
    arguments: KEYS,
    *crossPartition(request) {
      // One end is enough, because UNDO of the other key's removal would resume the rule.
      const [from, to] = request.words.slice(1).map(textOf);
      const ends = yield* readSeries(request, [from, to]);
      const linked = [...endsTo(to, true, ends.slice(0, 1)), ...endsTo(from, false, ends.slice(1))];
      for (const end of linked) end.settings.mapLinks((key) => (key === from || key === to ? undefined : key));
      if (linked.length > 0) return yield* storeLinks(request, linked);
      refuse(ends.find((end) => end instanceof RespError)?.message ?? NO_RULE);
    },
  },
];

function* storeLinks(request: SpanningRequest, ends: readonly LinkedSeries[]): Steps {
  const replies = yield ends.map(({ key, settings }) => {
    const event = `${request.command.name}:${key === textOf(request.words[1]) ? 'src' : 'dest'}`;
    return request.otherStep(latin1Bytes(key), ['HC.TSWRITE', latin1Bytes(key), 'settings', settings.toBytes(), event]);
  });
  return replies.find(isErrorReply) ?? replies[0];
}
