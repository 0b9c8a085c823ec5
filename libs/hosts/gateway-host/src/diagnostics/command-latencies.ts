/** Sums the latency histograms of all gateways, for LATENCY HISTOGRAM and INFO latencystats. */
import type { CommandLatency } from '#libs/commands';
import type { Query, QueryParts } from './gateway-queries.js';
import { pairsFrom, type Row, textAt } from './rows.js';

export class CommandLatencies {
  private readonly queries: Readonly<Record<'all' | 'reset', Query>>;

  constructor({ commands, clock, statistics: { times }, queries }: QueryParts) {
    // A row holds the command's name, then the limit and the count of each bucket.
    const rows = (): Row[] => {
      times.settle(clock.monotonicMs(), true);
      return commands
        .all()
        .map(({ id, name }) => [name, ...(times.histograms[id]?.buckets().flat() ?? [])])
        .filter(({ length }) => length > 1);
    };
    this.queries = {
      all: queries.define('histograms', rows),
      reset: queries.define('histograms-reset', () => {
        times.settle(clock.monotonicMs(), true);
        times.histograms.fill(undefined);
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
