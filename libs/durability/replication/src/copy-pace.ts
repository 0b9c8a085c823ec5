/**
 * Paces the snapshots that can wait, by the time until their chunks are applied. A chunk passes the same queues as the requests
 * of clients: the source's event loop, the bus and the target's event loop. While it waits there little longer than the fastest
 * one did, more may be in flight. Otherwise less may, and finally the link rests between chunks. LEDBAT (RFC 6817) yields
 * to other traffic in the same way.
 *
 * The time until a chunk is durable would be a poor signal, because syncs vary without any load. Filtering the delays, as LEDBAT
 * does, lets the queues grow: it raised the median latency of clients from 10 to 37 ms.
 */

/** The tolerated delay is a multiple of the shortest, because longer paths vary more, plus some queueing. */
const TOLERATED_FACTOR = 2;
const TOLERATED_MS = 4;
/** With the longest rest, this guarantees progress under any load. */
const MIN_WINDOW_BYTES = 32 * 1024;
const MAX_REST_MS = 50;
const REST_FACTOR = 2;
/** The time that promotions usually need: for each partition, and at most. */
const PROMOTION_MS = 3;
const MAX_PROMOTIONS_MS = 100;
const GROWTH_BYTES = 8 * 1024;
const SHRINK_FACTOR = 0.8;
/** The shortest delay rises by this much with each chunk, so that a path that has become slower is not taken for a busy one. */
const DRIFT_MS = 0.005;

/**
 * The pause after a chunk of a transfer that has only one in flight, such as a move. The longer the chunk's round trip, the
 * busier the source, the bus and the target are, and the more time is left for operations.
 */
export function restAfterChunkMs(roundTripMs: number): number {
  return Math.min(REST_FACTOR * roundTripMs, MAX_REST_MS);
}

export class CopyPace {
  private windowBytes = MIN_WINDOW_BYTES;
  private shortestMs = Infinity;
  private restsUntilMs = -Infinity;
  private isResting = false;

  constructor(private readonly maxWindowBytes: number) {}

  /** Whether another chunk may join this many bytes in flight, as of the last call of {@link onTurn}. */
  allows(bytes: number): boolean {
    return !this.isResting && bytes < this.windowBytes;
  }

  /** Call this when partitions change their epochs. Clients wait for that, so it gets the processors first. */
  giveWay(partitions: number, nowMs: number): void {
    this.restUntil(nowMs + Math.min(partitions * PROMOTION_MS, MAX_PROMOTIONS_MS));
  }

  onTurn(nowMs: number): void {
    this.isResting = nowMs < this.restsUntilMs;
  }

  onReceived(delayMs: number, nowMs: number): void {
    this.shortestMs = Math.min(delayMs, this.shortestMs + DRIFT_MS);
    const excessMs = delayMs - TOLERATED_FACTOR * this.shortestMs - TOLERATED_MS;
    if (excessMs > 0 && this.windowBytes === MIN_WINDOW_BYTES) this.restUntil(nowMs + Math.min(excessMs, MAX_REST_MS));
    const wanted = excessMs > 0 ? this.windowBytes * SHRINK_FACTOR : this.windowBytes + GROWTH_BYTES;
    this.windowBytes = Math.max(MIN_WINDOW_BYTES, Math.min(wanted, this.maxWindowBytes));
  }

  private restUntil(untilMs: number): void {
    this.restsUntilMs = Math.max(this.restsUntilMs, untilMs);
  }
}
