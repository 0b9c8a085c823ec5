/** The limits of search, and the error that requests fail with. All strings in this lib hold one byte per character, unless noted. */
const KIB = 1024;
const MIB = 1024 * KIB;

export const SEARCH_BOUNDS = {
  maxFields: 256,
  maxVectorFields: 8,
  maxDimensions: 32_768,
  maxLinks: 256,
  maxBeamWidth: 4096,
  /** The text or tags of one field of one document. */
  maxFieldBytes: MIB,
  maxRequestBytes: MIB,
  maxQueryBytes: 64 * KIB,
  maxExpressionBytes: 4 * KIB,
  maxQueryDepth: 256,
  maxExpressionDepth: 64,
  maxSteps: 64,
  /** The terms that one prefix, suffix or fuzzy term may stand for. */
  maxExpansions: 10_000,
  /** Longer words are not stemmed, and cannot be fuzzy terms. */
  maxWordChars: 64,
  /** The rows that a request passes from the nodes to the gateway, and the bytes that each node or aggregation builds. */
  maxRows: 100_000,
  maxResultBytes: 64 * MIB,
  /** All aggregations and cursors of one gateway together. */
  maxGatewayBytes: 256 * MIB,
  maxCursors: 4096,
  defaultCursorRows: 1000,
  maxCursorIdleMs: 300_000,
  /** An aggregation of more documents reads about this many at a time, in at most this many batches. */
  batchRows: 10_000,
  maxBatches: 4096,
  /** Large batches are split up to the number of values that a key's hash can have. */
  maxSplitBatches: 65_536,
  /** A cursor holds less than a page and one batch, which together must stay below `maxResultBytes`. */
  cursorPageBytes: 16 * MIB,
  cursorBatchBytes: 32 * MIB,
  defaultRunMs: 500,
  maxRunMs: 5000,
  /** The vectors of one field on one node. Their addresses must be positive 32-bit integers. */
  maxVectorBytes: 2047 * MIB,
} as const;

const MAX_QUOTED_CHARS = 128;
const STEPS_PER_CLOCK_READING = 16_384;
const VALUE_BYTES = 16;

/** A gateway recognizes this text in the replies of storage nodes, including those of the previous release. */
export const RESULT_TOO_LARGE = `ERR the query needs more than ${SEARCH_BOUNDS.maxResultBytes} bytes of results`;

/** The message is the complete error reply. */
export class SearchError extends Error {}

export function quoted(text: string): string {
  return `\`${text.slice(0, MAX_QUOTED_CHARS)}\``;
}

export function unsupported(what: string): SearchError {
  return new SearchError(`ERR ${what} is not supported`);
}

export function checkRowCount(count: number): void {
  if (count > SEARCH_BOUNDS.maxRows)
    throw new SearchError(`ERR the query needs more than ${SEARCH_BOUNDS.maxRows} rows: narrow it, or lower LIMIT`);
}

/** The memory that the aggregations and cursors of one gateway hold. */
export interface SharedMemory {
  bytes: number;
}

/** Ends a request whose values take too much memory, alone or with those of other requests. */
export class ResultMemory {
  private bytes = 0;
  private overheadBytes = 0;

  constructor(private shared: SharedMemory = { bytes: 0 }) {}

  /** Accounts for one value. `overheadBytes` are the objects around it, which count only towards the shared memory. */
  keep(bytes: number, overheadBytes = 0): void {
    const { maxResultBytes, maxGatewayBytes } = SEARCH_BOUNDS;
    this.add(bytes + VALUE_BYTES, overheadBytes);
    if (this.bytes > maxResultBytes) throw new SearchError(RESULT_TOO_LARGE);
    if (this.shared.bytes > maxGatewayBytes)
      throw new SearchError(
        `ERR the aggregations and cursors of a gateway hold at most ${maxGatewayBytes} bytes: try again later`,
      );
  }

  release(bytes: number, overheadBytes = 0): void {
    this.add(-bytes - VALUE_BYTES, -overheadBytes);
  }

  /** Returns everything to the shared memory. A batch that arrives later is not charged to it. */
  close(): void {
    this.add(-this.bytes, -this.overheadBytes);
    this.shared = { bytes: 0 };
  }

  private add(bytes: number, overheadBytes: number): void {
    this.bytes += bytes;
    this.overheadBytes += overheadBytes;
    this.shared.bytes += bytes + overheadBytes;
  }
}

/** Ends a request that takes too long, or builds too much. */
export class Budget {
  private steps = 0;
  private readonly memory = new ResultMemory();
  private readonly endMs: number;

  constructor(
    private readonly clock: { monotonicMs(): number },
    private readonly runMs: number,
  ) {
    this.endMs = clock.monotonicMs() + runMs;
  }

  spend(steps: number): void {
    this.steps += steps;
    if (this.steps < STEPS_PER_CLOCK_READING) return;
    this.steps = 0;
    if (this.clock.monotonicMs() > this.endMs)
      throw new SearchError(`ERR Timeout limit was reached: the query ran for more than ${this.runMs} ms`);
  }

  /** Accounts for one value of the result. */
  keep(bytes: number): void {
    this.memory.keep(bytes);
    this.spend(VALUE_BYTES + (bytes >> 4));
  }
}
