/** Finds what is still missing after an undo: other databases, search indexes and evicted keys. It changes nothing. */
import {
  inParallel,
  type RestoreMode,
  type RestoreRequest,
  type RestoreTimes,
  type ShardFacts,
  type UndoGaps,
} from '#libs/commands';
import { findIndex } from '#libs/control/cluster';
import { CURSOR_PREFIX_SPAN, latin1Bytes, latin1Text, type Task } from '#libs/foundation/kernel';
import { type PartitionWork, patternOfKey, type RestoreSteps, TRIMMED } from './restore-steps.js';
import { MAX_NAME_BYTES, type PieceResult } from './restore-tally.js';

const PARALLEL = 16;
const PAGE_CHANGES = '1000';
/** A coordinator drops the indexes at most this long after their flush, by a clock that may be behind. */
const INDEX_DELAY_MS = 60_000;
const CLOCK_SKEW_MS = 2_000;
const FLUSH_WARNING =
  'A flush is selected. Removals that found no key, such as DEL or SREM, are conflicts only within an hour after it. ' +
  'What a later one or UNLINK-MATCH was meant to remove comes back.';

export interface GapFinderParts {
  readonly steps: RestoreSteps;
  readonly request: RestoreRequest;
  readonly times: RestoreTimes;
  /** By partition, from before the undo. */
  readonly facts: readonly (ShardFacts | undefined)[];
  optionsFor(partition: number): readonly string[];
}

type Place = Pick<PartitionWork, 'partition' | 'database'>;
/** A change in the reply to HC.CHANGES. */
type Row = readonly [
  position: Uint8Array,
  key: Uint8Array,
  fields: readonly [[unknown, atMs: number], [unknown, cause: Uint8Array]],
];

export class GapFinder {
  private hasFlush = false;
  private readonly databases = new Set<number>();
  private readonly indexes = new Set<string>();
  private evicted = 0;
  private readonly evictedKeys: Uint8Array[] = [];
  private nameBytes = 0;

  constructor(private readonly parts: GapFinderParts) {}

  *run(): Task<UndoGaps> {
    const { facts, request, steps } = this.parts;
    yield* inParallel(facts.length, PARALLEL, (partition) => this.examineFlushes(partition));
    if (!request.isDryRun) yield* inParallel(facts.length, PARALLEL, (partition) => this.findEvicted(partition));
    // The prefixes of a dropped index are not known, so it may have covered any key.
    const indexes = this.mayRun('ft._list', 0) && this.mayRead('*') ? [...this.indexes] : [];
    return {
      databases: [...this.databases].toSorted((a, b) => a - b),
      indexes: indexes.filter((name) => findIndex(steps.procedure.store, name) === undefined).map(latin1Bytes),
      evicted: this.evicted,
      evictedKeys: this.evictedKeys,
      warning: this.hasFlush && request.isDryRun ? FLUSH_WARNING : undefined,
    };
  }

  private *examineFlushes(partition: number): Task {
    const own = this.parts.steps.procedure.caller.database;
    const selected = yield* this.flushes({ partition, database: own });
    if (selected.size === 0) return;
    this.hasFlush = true;
    if (own === 0) this.noteIndexes([...selected.values()]);
    // A flush of database 0 drops the indexes even if that database has never had a key.
    for (const database of new Set([0, ...(this.parts.facts[partition]?.databases ?? [])])) {
      if (database === own) continue;
      // Only a FLUSHALL is listed in two databases.
      const shared = [...(yield* this.flushes({ partition, database }))].filter(([id]) => selected.has(id));
      if (shared.length === 0) return;
      if (database === 0) this.noteIndexes(shared.map(([, atMs]) => atMs));
      if (this.mayRun('select', database)) yield* this.probe({ partition, database });
    }
  }

