/** The events of LATENCY: delays of at least `latency-monitor-threshold`, with one sample per event and second. */
import { LATENCY_EVENTS, type LatencyEvent, type LatencyReset } from '#libs/commands';
import type { Query, QueryParts } from './gateway-queries.js';
import { numberAt, pairsFrom, type Row, textAt } from './rows.js';

/** As in Redis. */
const MAX_SAMPLES = 160;
/** Node ids come and go. Above this number, a new event replaces the one that was created first. */
const MAX_EVENTS = 128;

interface Series {
  maxMs: number;
  /** The longest delay by Unix second. */
  readonly samples: Map<number, number>;
}

export class LatencyEvents {
  private readonly events = new Map<string, Series>();
  private readonly queries: Readonly<Record<'all' | 'reset', Query>>;
  private tickedAtMs = Infinity;
  /** The longest delay of each event since the last tick. A request is not worth a clock read of its own. */
  private readonly pending = new Map<string, number>();

  constructor(private readonly parts: QueryParts) {
    const { queries } = parts;
    this.queries = {
      all: queries.define('latency-events', () => this.rows()),
      reset: queries.define('latency-reset', (names) => {
        this.recordPending();
        const wanted = [...this.events.keys()].filter((name) => names.length === 0 || names.includes(name));
        for (const name of wanted) this.events.delete(name);
        return wanted.map((name) => [name]);
      }),
    };
  }

  get thresholdMs(): number {
    return this.parts.options.latencyEventMs || Infinity;
  }

  onRequest(ms: number): void {
    if (ms >= this.thresholdMs) this.note(LATENCY_EVENTS.command, ms);
  }

  /** `ms` is the part of a request's time that it waited for that node. */
  onNodeDelay(nodeId: string, ms: number): void {
    if (ms >= this.thresholdMs && nodeId !== '') this.note(LATENCY_EVENTS.nodePrefix + nodeId, ms);
  }

  /** A late tick shows that the event loop was blocked. */
  tick(nowMs: number, intervalMs: number): void {
    const lateMs = nowMs - this.tickedAtMs - intervalMs;
    this.tickedAtMs = nowMs;
    if (lateMs >= this.thresholdMs) this.record(LATENCY_EVENTS.gatewayPrefix + this.parts.options.nodeId, lateMs);
    if (this.pending.size > 0) this.recordPending();
  }

  all(done: (events: readonly LatencyEvent[]) => void): void {
    this.queries.all([], (rows) => done(merge(rows)));
  }

  reset(names: readonly string[], done: (reset: LatencyReset) => void): void {
    this.queries.reset(names, (rows, unconfirmed) =>
      done({ removed: new Set(rows.map((row) => textAt(row, 0))).size, unconfirmed }),
    );
  }

  private note(name: string, ms: number): void {
    if (ms > (this.pending.get(name) ?? 0)) this.pending.set(name, ms);
  }

  private recordPending(): void {
    for (const [name, ms] of this.pending) this.record(name, ms);
    this.pending.clear();
  }

  private record(name: string, ms: number): void {
    const series = addSample(this.events, name, Math.floor(this.parts.clock.wallMs() / 1000), Math.round(ms));
    keepNewest(series.samples, MAX_SAMPLES);
    keepNewest(this.events, MAX_EVENTS);
  }

  /** A row holds the name, the maximum, and the second and length of each sample. */
  private rows(): Row[] {
    this.recordPending();
    return [...this.events].map(([name, { maxMs, samples }]) => [name, maxMs, ...[...samples].flat()]);
  }
}

function addSample(events: Map<string, Series>, name: string, second: number, ms: number): Series {
  const series = events.get(name) ?? { maxMs: 0, samples: new Map<number, number>() };
  events.set(name, series);
  series.maxMs = Math.max(series.maxMs, ms);
  series.samples.set(second, Math.max(series.samples.get(second) ?? 0, ms));
  return series;
}

function keepNewest<K>(map: Map<K, unknown>, size: number): void {
  for (const key of map.keys()) {
    if (map.size <= size) return;
    map.delete(key);
  }
}

function merge(rows: readonly Row[]): LatencyEvent[] {
  const events = new Map<string, Series>();
  for (const row of rows) {
    for (const [second, ms] of pairsFrom(row, 2)) {
      const series = addSample(events, textAt(row, 0), second, ms);
      series.maxMs = Math.max(series.maxMs, numberAt(row, 1));
    }
  }
  return [...events]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { maxMs, samples }]) => {
      const newest = [...samples].toSorted(([a], [b]) => a - b).slice(-MAX_SAMPLES);
      return { name, maxMs, samples: newest.map(([second, ms]) => ({ second, ms })) };
    });
}
