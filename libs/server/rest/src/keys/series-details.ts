/** A summary of a time series, with few enough points to plot. */
import { utf8Text } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Words } from '../access/route-commands.js';

export const MAX_SERIES_POINTS = 500;

export interface SeriesDetails {
  readonly samples: number;
  readonly retention_ms: number;
  readonly labels: readonly { readonly name: string; readonly value: string }[];
  readonly bucket_ms: number;
  readonly points: readonly { readonly time_ms: number; readonly value: number }[];
}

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