  /** Returns the times of the selected flushes, by a text that identifies each. */
  private *flushes(place: Place): Task<ReadonlyMap<string, number>> {
    const { times, request } = this.parts;
    const filter = ['FROM', String(times.atMs), 'UNTIL', String(times.untilMs), ...(request.undo?.authors ?? [])];
    const found = new Map<string, number>();
    yield* this.list(place, 'FLUSHES', filter, ([signature, , [[, atMs]]]) =>
      found.set(`${atMs} ${textOf(signature)}`, atMs),
    );
    return found;
  }

  private noteIndexes(flushTimes: readonly number[]): void {
    for (const { name, atMs } of this.parts.steps.procedure.store.flushedIndexes ?? [])
      if (flushTimes.some((ms) => atMs >= ms - CLOCK_SKEW_MS && atMs <= ms + INDEX_DELAY_MS)) this.indexes.add(name);
  }

  /** Makes a dry run in another database, until any partition finds a key to restore there. */
  private probe(place: Place): Task {
    const take = ({ counts: [set], named }: PieceResult): void => {
      if (set > 0 || named.some(({ effect }) => effect === 'set')) this.databases.add(place.database);
    };
    return this.parts.steps.run(this.work('dryrun', place), take, () => this.databases.has(place.database));
  }

  /** Reads the partition's recent changes only if its node has evicted something. */
  private *findEvicted(partition: number): Task {
    const { steps, facts } = this.parts;
    const own = steps.procedure.caller.database;
    const before = facts[partition];
    if (before === undefined || steps.procedure.store.policy === 'noeviction') return;
    let after = before;
    // After a failover, the new primary may not yet have the history from the start of the period.
    const check = { ...this.work('check', { partition, database: own }), awaitsHistory: true };
    yield* steps.run(check, (piece) => (after = piece.facts ?? before));
    if (after.evictions === before.evictions) return;
    for (const database of after.databases) {
      let previous: string | undefined;
      yield* this.list({ partition, database }, '-', ['FROM', String(before.moment.ms)], ([, key, [, [, cause]]]) => {
        // The newest change of a key comes first.
        const name = textOf(key);
        if (name !== previous && textOf(cause) === 'evicted') this.addEvicted(name, database === own);
        previous = name;
      });
    }
  }

  private addEvicted(name: string, isInOwnDatabase: boolean): void {
    this.evicted++;
    if (!isInOwnDatabase || this.nameBytes >= MAX_NAME_BYTES || !this.mayRead(patternOfKey(name))) return;
    this.evictedKeys.push(latin1Bytes(name));
    this.nameBytes += name.length;
  }

  private *list(
    { partition, database }: Place,
    start: string,
    filter: readonly string[],
    take: (row: Row) => void,
  ): Task {
    const rules = { repeats: 'always', awaits: TRIMMED, database } as const;
    for (let from: Uint8Array | null = latin1Bytes(start); from !== null;) {
      const words = ['HC.CHANGES', String(partition * CURSOR_PREFIX_SPAN), from, PAGE_CHANGES, '*', ...filter];
      const reply: unknown = yield* this.parts.steps.procedure.run(words, rules);
      const [next, ...rows] = reply as readonly [Uint8Array | null, ...Row[]];
      for (const row of rows) take(row);
      from = next;
    }
  }

  private work(mode: RestoreMode, place: Place): PartitionWork {
    const { times, request, optionsFor } = this.parts;
    return { ...place, mode, atMs: times.atMs, pattern: request.pattern, options: optionsFor(place.partition) };
  }

  private mayRun(name: string, database: number): boolean {
    return this.parts.steps.procedure.caller.refusal([{ kind: 'command', name }], true, database) === undefined;
  }

  private mayRead(pattern: string): boolean {
    return this.parts.steps.procedure.caller.refusal([{ kind: 'keys', pattern, mode: 'R' }], true) === undefined;
  }
}

function textOf(bytes: Uint8Array): string {
  return latin1Text(bytes, 0, bytes.length);
}
