/**
 * This gateway's slow log, and the queries that merge the logs of all gateways. Monitors take the newest id for the
 * number of slow commands, but gateways share no counter. So each counts its own entries, and the merged log is numbered
 * downwards from their sum.
 */
import type { SlowLogEntry } from '#libs/commands';
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import type { Query, QueryParts } from './gateway-queries.js';
import { numberAt, type Row, textAt } from './rows.js';

/** Old entries are dropped above this size, whatever `slowlog-max-len` allows. */
const MAX_LOG_BYTES = 8 * 1024 * 1024;
/** An estimate of the memory of a cell, apart from its text. */
const CELL_BYTES = 32;
/** The first cell of the row in which a gateway reports its id and its count. A query asks for it with a second parameter. */
const COUNT_ROW = -1;

export class SlowLog {
  /** Oldest first. A row holds a unique time in microseconds, the time, the duration, the address, the description and the words. */
  private rows: Row[] = [];
  private bytes = 0;
  private lastMicros = 0;
  private added = 0;
  /** The entries of all gateways so far, and the count that each has last reported. A restart does not lower the total. */
  private total = 0;
  private readonly counts = new Map<string, number>();
  private readonly queries: Readonly<Record<'get' | 'length' | 'reset', Query>>;

  constructor(private readonly parts: QueryParts) {
    const { queries, options, member } = parts;
    // This names the process, so that a restarted gateway has a count of its own.
    const runId = (): string => `${options.nodeId} ${member.incarnation}`;
    this.queries = {
      get: queries.define('slowlog-get', (parameters) => [
        ...(numberAt(parameters, 1) === 1 ? [[COUNT_ROW, runId(), this.added]] : []),
        ...this.newest(numberAt(parameters, 0)),
      ]),
      length: queries.define('slowlog-len', () => [[this.trim()]]),
      reset: queries.define('slowlog-reset', () => {
        this.rows = [];
        this.bytes = 0;
        return [];
      }),
    };
  }

  add({ durationMicros, clientAddress, description, words }: Omit<SlowLogEntry, 'id' | 'atMs' | 'clientName'>): void {
    const wallMs = this.parts.clock.wallMs();
    this.lastMicros = Math.max(this.lastMicros + 1, Math.floor(wallMs * 1000));
    this.added++;
    const row = [this.lastMicros, Math.floor(wallMs), durationMicros, clientAddress, description, ...words];
    this.rows.push(row);
    this.bytes += bytesOf(row);
    this.trim();
  }

  entries(count: number, done: (entries: readonly SlowLogEntry[]) => void): void {
    const limit = Math.min(count, this.parts.options.slowLogLength);
    this.queries.get([limit, 1], (rows) => {
      for (const row of rows) if (row[0] === COUNT_ROW) this.addCount(textAt(row, 1), numberAt(row, 2));
      const newest = rows.filter((row) => row[0] !== COUNT_ROW).toSorted(byRecency);
      const lastId = Math.max(this.total, newest.length) - 1;
      done(newest.slice(0, limit).map((row, rank) => entryOf(row, lastId - rank)));
    });
  }

  length(done: (length: number) => void): void {
    this.queries.length([], (rows) => {
      const total = rows.reduce((sum, row) => sum + numberAt(row, 0), 0);
      done(Math.min(total, this.parts.options.slowLogLength));
    });
  }

  reset(done: (unconfirmed: readonly string[]) => void): void {
    this.queries.reset([], (_, unanswered) => done(unanswered));
  }

  private addCount(runId: string, count: number): void {
    const { counts } = this;
    const known = counts.get(runId) ?? 0;
    this.total += Math.max(0, count - known);
    counts.delete(runId);
    counts.set(runId, Math.max(known, count));
    if (counts.size > CLUSTER_LIMITS.maxNodes) counts.delete(counts.keys().next().value as string);
  }

  private newest(count: number): Row[] {
    return this.rows.slice(Math.max(0, this.rows.length - count)).toReversed();
  }

  /** Drops the entries that exceed the limits, and returns the number that remain. */
  private trim(): number {
    const { rows } = this;
    let dropped = 0;
    while (rows.length - dropped > this.parts.options.slowLogLength || this.bytes > MAX_LOG_BYTES) {
      this.bytes -= bytesOf(rows[dropped++]);
    }
    if (dropped > 0) rows.splice(0, dropped);
    return rows.length;
  }
}

function bytesOf(row: Row): number {
  return row.reduce<number>((sum, cell) => sum + CELL_BYTES + (typeof cell === 'string' ? cell.length : 0), 0);
}

/** The description names the gateway, so every gateway orders entries of the same time alike. */
function byRecency(a: Row, b: Row): number {
  return numberAt(b, 0) - numberAt(a, 0) || (textAt(a, 4) < textAt(b, 4) ? 1 : -1);
}

function entryOf(row: Row, id: number): SlowLogEntry {
  const description = textAt(row, 4);
  return {
    id,
    atMs: numberAt(row, 1),
    durationMicros: numberAt(row, 2),
    clientAddress: textAt(row, 3),
    // A name can look like a pair, so the pairs start at the last `gateway=`.
    clientName: /^(.*) gateway=/.exec(description)?.[1] ?? '',
    description,
    words: row.slice(5).map(String),
  };
}
