/** Latency percentiles under an open-loop load, with one panel for each rate. */
import { formatCount } from '../lib/table.js';
import type { OpenLoopRow } from '../peers/latency-rows.js';
import { unique } from '../peers/part.js';
import { labelOf, type Versions } from '../peers/subject-names.js';
import type { ChartSpec } from './render.js';

const PANEL = { width: 520, height: { step: 19 } };
const PERCENTILES = { p50: 'p50Ms', p99: 'p99Ms', 'p99.9': 'p999Ms' } as const;
const TICKS_MS = [0.01, 0.1, 1, 10, 100, 1_000, 10_000];

export function peersLatencyChart(rows: readonly OpenLoopRow[], versions: Versions, subtitle: string): ChartSpec {
  return {
    title: { text: 'Latency of GET, SET and DELETE under an open-loop load', subtitle, offset: 14 },
    vconcat: unique(rows.map(({ perSecond }) => perSecond)).map((perSecond) => {
      const own = rows.filter((row) => row.perSecond === perSecond);
      return panel(`${formatCount(perSecond)} requests per second`, own, versions);
    }),
    resolve: { scale: { x: 'shared' } },
  };
}

function rowLabel({ subject, subjectKeptUp, generatorKeptUp }: OpenLoopRow, versions: Versions): string {
  const label = labelOf(subject, versions);
  if (!subjectKeptUp) return `${label} (rate not sustained)`;
  return generatorKeptUp ? label : `${label} (generator late)`;
}

function panel(title: string, rows: readonly OpenLoopRow[], versions: Versions) {
  const values = rows.flatMap((row) =>
    Object.entries(PERCENTILES).map(([percentile, field]) => ({
      subject: rowLabel(row, versions),
      percentile,
      ms: row.latency.all[field],
    })),
  );
  const sort = unique(values.map(({ subject }) => subject));
  const percentile = { field: 'percentile', type: 'nominal', title: null } as const;
  return {
    ...PANEL,
    title: { text: title, fontSize: 12, anchor: 'middle' as const, frame: 'group' as const },
    data: { values },
    mark: { type: 'point' as const, filled: true, size: 70, opacity: 1 },
    encoding: {
      y: { field: 'subject', type: 'nominal' as const, sort, title: null, axis: { grid: true, labelLimit: 0 } },
      x: {
        field: 'ms',
        type: 'quantitative' as const,
        title: 'milliseconds',
        scale: { type: 'log' as const },
        axis: { values: TICKS_MS, format: ',~f' },
      },
      color: percentile,
      shape: percentile,
    },
  };
}
