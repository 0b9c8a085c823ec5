/** Finds the moments at which many keys were deleted or flushed, in the logs of one or several nodes. */
import { EVENT_KINDS, EventReader, isRelocationRecord, keyOfRecord, removalCauseOf } from '#libs/data/events';
import type { PastVisitor } from '#libs/durability/event-log';
import { groupOf } from '#libs/durability/replication';
import { latin1Text } from '#libs/foundation/kernel';

/** The fewest deleted keys that are listed. */
const MANY_KEYS = 100;
/** Deletions are counted per second. A pause of more than this ends a run of them. */
const PAUSE_MS = 1_000;
/** A run of many keys continues after this long, because its client or a node may have stalled. */
const STALL_MS = 5_000;
/** A second with this many times the deletions of the earlier ones begins a new run. */
const SURGE_FACTOR = 10;
/** Runs that begin within this time are one moment. A surge's run can begin a second early. */
const TOGETHER_MS = 2_000;
const MAX_PREFIX_BYTES = 32;
/** A store's further prefixes count as the empty one. */
const MAX_PREFIXES = 1_024;

interface Run {
  firstMs: number;
  lastMs: number;
  keys: number;
}

export interface DeletionMoment extends Run {
  readonly storeId: number;
  readonly isFlush: boolean;
  /** The numbers of deleted keys by prefix, which is Latin-1 text. */
  readonly prefixes: Map<string, number>;
}

export class Deletions implements PastVisitor {
  /** By store, prefix and second. Flushes have the prefix undefined. */
  private readonly seconds = new Map<number, Map<string | undefined, Map<number, Run>>>();
  /** By group, the ranges of sequences that were counted, because other owners have the same records. */
  private readonly counted = new Map<number, [from: number, to: number][]>();
  private readonly reader = new EventReader();

  /** Returns the moments in time order. */
  moments(): DeletionMoment[] {
    const moments: DeletionMoment[] = [];
    for (const [storeId, byPrefix] of this.seconds) {
      const runs = [...byPrefix].flatMap(([prefix, seconds]) => runsOf(seconds).map((run) => ({ ...run, prefix })));
      for (const { prefix, ...run } of runs.toSorted((a, b) => a.firstMs - b.firstMs)) {
        const isFlush = prefix === undefined;
        const last = moments.at(-1);
        if (last?.storeId === storeId && last.isFlush === isFlush && run.firstMs - last.firstMs <= TOGETHER_MS)
          extend(last, run);
        else moments.push({ ...run, storeId, isFlush, prefixes: new Map() });
        const { prefixes } = moments.at(-1)!;
        if (!isFlush) prefixes.set(prefix, (prefixes.get(prefix) ?? 0) + run.keys);
      }
    }
    return moments
      .filter(({ isFlush, keys }) => isFlush || keys >= MANY_KEYS)
      .toSorted((a, b) => a.firstMs - b.firstMs);
  }

  onLogRecords(buffer: Uint8Array, offset: number, length: number, wallMs: number): void {
    const { reader } = this;
    for (reader.open(buffer, offset, length); reader.advance();) {
      if (reader.group === 0 || !this.isNew() || isRelocationRecord(reader)) continue;
      const { kind, detail } = reader;
      if (kind === EVENT_KINDS.shardCleared || kind === EVENT_KINDS.flushNoted) this.count(undefined, wallMs);
      if (kind !== EVENT_KINDS.entryRemoved || removalCauseOf(detail) !== 'deleted') continue;
      const { keyOffset, keyLength } = keyOfRecord(reader)!;
      const start = latin1Text(buffer, keyOffset, Math.min(keyLength, MAX_PREFIX_BYTES));
      this.count(/^[^:]*:|^\D*/.exec(start)![0], wallMs);
    }
  }

  onStart(): void {}
  onShard(): void {}
  onCheckpointRecords(): void {}
  onProgress(): void {}

  private isNew(): boolean {
    const { partition, group, sequence } = this.reader;
    const ranges = entryOf(this.counted, groupOf(partition, group), () => []);
    if (ranges.some(([from, to]) => from <= sequence && sequence <= to)) return false;
    const last = ranges.at(-1);
    if (last?.[1] === sequence - 1) last[1] = sequence;
    else ranges.push([sequence, sequence]);
    return true;
  }

  private count(prefix: string | undefined, wallMs: number): void {
    const byPrefix = entryOf(this.seconds, this.reader.storeId, () => new Map());
    const isKept = prefix === undefined || byPrefix.size < MAX_PREFIXES || byPrefix.has(prefix);
    const seconds = entryOf(byPrefix, isKept ? prefix : '', () => new Map());
    const times = { firstMs: wallMs, lastMs: wallMs };
    extend(
      entryOf(seconds, Math.floor(wallMs / 1_000), () => ({ ...times, keys: 0 })),
      { ...times, keys: 1 },
    );
  }
}

/** A surge may have begun at the end of the previous second, so its run begins with that one. */
function runsOf(bySecond: ReadonlyMap<number, Run>): Run[] {
  const seconds = [...bySecond.values()].toSorted((a, b) => a.firstMs - b.firstMs);
  const runs: Run[] = [];
  for (const [i, second] of seconds.entries()) {
    const run = runs.at(-1);
    const usualKeys = run === undefined ? 0 : run.keys / Math.max(1, (run.lastMs - run.firstMs) / 1_000);
    const precedesSurge = (seconds[i + 1]?.keys ?? 0) >= Math.max(MANY_KEYS, SURGE_FACTOR * usualKeys);
    const isSteady = run !== undefined && run.lastMs - run.firstMs >= PAUSE_MS;
    const pauseMs = run !== undefined && run.keys >= MANY_KEYS ? STALL_MS : PAUSE_MS;
    if (run === undefined || second.firstMs - run.lastMs > pauseMs || (isSteady && precedesSurge))
      runs.push({ ...second });
    else extend(run, second);
  }
  return runs;
}

function extend(run: Run, { firstMs, lastMs, keys }: Run): void {
  run.firstMs = Math.min(run.firstMs, firstMs);
  run.lastMs = Math.max(run.lastMs, lastMs);
  run.keys += keys;
}

function entryOf<Key, Value>(map: Map<Key, Value>, key: Key, create: () => NoInfer<Value>): Value {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}
