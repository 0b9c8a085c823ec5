/** The tables and targets of the library suite. */
import { atLeast, below, type Demand } from '../lib/demands.js';
import { median, relativeSpread } from '../lib/statistics.js';
import { formatCount, formatFixed, formatPercent, formatRatio, formatTable, left, right } from '../lib/table.js';
import type { Rates } from './measure-rates.js';
import type { Staleness } from './measure-staleness.js';
import { OURS, OURS_BY_REFERENCE } from './subjects.js';

const MEMORY_RATIO = 0.8;
const STALENESS_MS = 10;

export interface Measurement {
  readonly memory: Rates;
  readonly l1: Rates;
  readonly staleness: Readonly<Record<string, Staleness>>;
}

const formatMs = (value: number): string => `${formatFixed(value, 2)} ms`;

/** The median of the ratios within each round. */
function ratio(rates: Rates[string], subject: string, peer: string): number {
  return median(rates[subject].map((rate, round) => rate / rates[peer][round]));
}

/** Memory is judged with `values: 'reference'`, which stores and returns the object itself, as lru-cache does. */
export function demandsOf({ memory, l1, staleness }: Measurement): Demand[] {
  const memoryDemands = Object.entries(memory).map(([workload, rates]) => {
    const what = `memory ${workload}, by reference / lru-cache`;
    return atLeast(what, ratio(rates, OURS_BY_REFERENCE, 'lru-cache'), MEMORY_RATIO, formatRatio);
  });
  const l1Demands = Object.entries(l1).flatMap(([workload, rates]) =>
    ['bentocache', 'cache-manager'].map((peer): Demand => {
      const value = ratio(rates, OURS, peer);
      const demanded = `> ${formatRatio(1)}`;
      return { what: `L1 ${workload} / ${peer}`, measured: formatRatio(value), demanded, isMet: value > 1 };
    }),
  );
  const stalenessDemands = Object.entries(staleness).map(([backend, { medianMs }]) =>
    below(`median L1 staleness on ${backend}`, medianMs, STALENESS_MS, formatMs),
  );
  return [...memoryDemands, ...l1Demands, ...stalenessDemands];
}

export function reportText({ memory, l1, staleness }: Measurement): string {
  const stalenessTable = formatTable(
    [left('L1 staleness'), right('median'), right('p99'), right('max')],
    Object.entries(staleness).map(([name, { medianMs, p99Ms, maxMs }]) => [
      name,
      ...[medianMs, p99Ms, maxMs].map(formatMs),
    ]),
  );
  return [ratesTable('memory', memory), ratesTable('L1 hits', l1), stalenessTable].join('\n\n');
}

function ratesTable(title: string, rates: Rates): string {
  const rows = Object.entries(rates).flatMap(([workload, subjects]) =>
    Object.entries(subjects).map(([name, rounds]) => [
      workload,
      name,
      formatCount(median(rounds)),
      formatPercent(relativeSpread(rounds), 0),
    ]),
  );
  return formatTable([left(title), left('subject'), right('calls/s'), right('spread')], rows);
}
