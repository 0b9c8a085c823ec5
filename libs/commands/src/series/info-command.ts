/** TS.INFO key [DEBUG]. A series with links runs as a form, which leaves out those whose other end is gone. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentIs, type Request } from '../arguments/request.js';
import type { Collection } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { type Fields, writeFields } from '../module-types/info-fields.js';
import { KEY } from '../table/argument-docs.js';
import { Samples } from './chunk-codec.js';
import type { Rule, Settings } from './definition.js';
import { readLinked, readStep } from './link-steps.js';
import { SampleCursor } from './sample-cursor.js';
import {
  AFTER_COMPACTIONS,
  defineSeriesCommand,
  openSeries,
  READS_KEY,
  valueText,
  writeLabels,
} from './series-command.js';
import { FIRST_CHUNK, labelsOf, series } from './series.js';
import { textAt } from './word-reader.js';

export const tsInfo = defineSeriesCommand({
  ...READS_KEY,
  id: 2112,
  name: 'ts.info',
  flags: ['readonly', 'fast'],
  order: AFTER_COMPACTIONS,
  readsOtherKeys: true,
  summary: 'Returns the options, labels, rules and size of a time series. DEBUG adds its chunks.',
  complexity: 'O(N) where N is the number of labels and rules, and with DEBUG that of the samples.',
  arguments: [KEY, { name: 'debug', type: 'pure-token', token: 'DEBUG', optional: true }],
  *crossPartition(request) {
    const { key, settings } = yield* readLinked(request, 1);
    return (yield [readStep(request, key, 'info', settings.toBytes(), ...request.words)])[0];
  },
  execute(context) {
    const elements = openSeries(context, 'read');
    if (series.settings.partners.length > 0) return 'needs-transaction';
    writeInfo(context, elements, series.settings, context.request);
  },
});

/** Describes the open series. `asked` is the TS.INFO request. */
export function writeInfo(context: StorageContext, elements: Collection, settings: Settings, asked: Request): void {
  const { keyspace, reply, request } = context;
  const { retainedTime } = series;
  const { source } = settings;
  const labels = labelsOf(elements);
  const isDebug = asked.count > 2 && argumentIs(asked, 2, 'debug');
  const chunks = isDebug ? chunksOf(reply) : [];
  const writeChunks = (): void => {
    reply.arrayHeader(chunks.length);
    for (const chunk of chunks) writeFields(reply, chunk);
  };
  writeFields(reply, {
    totalSamples: series.count - series.countBelow(retainedTime),
    memoryUsage: () => reply.integer(keyspace.usage(1, keyspace.lookupInDatabase(1, context.database)).bytes),
    firstTimestamp: new SampleCursor().open(series).sampleFrom(retainedTime, 1)?.time ?? 0,
    lastTimestamp: series.lastTime,
    retentionTime: settings.retentionMs,
    chunkCount: Math.max(1, series.endRank - FIRST_CHUNK),
    chunkSize: settings.chunkSize,
    chunkType: settings.isUncompressed ? 'uncompressed' : 'compressed',
    duplicatePolicy: settings.policy,
    labels: () => writeLabels(reply, labels),
    sourceKey: () => (source === undefined ? reply.nullBulk() : reply.bulkText(source)),
    rules: () => writeRules(reply, settings.rules),
    ignoreMaxTimeDiff: settings.ignoredMs,
    ignoreMaxValDiff: () => reply.double(valueText(settings.ignoredChange)),
    ...(isDebug && { keySelfName: () => reply.bulkText(textAt(request, 1)), Chunks: writeChunks }),
  });
}

/** The newest sample counts as a part of the last chunk. */
function chunksOf(reply: ReplyWriter): Fields[] {
  const samples = new Samples();
  const { endRank } = series;
  return Array.from({ length: Math.max(1, endRank - FIRST_CHUNK) }, (_, nth) => {
    samples.count = 0;
    const size = series.decode(FIRST_CHUNK + nth, samples);
    if (FIRST_CHUNK + nth + 1 === endRank) series.decode(endRank, samples);
    const { times, count } = samples;
    const [startTimestamp, endTimestamp] = count === 0 ? [0, 0] : [times[0], times[count - 1]];
    const bytesPerSample = (): void => reply.double(valueText(size / Math.max(1, count)));
    return { startTimestamp, endTimestamp, samples: count, size, bytesPerSample };
  });
}

function writeRules(reply: ReplyWriter, rules: readonly Rule[]): void {
  if (reply.version === 3) reply.mapHeader(rules.length);
  else reply.arrayHeader(rules.length);
  for (const { destination, bucketMs, aggregator, alignment } of rules) {
    if (reply.version === 2) reply.arrayHeader(4);
    reply.bulkText(destination);
    if (reply.version === 3) reply.arrayHeader(3);
    reply.integer(bucketMs);
    reply.simple(aggregator.toUpperCase());
    reply.integer(alignment);
  }
}
