/** This gateway's slow log, and the queries that merge the logs of all gateways. */
import type { SlowLogEntry } from '#libs/commands';
import type { Clock } from '#libs/foundation/ports';
import type { GatewayOptions } from '../context/options.js';
import type { GatewayQueries, Query } from './gateway-queries.js';
import { numberAt, type Row, textAt } from './rows.js';

/** Old entries are dropped above this size, whatever `slowlog-max-len` allows. */
const MAX_LOG_BYTES = 8 * 1024 * 1024;
/** An estimate of the memory of a cell, apart from its text. */
const CELL_BYTES = 32;

export class SlowLog {
  /** Oldest first. A row holds the id, the time, the duration, the address, the description and the words. */
  private rows: Row[] = [];
  private bytes = 0;
  private nextId = 0;
  private readonly queries: Readonly<Record<'get' | 'length' | 'reset', Query>>;

  constructor(
    private readonly options: GatewayOptions,
    private readonly clock: Clock,
    queries: GatewayQueries,
  ) {
    this.queries = {
      get: queries.define('slowlog-get', (parameters) => this.newest(numberAt(parameters, 0))),
      length: queries.define('slowlog-len', () => [[this.trim()]]),
      reset: queries.define('slowlog-reset', () => {
        this.rows = [];
        this.bytes = 0;
        return [];
      }),
    };
  }

  add({ durationMicros, clientAddress, description, words }: Omit<SlowLogEntry, 'id' | 'atMs'>): void {
    const wallMs = this.clock.wallMs();
    // Gateways share no counter. In a cluster, ids follow the clock in microseconds, which orders the merged log.
    const id = this.options.mode === 'cluster' ? Math.max(this.nextId, Math.floor(wallMs * 1000)) : this.nextId;
    this.nextId = id + 1;
    const row = [id, Math.floor(wallMs), durationMicros, clientAddress, description, ...words];
    this.rows.push(row);
    this.bytes += bytesOf(row);
    this.trim();
  }

  entries(count: number, done: (entries: readonly SlowLogEntry[]) => void): void {
    const limit = Math.min(count, this.options.slowLogLength);
    this.queries.get([limit], (rows) => {
      const entries = rows.map(entryOf).toSorted((a, b) => b.id - a.id);
      done(entries.slice(0, limit));
    });
  }

  length(done: (length: number) => void): void {
    this.queries.length([], (rows) => {
      const total = rows.reduce((sum, row) => sum + numberAt(row, 0), 0);
      done(Math.min(total, this.options.slowLogLength));
    });
  }

  reset(done: (unconfirmed: readonly string[]) => void): void {
    this.queries.reset([], (_, unanswered) => done(unanswered));
  }

  private newest(count: number): Row[] {
    return this.rows.slice(Math.max(0, this.rows.length - count)).toReversed();
  }

  /** Drops the entries that exceed the limits, and returns the number that remain. */
  private trim(): number {
    const { rows } = this;
    let dropped = 0;
    while (rows.length - dropped > this.options.slowLogLength || this.bytes > MAX_LOG_BYTES) {
      this.bytes -= bytesOf(rows[dropped++]);
    }
    if (dropped > 0) rows.splice(0, dropped);
    return rows.length;
  }
}

function bytesOf(row: Row): number {
  return row.reduce<number>((sum, cell) => sum + CELL_BYTES + (typeof cell === 'string' ? cell.length : 0), 0);
}

function entryOf(row: Row): SlowLogEntry {
  return {
    id: numberAt(row, 0),
    atMs: numberAt(row, 1),
    durationMicros: numberAt(row, 2),
    clientAddress: textAt(row, 3),
    description: textAt(row, 4),
    words: row.slice(5).map(String),
  };
}
