import type { EngineParts } from './engine-parts.js';

/**
 * A breakdown of a store's memory on this node. At all times, exactly: entryBytes + indexBytes = usedBytes, and
 * usedBytes + freeBytes = segmentBytes.
 */
export interface StoreStats {
  readonly entries: number;
  /** Entries that have an expiry, whether it has passed or not. */
  readonly expiring: number;
  /** The usage that counts against the limit. */
  readonly usedBytes: number;
  /** Keys and values only, as they are stored. A large collection counts only its root. */
  readonly payloadBytes: number;
  readonly compressedEntries: number;
  /**
   * Log pages, blocks of long entries and collection trees, including headers, versions, reclaimable space and padding.
   */
  readonly entryBytes: number;
  /** Index pages and tables, the expiry heap, dictionaries, segment bitmaps, and memory charged from outside the engine. */
  readonly indexBytes: number;
  /** The part of entryBytes that no record occupies: space that cleaning can free, and pages still being filled. */
  readonly reclaimableBytes: number;
  /** Bytes of records that cleaning and policies with several queues have moved so far. */
  readonly movedBytes: number;
  /** Memory allocated from the process. */
  readonly segmentBytes: number;
  /** Unused bytes within segments. */
  readonly freeBytes: number;
  readonly limitBytes: number;
  /** The fraction of segmentBytes that is free but in pieces too small for 99 % of the stored data. */
  readonly fragmentation: number;
}

/** The work with which a store returns memory in the background. Counters are totals since the store was created. */
export interface UpkeepStats {
  readonly isCompacting: boolean;
  readonly movedBlocks: number;
  readonly unmovedBlocks: number;
  readonly movedEntries: number;
  readonly unmovedEntries: number;
  readonly releasedTrees: number;
}

export function readUpkeep({ arena, evacuation, trees }: EngineParts): UpkeepStats {
  return {
    isCompacting: evacuation.isRunning,
    movedBlocks: arena.relocations.done,
    unmovedBlocks: arena.relocations.failed,
    movedEntries: evacuation.movedEntries,
    unmovedEntries: Math.max(0, evacuation.passedEntries - evacuation.movedEntries),
    releasedTrees: trees.releasedCount,
  };
}

/** `attachedBytes` is the memory charged from outside the engine. */
export function readStats(parts: EngineParts, attachedBytes: number): StoreStats {
  const { budget, arena, entries, log, index, heap, activePolicy, trees, cleaner, mover } = parts;
  return {
    entries: entries.count,
    expiring: entries.expiring,
    usedBytes: budget.usedBytes,
    payloadBytes: entries.payloadBytes,
    compressedEntries: entries.dictionaries.entries,
    entryBytes: log.usedBytes + entries.outsideBytes + trees.usedBytes,
    indexBytes:
      index.usedBytes + heap.usedBytes + activePolicy.memoryBytes + entries.dictionaries.usedBytes + attachedBytes,
    reclaimableBytes: log.idleBytes,
    movedBytes: cleaner.movedBytes + mover.movedBytes,
    segmentBytes: budget.reservedBytes,
    freeBytes: budget.freeBytes,
    limitBytes: budget.limitBytes,
    fragmentation: budget.reservedBytes === 0 ? 0 : arena.unusableBytes() / budget.reservedBytes,
  };
}
