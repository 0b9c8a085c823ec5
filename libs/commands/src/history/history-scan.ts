/**
 * HISTORY-SCAN cursor [MATCH pattern] [FROM time] [UNTIL time] [USER name] [ADDR ip[:port]] [NAME client] [COUNT n]: lists the
 * changes in the connection's database. A cursor is a partition, and a position in it. A position contains a key, so a
 * page ends only after a change that the user may see, or between partitions.
 */
import { CURSOR_PREFIX_SPAN, latin1Text, type Task } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { inParallel, type Procedure, type WriteReply } from '../context/procedure.js';
import { fail, failWith } from '../context/replies.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { AUTHOR_ARGUMENTS, ChangeOptions, FILTER_OPTIONS } from './change-options.js';
import { MAX_CHANGES, MAX_FLUSHES } from './hc-changes.js';
import { writeData } from '../context/reply-data.js';

const DEFAULT_COUNT = 100;
/** While a page is not full, twice as many partitions are read at once, up to this number. */
const MAX_PARALLEL = 16;
/** After this time, a page ends with the partitions that have been begun. */
const PAGE_MS = 2_000;
/** The records of one flush in different partitions are at most this far apart. */
const FLUSH_SPAN_MS = 60_000;
const TIME_DIGITS = 16;
const CURSOR = /^(\d{1,5})(?:-((?:[\da-f]{2})+))?$/;

export const historyScan: GatewayCommand = defineGatewayCommand({
  id: 980,
  name: 'history-scan',
  arity: -2,
  flags: ['readonly', 'noscript', 'no_multi'],
  group: 'hypercache',
  since: 'hypercache',
  uses: (request, name) => [{ kind: 'entries', name }, ...optionsOf(request).uses],
  categories: ['keyspace'],
  summary: 'Lists the changes of keys with their authors, if their store keeps a history.',
  complexity: 'O(N) where N is the size of the history of the keys that have the fixed prefix of the pattern.',
  arguments: [
    { name: 'cursor', type: 'string' },
    { name: 'pattern', type: 'pattern', token: 'MATCH', optional: true },
    { name: 'from-time', type: 'string', token: 'FROM', optional: true },
    { name: 'until-time', type: 'string', token: 'UNTIL', optional: true },
    ...AUTHOR_ARGUMENTS,
    { name: 'count', type: 'integer', token: 'COUNT', optional: true },
  ],
  run,
});

function optionsOf(request: Request): ChangeOptions {
  return new ChangeOptions(request, 2, [...FILTER_OPTIONS, 'match', 'count']);
}

function run(context: GatewayContext): void {
  const { request, session } = context;
  const options = optionsOf(request);
  const error = options.error(context);
  if (error !== undefined) return void failWith(context, error);
  const countText = options.get('count') ?? String(DEFAULT_COUNT);
  if (!/^[1-9]\d*$/.test(countText)) return void fail(context, 'NOT_AN_INTEGER');
  const { partitionCount } = context.cluster;
  if (partitionCount === 0) return void fail(context, 'CLUSTER_DOWN');
  const cursor = CURSOR.exec(latin1Text(request.buffer, request.offsets[1], request.lengths[1]));
  if (cursor === null || Number(cursor[1]) > partitionCount) return void failWith(context, 'ERR invalid cursor');
  const flushesUntil = Number(cursor[1]) === 0 ? cursor[2] : undefined;
  const filters =
    flushesUntil === undefined
      ? options.words(FILTER_OPTIONS)
      : [...options.words(['from']), ...options.words(), 'until', String(Number(flushesUntil))];
  const query: Query = {
    partitionCount,
    count: Math.min(Number(countText), MAX_CHANGES),
    words: [options.get('match') ?? '*', ...filters],
    shows: context.visibleKeys()?.readableBy(historyScan, request, session.store, session.database) ?? (() => true),
  };
  context.proceed('store', (procedure) => new Listing(procedure, query).page(Number(cursor[1]), cursor[2] ?? '-'));
}

interface Query {
  readonly partitionCount: number;
  readonly count: number;
  /** The pattern and the filters. */
  readonly words: readonly string[];
  shows(key: Uint8Array): boolean;
}

interface Change {
  readonly partition: number;
  readonly position: string;
  readonly ms: number;
  readonly key: Uint8Array | null;
  readonly fields: readonly (readonly [string, Uint8Array | number | null])[];
}

/** Cursors count partitions from 1, because 0 stands for the flushes, which come first. Their position is a time. */
class Listing {
  private readonly changes: Change[] = [];
  private readonly endsAtMs: number;
  /** Some partition has left out the flushes before this time. */
  private flushesFromMs = 0;

