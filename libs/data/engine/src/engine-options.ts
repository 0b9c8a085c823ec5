/** The options of a {@link StoreEngine}. */
import { assert, SLOT_COUNT } from '#libs/foundation/kernel';
import type { PlainValues } from './compression/plain-values.js';
import { MIN_SEGMENT_BYTES } from './memory/arena.js';
import type { PolicyOptions } from './eviction/registry.js';
import { MAX_PAGES } from './records/record-log.js';

export interface StoreEngineOptions {
  /** A power of two up to 16384. */
  readonly partitionCount: number;
  /** 32 bits; the same on all nodes of a cluster, because scan cursors depend on it. */
  readonly hashSeed: number;
  /** The memory limit for entries and index together. */
  readonly limitBytes: number;
  /** A power of two from 4 KiB to 256 MiB; by default 32 MiB, less for small limits. */
  readonly segmentBytes?: number;
  /** The pages that one shard can address. Tests lower it to reach the overflow shards with few entries. */
  readonly shardPages?: number;
  /** The eviction policy. Defaults to 'sieve'. */
  readonly policy?: PolicyOptions;
  /**
   * Whether each entry records its creation and modification times, at a cost of 9 bytes (4 extra bytes under the
   * session policy). Defaults to false.
   */
  readonly keepsTimes?: boolean;
  /** The node's codec and its decompressed values. Without them, the engine compresses nothing. */
  readonly plainValues?: PlainValues | undefined;
}

/**
 * A segment of this size can be backed almost entirely by 2 MiB huge pages, which avoid most TLB misses, and glibc
 * always maps it separately. Unwritten parts use address space but no memory.
 */
const DEFAULT_SEGMENT_BYTES = 32 * 1024 * 1024;
/** The default segment size is chosen so that the limit holds at least this many segments. */
const SEGMENTS_PER_LIMIT = 16;

/** Validates the engine's memory options and applies their defaults. */
export function limitsOf(
  options: StoreEngineOptions,
): Required<Omit<StoreEngineOptions, 'policy' | 'keepsTimes' | 'plainValues'>> {
  const { partitionCount, hashSeed, limitBytes } = options;
  assert(partitionCount >= 1 && partitionCount <= SLOT_COUNT, 'partition count out of range');
  assert(limitBytes >= 0, 'limit must not be negative');
  return {
    partitionCount,
    hashSeed,
    limitBytes,
    shardPages: options.shardPages ?? MAX_PAGES,
    segmentBytes: options.segmentBytes ?? defaultSegmentBytes(limitBytes),
  };
}

function defaultSegmentBytes(limitBytes: number): number {
  let bytes = DEFAULT_SEGMENT_BYTES;
  while (bytes > MIN_SEGMENT_BYTES && bytes * SEGMENTS_PER_LIMIT > limitBytes) bytes /= 2;
  return bytes;
}
