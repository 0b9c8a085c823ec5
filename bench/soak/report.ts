/** The tables and demands of a soak run. */
import { atLeast, type Demand, none } from '../lib/demands.js';
import { formatCount, formatFixed, formatMebibytes, formatTable, left, right } from '../lib/table.js';
import { GAUGES, type Unit } from './gauges.js';
import type { SoakMeasurement } from './measure-soak.js';
import type { ActivityCounts, LoadResult } from './mixed-load.js';
import type { Trend } from './verdict.js';

export const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  bytes: formatMebibytes,
  count: formatCount,
  ms: (value) => `${formatFixed(value, 1)} ms`,
};

export function reportSoak({ load }: SoakMeasurement, trends: readonly Trend[]): string {
  const failures = load.failures.length === 0 ? [] : [['first failures:', ...load.failures].join('\n  ')];
  return [loadTable(load), ...failures, trendsTable(trends)].join('\n\n');
}

export function soakDemands({ load, checkpoints }: SoakMeasurement, trends: readonly Trend[]): Demand[] {
  return [
    none('quantities that grow', trends.filter(({ isGrowing }) => isGrowing).length),
    none('errors', totalOf(load, 'errors')),
    none('wrong values', totalOf(load, 'wrongValues')),
    none('activities that never ran', load.activities.filter(({ rounds }) => rounds === 0).length),
    atLeast('checkpoints per storage node after the warm-up', checkpoints, 1, formatCount),
  ];
}

function totalOf({ activities }: LoadResult, count: Exclude<keyof ActivityCounts, 'name'>): number {
  return activities.reduce((sum, counts) => sum + counts[count], 0);
}

function loadTable(load: LoadResult): string {
  const row = (name: string, commands: number, errors: number, wrongValues: number): string[] => [
    name,
    ...[commands, commands / load.seconds, errors, wrongValues].map(formatCount),
  ];
  return formatTable(
    [left('load'), right('commands'), right('per second'), right('errors'), right('wrong values')],
    [
      ...load.activities.map(({ name, commands, errors, wrongValues }) => row(name, commands, errors, wrongValues)),
      row('all', totalOf(load, 'commands'), totalOf(load, 'errors'), totalOf(load, 'wrongValues')),
    ],
  );
}

function trendsTable(trends: readonly Trend[]): string {
  const rows = trends.map(({ process, gauge, floors, steadyRise, isGrowing }) => {
    const { title, unit, allowance } = GAUGES[gauge];
    const figures = [floors[0], floors[floors.length - 1], steadyRise, allowance].map(FORMATS[unit]);
    return [process, title, ...figures, isGrowing ? 'GROWS' : ''];
  });
  const figures = ['first floor', 'last floor', 'steady rise', 'allowed'].map(right);
  return formatTable([left('process'), left('quantity'), ...figures, left('')], rows);
}