  constructor(
    private readonly procedure: Procedure,
    private readonly query: Query,
  ) {
    this.endsAtMs = procedure.caller.monotonicMs() + PAGE_MS;
  }

  *page(number: number, position: string): Task<WriteReply> {
    const cursor = yield* number > 0 ? this.walk(number - 1, position) : this.listFlushes(position === '-');
    return (reply) => {
      reply.arrayHeader(2);
      reply.bulkText(cursor);
      reply.arrayHeader(this.changes.length);
      for (const { key, fields } of this.changes) writeData(reply, { key, ...Object.fromEntries(fields) });
    };
  }

  /** Returns the next cursor. */
  private *listFlushes(isFirstPage: boolean): Task<string> {
    const records = yield* this.readAll(0, this.query.partitionCount, 'flushes');
    const { flushesFromMs } = this;
    for (const flush of distinctFlushes(records.filter(({ ms }) => ms >= flushesFromMs))) this.changes.push(flush);
    if (flushesFromMs > 0) return `0-${String(flushesFromMs - 1).padStart(TIME_DIGITS, '0')}`;
    return this.changes.length >= this.query.count || !isFirstPage ? '1' : yield* this.walk(0, '-');
  }

  /** Returns the next cursor. */
  private *walk(first: number, position: string): Task<string> {
    const { query, changes } = this;
    for (let next = first, width = 1; ; width = Math.min(2 * width, MAX_PARALLEL)) {
      const found = yield* this.readAll(next, width, next === first ? position : '-');
      changes.push(...found.slice(0, query.count - changes.length));
      const last = changes[changes.length - 1];
      if (changes.length === query.count) return `${last.partition + 1}-${last.position}`;
      next += width;
      if (next >= query.partitionCount) return '0';
      if (this.procedure.caller.monotonicMs() > this.endsAtMs) return String(next + 1);
    }
  }

  /** Reads adjacent partitions concurrently, and returns their changes in order. */
  private *readAll(first: number, width: number, from: string): Task<Change[]> {
    const found = Array.from({ length: Math.min(width, this.query.partitionCount - first) }, (): Change[] => []);
    yield* inParallel(found.length, MAX_PARALLEL, (i) => this.read(first + i, from, found[i]));
    return found.flat();
  }

  /** Reads a partition to its end, or until it alone fills the page. */
  private *read(partition: number, start: string, into: Change[]): Task {
    const { procedure, query } = this;
    for (let from = start; ;) {
      const words = ['HC.CHANGES', String(partition * CURSOR_PREFIX_SPAN), from, String(query.count), ...query.words];
      const [next, ...rows] = (yield* procedure.run(words, { repeats: 'always' })) as readonly RespValue[];
      const changes = rows.map((row) => changeOf(partition, row));
      if (from === 'flushes' && changes.length >= MAX_FLUSHES)
        this.flushesFromMs = Math.max(this.flushesFromMs, changes[0].ms);
      into.push(...changes.filter(({ key }) => key === null || query.shows(key)));
      if (next === null || into.length + this.changes.length >= query.count) return;
      from = textOf(next);
    }
  }
}

function changeOf(partition: number, row: RespValue): Change {
  const [position, key, fields] = row as [Uint8Array, Uint8Array | null, [Uint8Array, Uint8Array | number | null][]];
  return {
    partition,
    position: textOf(position),
    ms: fields[0][1] as number,
    key,
    fields: fields.map(([name, value]) => [textOf(name), value]),
  };
}

/** A flush has a record in each partition that had keys. Returns the first record of each flush, newest first. */
function distinctFlushes(records: readonly Change[]): Change[] {
  /** By author: the times of its flushes, and for each partition the index of the first one that lacks its record. */
  const authors = new Map<string, { readonly times: number[]; readonly next: Map<number, number> }>();
  const beginsFlush = ({ position, partition, ms }: Change): boolean => {
    const author = authors.get(position) ?? { times: [] as number[], next: new Map<number, number>() };
    authors.set(position, author);
    const { times, next } = author;
    let at = next.get(partition) ?? 0;
    while (at < times.length && ms - times[at] > FLUSH_SPAN_MS) at++;
    next.set(partition, at + 1);
    if (at < times.length) return false;
    times.push(ms);
    return true;
  };
  return records
    .toSorted((a, b) => a.ms - b.ms)
    .filter(beginsFlush)
    .toReversed();
}

function textOf(value: RespValue): string {
  const bytes = value as Uint8Array;
  return latin1Text(bytes, 0, bytes.length);
}
