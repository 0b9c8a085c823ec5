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
const MAX_STORE_LOG_BYTES = 128 * 1024;
/** An estimate of the memory of a cell, apart from its text. */
const CELL_BYTES = 32;
/** The first cell of the row in which a gateway reports its id and its count. A query asks for it with a second parameter. */
const COUNT_ROW = -1;
/** The key of the log that has all entries. A query names its log in its third parameter. */
const WHOLE_LOG = '';

type LogQueries = Readonly<Record<'get' | 'length' | 'reset', Query>>;

export class SlowLog {
  private readonly whole = new Entries(MAX_LOG_BYTES);
  /** By {@link keyOf}. Each log has the entries of one store's confined users, so no store displaces or resets another's. */
  private readonly ofStores = new Map<string, Entries>();
  private lastMicros = 0;
  private readonly queries: Readonly<Record<'whole' | 'ofStore', LogQueries>>;

  constructor(private readonly parts: QueryParts) {
    // A gateway of release 0.8.0 would ignore the key, so a store's log has queries with other names.
    this.queries = { whole: this.define('slowlog'), ofStore: this.define('store-slowlog') };
  }

  add(entry: Omit<SlowLogEntry, 'id' | 'atMs' | 'clientName'>, ownStore: string | undefined): void {
    const { durationMicros, clientAddress, description, words } = entry;
    const { clock, options } = this.parts;
    const wallMs = clock.wallMs();
    this.lastMicros = Math.max(this.lastMicros + 1, Math.floor(wallMs * 1000));
    const row = [this.lastMicros, Math.floor(wallMs), durationMicros, clientAddress, description, ...words];
    this.whole.add(row, options.slowLogLength);
    if (ownStore !== undefined) this.logOf(this.keyOf(ownStore)).add(row, options.slowLogLength);
  }

  entries(count: number, ownStore: string | undefined, done: (entries: readonly SlowLogEntry[]) => void): void {
    const limit = Math.min(count, this.parts.options.slowLogLength);
    const key = this.keyOf(ownStore);
    this.queriesOf(key).get([limit, 1, key], (rows) => {
      const log = this.logOf(key);
      for (const row of rows) if (row[0] === COUNT_ROW) log.addCount(textAt(row, 1), numberAt(row, 2));
      const newest = rows.filter((row) => row[0] !== COUNT_ROW).toSorted(byRecency);
      const lastId = Math.max(log.total, newest.length) - 1;
      done(newest.slice(0, limit).map((row, rank) => entryOf(row, lastId - rank)));
    });
  }

  length(ownStore: string | undefined, done: (length: number) => void): void {
    const key = this.keyOf(ownStore);
    this.queriesOf(key).length([0, 0, key], (rows) => {
      const total = rows.reduce((sum, row) => sum + numberAt(row, 0), 0);
      done(Math.min(total, this.parts.options.slowLogLength));
    });
  }

  /** A reset of the whole log also empties those of the stores, because it must erase a leaked value. */
  reset(ownStore: string | undefined, done: (unconfirmed: readonly string[]) => void): void {
    const key = this.keyOf(ownStore);
    this.queriesOf(key).reset([0, 0, key], (_, unanswered) => done(unanswered));
  }

  private define(name: string): LogQueries {
    const { queries, options, member } = this.parts;
    // This names the process, so that a restarted gateway has a count of its own.
    const runId = (): string => `${options.nodeId} ${member.incarnation}`;
    return {
      get: queries.define(`${name}-get`, (parameters) => {
        const log = this.logOf(textAt(parameters, 2));
        const counts = numberAt(parameters, 1) === 1 ? [[COUNT_ROW, runId(), log.added]] : [];
        return [...counts, ...log.newest(numberAt(parameters, 0))];
      }),
      length: queries.define(`${name}-len`, (parameters) => [
        [this.logOf(textAt(parameters, 2)).trim(options.slowLogLength)],
      ]),
      reset: queries.define(`${name}-reset`, (parameters) => {
        const log = this.logOf(textAt(parameters, 2));
        for (const each of log === this.whole ? [log, ...this.ofStores.values()] : [log]) each.trim(0);
        return [];
      }),
    };
  }

  private queriesOf(key: string): LogQueries {
    return key === WHOLE_LOG ? this.queries.whole : this.queries.ofStore;
  }

  /** The key has the id, so that a new store does not inherit the log of a dropped one with its name. */
  private keyOf(ownStore: string | undefined): string {
    if (ownStore === undefined) return WHOLE_LOG;
    return `${this.parts.stores().find(({ name }) => name === ownStore)?.id} ${ownStore}`;
  }

  /** A new log removes those of stores that do not exist, which bounds their number. */
  private logOf(key: string): Entries {
    let log = key === WHOLE_LOG ? this.whole : this.ofStores.get(key);
    if (log !== undefined) return log;
    const keys = new Set(this.parts.stores().map(({ id, name }) => `${id} ${name}`));
    for (const each of this.ofStores.keys()) if (!keys.has(each)) this.ofStores.delete(each);
    log = new Entries(MAX_STORE_LOG_BYTES);
    if (keys.has(key)) this.ofStores.set(key, log);
    return log;
  }
}

class Entries {
  added = 0;
  /** The entries of all gateways so far, and the count that each has last reported. A restart does not lower the total. */
  total = 0;
  private readonly counts = new Map<string, number>();
  /** Oldest first. A row holds a unique time in microseconds, the time, the duration, the address, the description and the words. */
  private readonly rows: Row[] = [];
  private bytes = 0;

  constructor(private readonly maxBytes: number) {}

  add(row: Row, maxLength: number): void {
    this.added++;
    this.rows.push(row);
    this.bytes += bytesOf(row);
    this.trim(maxLength);
  }

  addCount(runId: string, count: number): void {
    const { counts } = this;
    const known = counts.get(runId) ?? 0;
    this.total += Math.max(0, count - known);
    counts.delete(runId);
    counts.set(runId, Math.max(known, count));
    if (counts.size > CLUSTER_LIMITS.maxNodes) counts.delete(counts.keys().next().value as string);
  }

  newest(count: number): Row[] {
    return this.rows.slice(Math.max(0, this.rows.length - count)).toReversed();
  }

  /** Drops the entries that exceed the limits, and returns the number that remain. */
  trim(maxLength: number): number {
    const { rows } = this;
    let dropped = 0;
    while (rows.length - dropped > maxLength || this.bytes > this.maxBytes) {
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
