/** Sums the latency histograms of all gateways, for LATENCY HISTOGRAM and INFO latencystats. */
import type { CommandDirectory, CommandLatency } from '#libs/commands';
import type { CommandHistograms } from '../context/command-histograms.js';
import type { GatewayQueries, Query } from './gateway-queries.js';
import { pairsFrom, type Row, textAt } from './rows.js';

export class CommandLatencies {
  private readonly queries: Readonly<Record<'all' | 'reset', Query>>;

  constructor(commands: CommandDirectory, histograms: CommandHistograms, queries: GatewayQueries) {
    // A row holds the command's name, then the limit and the count of each bucket.
    const rows = (): Row[] =>
      commands
        .all()
        .map(({ id, name }) => [name, ...(histograms.byId[id]?.buckets().flat() ?? [])])
        .filter(({ length }) => length > 1);
    this.queries = {
      all: queries.define('histograms', rows),
      reset: queries.define('histograms-reset', () => {
        histograms.reset();
        return [];
      }),
    };
  }

  all(done: (latencies: readonly CommandLatency[]) => void): void {
    this.queries.all([], (rows) => done(merge(rows)));
  }

  reset(): void {
    this.queries.reset([], () => undefined);
  }
}

function merge(rows: readonly Row[]): CommandLatency[] {
  const commands = new Map<string, Map<number, number>>();
  for (const row of rows) {
    const counts = commands.get(textAt(row, 0)) ?? new Map<number, number>();
    commands.set(textAt(row, 0), counts);
    for (const [limit, count] of pairsFrom(row, 1)) counts.set(limit, (counts.get(limit) ?? 0) + count);
  }
  return [...commands].map(([name, counts]) => ({
    name,
    buckets: [...counts].toSorted(([a], [b]) => a - b).map(([limitMicros, count]) => ({ limitMicros, count })),
  }));
}
