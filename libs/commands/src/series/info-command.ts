/** TS.INFO key [DEBUG]. A series with links runs as a form, which leaves out those whose other end is gone. */
import { argumentBytes, argumentIs, type Request } from '../arguments/request.js';
import type { Collection } from '../context/collections.js';
import type { ReplyData } from '../context/reply-data.js';
import type { StorageContext } from '../context/storage-context.js';
import { writeFields } from '../module-types/info-fields.js';
import type { RefusingRow } from '../module-types/refusing-command.js';
import { KEY, word } from '../table/argument-docs.js';
import { Samples } from './chunk-codec.js';
import type { Rule, Settings } from './definition.js';
import { readLinked, readStep } from './link-steps.js';
import { cursor } from './sample-cursor.js';
import { AFTER_COMPACTIONS, namedData, openSeries, READS_KEY, valueText } from './series-command.js';
import { FIRST_CHUNK, labelsOf, series } from './series.js';

export const INFO_ROW: RefusingRow = {
  ...READS_KEY,
  id: 2112,
  name: 'ts.info',
  flags: ['readonly', 'fast'],
  order: AFTER_COMPACTIONS,
  readsOtherKeys: true,
  summary: 'Returns the options, labels, rules and size of a time series. DEBUG adds its chunks.',
  complexity: 'O(N) where N is the number of labels and rules, and with DEBUG that of the samples.',
  arguments: [KEY, word('DEBUG', { optional: true })],
  *crossPartition(request) {
    const { key, settings } = yield* readLinked(request, 1);
    return (yield [readStep(request, key, 'info', settings.toBytes(), ...request.words)])[0];
  },
  execute(context) {
    const elements = openSeries(context, 'read');
    if (series.settings.partners.length > 0) return 'needs-transaction';
    writeInfo(context, elements, series.settings, context.request);
  },
};

/** Describes the open series. `asked` is the TS.INFO request. */
export function writeInfo(context: StorageContext, elements: Collection, settings: Settings, asked: Request): void {
  const { keyspace, reply, request } = context;
  const { retainedTime } = series;
  const { source, rules } = settings;
  const nameOf = (rule: Rule) => (): void => reply.simple(rule.aggregator.toUpperCase());
  const isDebug = asked.count > 2 && argumentIs(asked, 2, 'debug');
  writeFields(reply, {
    totalSamples: series.count - series.countBelow(retainedTime),
    memoryUsage: () => reply.integer(keyspace.usage(1, keyspace.lookupInDatabase(1, context.database)).bytes),
    firstTimestamp: cursor.open().sampleFrom(retainedTime, 1)?.time ?? 0,
    lastTimestamp: series.lastTime,
    retentionTime: settings.retentionMs,
    chunkCount: Math.max(1, series.endRank - FIRST_CHUNK),
    chunkSize: settings.chunkSize,
    chunkType: settings.isUncompressed ? 'uncompressed' : 'compressed',
    duplicatePolicy: settings.policy,
    labels: namedData([...labelsOf(elements)]),
    sourceKey: source === undefined ? null : () => reply.bulkText(source),
    rules: namedData(rules.map((rule) => [rule.destination, rule.bucketMs, nameOf(rule), rule.alignment])),
    ignoreMaxTimeDiff: settings.ignoredMs,
    ignoreMaxValDiff: () => reply.double(valueText(settings.ignoredChange)),
    ...(isDebug && { keySelfName: argumentBytes(request, 1), Chunks: chunksData() }),
  });
}

/** The newest sample counts as a part of the last chunk. */
function chunksData(): ReplyData[] {
  const samples = new Samples();
  const { endRank } = series;
  return Array.from({ length: Math.max(1, endRank - FIRST_CHUNK) }, (_, nth) => {
    samples.count = 0;
    const size = series.decode(FIRST_CHUNK + nth, samples);
    if (FIRST_CHUNK + nth + 1 === endRank) series.decode(endRank, samples);
    const { times, count } = samples;
    const [startTimestamp, endTimestamp] = count === 0 ? [0, 0] : [times[0], times[count - 1]];
    const bytesPerSample: ReplyData = (reply) => reply.double(valueText(size / Math.max(1, count)));
    return (reply) => writeFields(reply, { startTimestamp, endTimestamp, samples: count, size, bytesPerSample });
  });
}
