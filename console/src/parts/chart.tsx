/** A time series chart, drawn by uPlot. */
import { type ReactNode, useEffect, useRef } from 'react';
import uPlot from 'uplot';

const HEIGHT_PX = 130;
const MIN_WINDOW_SECONDS = 60;
/** A canvas cannot use CSS variables, so these colours are readable in both themes. */
const LINE_COLORS = ['#3b7ddd', '#d9730d'];
const AXIS = { stroke: '#7a8494', grid: { stroke: '#7a849426', width: 1 }, ticks: { show: false } };

/** A constant: the chart is created again when its definition changes. */
export interface ChartDefinition {
  readonly series: readonly string[];
  readonly format: (value: number) => string;
  /** The top of the axis. By default it follows the data. */
  readonly max?: number;
  /** For data of any sign and age: the axis need not start at 0, and the times have dates. */
  readonly fitsData?: boolean;
}

interface ChartProps {
  readonly definition: ChartDefinition;
  /** Unix seconds, then one array per series. */
  readonly data: uPlot.AlignedData;
}

export function Chart({ definition, data }: ChartProps): ReactNode {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  useEffect(() => {
    const element = container.current!;
    const created = new uPlot(optionsOf(definition, element.clientWidth), [[]], element);
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT_PX }));
    observer.observe(element);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [definition]);
  useEffect(() => plot.current?.setData(data), [data]);
  return <div ref={container} className="chart" />;
}

/** Reads the data itself, because uPlot widens the range of a single sample to years. */
function timeRange({ data: [times] }: uPlot): uPlot.Range.MinMax {
  const last = times[times.length - 1] ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - MIN_WINDOW_SECONDS), last];
}

/** A value between two gaps has no line, so it is drawn as a point. */
function isolatedPoints({ data }: uPlot, series: number): number[] {
  const values = Array.from<number | null | undefined>(data[series] ?? []);
  return [...values.keys()].filter((i) => values[i] != null && values[i - 1] == null && values[i + 1] == null);
}

function optionsOf({ series, format, max, fitsData = false }: ChartDefinition, width: number): uPlot.Options {
  const clock = (seconds: number): string =>
    new Date(seconds * 1000)[fitsData ? 'toLocaleString' : 'toLocaleTimeString']('sv');
  return {
    width,
    height: HEIGHT_PX,
    padding: [8, fitsData ? 64 : 24, 0, 0],
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { range: timeRange },
      y: fitsData ? {} : { range: (_, _low, high) => [0, max ?? (high * 1.15 || 1)] },
    },
    axes: [
      { ...AXIS, size: 24, space: fitsData ? 160 : 75, values: (_, ticks) => ticks.map(clock) },
      { ...AXIS, size: 62, space: 24, values: (_, ticks) => ticks.map(format) },
    ],
    series: [
      { class: 'unseen' },
      ...series.map((label, index): uPlot.Series => ({
        label,
        stroke: LINE_COLORS[index],
        fill: series.length === 1 && !fitsData ? `${LINE_COLORS[index]}22` : undefined,
        width: 1.5,
        points: { show: false, size: 4, fill: LINE_COLORS[index], filter: isolatedPoints },
        value: (_, value) => (value == null ? '' : format(value)),
      })),
    ],
  };
}
