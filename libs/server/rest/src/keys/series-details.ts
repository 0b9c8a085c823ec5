/** A summary of a time series, with few enough points to plot. */
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Words } from '../access/route-commands.js';
import { count, decimal, list, object, type Static, text } from '../http/schema.js';

export const MAX_SERIES_POINTS = 500;

export const SeriesDetails = object('A time series, if the caller may run TS.INFO and TS.RANGE.', {
  samples: count('Its samples.'),
  retention_ms: count('Its retention, or 0.'),
  labels: list(object('A label.', { name: text('Its name.'), value: text('Its value.') }), 'Its labels.'),
  bucket_ms: count('The period that each point averages.'),
  points: list(
    object('A point.', { time_ms: count('Its start.'), value: decimal('Its average.') }),
    `Up to ${MAX_SERIES_POINTS} points that cover all samples.`,
  ),
});
type SeriesDetails = Static<typeof SeriesDetails>;

export async function seriesDetails(
  key: Uint8Array,
  run: (words: Words) => Promise<RespValue>,
): Promise<SeriesDetails> {
  const info = new Map((await run(['TS.INFO', key])) as [string, RespValue][]);
  const [samples, first, last] = ['totalSamples', 'firstTimestamp', 'lastTimestamp'].map((name) =>
    Number(info.get(name)),
  );
  const bucketMs = samples <= MAX_SERIES_POINTS ? 1 : Math.ceil((last - first + 1) / MAX_SERIES_POINTS);
  const options = ['COUNT', MAX_SERIES_POINTS, 'ALIGN', first, 'AGGREGATION', 'avg', bucketMs];
  const rows = (await run(['TS.RANGE', key, ...[first, last, ...options].map(String)])) as [number, number][];
  const labels = info.get('labels') as [Uint8Array, Uint8Array][];
  return {
    samples,
    retention_ms: Number(info.get('retentionTime')),
    labels: labels.map(([name, value]) => ({ name: utf8Text(name), value: utf8Text(value) })),
    bucket_ms: bucketMs,
    points: rows.filter(([, value]) => Number.isFinite(value)).map(([time, value]) => ({ time_ms: time, value })),
  };
}
