import { type ReactNode, useMemo } from 'react';
import type { SeriesDetails } from '../../api/replies.js';
import { counted, formatMs } from '../../data/format.js';
import { Chart, type ChartDefinition } from '../../parts/chart.js';
import { Table } from '../../parts/layout.js';

const NUMBER = new Intl.NumberFormat('en', { maximumSignificantDigits: 5, notation: 'compact' });
const PLOT: ChartDefinition = { series: ['Value'], format: (value) => NUMBER.format(value), fitsData: true };

export function SeriesValue({ series }: { readonly series: SeriesDetails }): ReactNode {
  const { samples, retention_ms: retentionMs, bucket_ms: bucketMs, labels, points } = series;
  const data = useMemo<[number[], number[]]>(
    () => [points.map(({ time_ms }) => time_ms / 1000), points.map(({ value }) => value)],
    [points],
  );
  return (
    <>
      <p className="muted">
        {counted(samples, 'sample')}
        {retentionMs > 0 && `, kept for ${formatMs(retentionMs)}`}
        {bucketMs > 1 && `. Each point is the average of ${formatMs(bucketMs)}`}.
      </p>
      {points.length > 0 && <Chart definition={PLOT} data={data} />}
      <Table columns={['Label', 'Value']} empty="No labels.">
        {labels.map(({ name, value }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td>{value}</td>
          </tr>
        ))}
      </Table>
    </>
  );
}
