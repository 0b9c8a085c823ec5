/** Throughput beside the peers, with one panel for each command and pipeline depth. */
import { unique } from '../peers/part.js';
import type { ThroughputRow } from '../peers/ratios.js';
import { labelOf, peerOf, type Versions } from '../peers/subject-names.js';
import type { ChartSpec } from './render.js';

const PANEL = { width: 210, height: { step: 19 } };
/** The axis extends beyond the longest bar to leave space for its figure. */
const AXIS_FACTOR = 1.2;

export function peersThroughputChart(rows: readonly ThroughputRow[], versions: Versions, subtitle: string): ChartSpec {
  const pipelines = unique(rows.map(({ pipeline }) => pipeline));
  return {
    title: { text: 'Throughput in thousands of operations per second', subtitle, offset: 14 },
    vconcat: (['GET', 'SET'] as const).map((command) => ({
      hconcat: pipelines.map((pipeline, column) => {
        const own = rows.filter((row) => row.command === command && row.pipeline === pipeline);
        return panel(`${command}, pipeline ${pipeline}`, own, versions, column === 0);
      }),
    })),
  };
}

function panel(title: string, rows: readonly ThroughputRow[], versions: Versions, hasLabels: boolean) {
  const values = rows.map(({ subject, opsPerSecond }) => ({
    subject: labelOf(subject, versions),
    kind: peerOf(subject) === undefined ? 'HyperCache, log on' : 'Peer',
    thousands: opsPerSecond / 1_000,
  }));
  const domain = [0, AXIS_FACTOR * Math.max(...values.map(({ thousands }) => thousands))];
  const sort = values.map(({ subject }) => subject);
  const thousands = { field: 'thousands', type: 'quantitative' } as const;
  const color = { field: 'kind', type: 'nominal', title: null, legend: { orient: 'bottom' } } as const;
  return {
    ...PANEL,
    title: { text: title, fontSize: 12, anchor: 'middle' as const, frame: 'group' as const },
    data: { values },
    encoding: {
      y: {
        field: 'subject',
        type: 'nominal' as const,
        sort,
        title: null,
        axis: { labels: hasLabels, ticks: false, labelPadding: 6, labelLimit: 0 },
      },
      x: { ...thousands, scale: { domain, nice: false }, axis: null },
    },
    layer: [
      { mark: 'bar' as const, encoding: { color } },
      {
        mark: { type: 'text' as const, align: 'left' as const, dx: 4 },
        encoding: { text: { ...thousands, format: ',.0f' } },
      },
    ],
  };
}
