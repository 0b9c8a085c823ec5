/**
 * Unreferenced buffers hold memory until V8 collects its heap. Collections are driven by allocation, so an idle process
 * hardly ever runs one. Large values of dropped or flushed stores become such buffers, because other code may still
 * have been reading them. Buffer usage is therefore checked once a second, and the heap is collected if much is
 * unaccounted for.
 */
import { performance } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { collectGarbage, collectGarbageInSteps } from '#libs/adapters/runtime-node';
import { asLongWork, type LongWork, NO_LONG_WORK, type Timers } from '#libs/foundation/ports';

const CHECK_INTERVAL_MS = 1_000;
/** A collection is worthwhile once buffers exceed those left by the last one by this much. */
const WORTH_BYTES = 16 * 1024 * 1024;
/**
 * A process that is busy at most this share of the time counts as idle, so it has time for a collection. A busy one is
 * left to V8 at first.
 */
const IDLE_SHARE = 0.1;
const BUSY_CHECKS = 5;
/**
 * A collection takes 0.1 s of CPU time or more, and V8 then compiles parts of the request path again. For this many checks
 * after one, the next is worthwhile only for much more memory, or once the process has been idle for several checks in a row.
 */
const REST_CHECKS = 60;
const RESTING_WORTH_BYTES = 64 * 1024 * 1024;
const RESTING_IDLE_CHECKS = 5;

/** Replies that wait for slow clients become garbage by hundreds of megabytes per second, so they are checked often. */
const SURGE_INTERVAL_MS = 50;
/** Only work makes garbage, so those checks wait until the event loop has been active for this long. */
const SURGE_ACTIVE_MS = 25;
/** Above this many loose bytes, the heap is collected after each further step, however busy the process is. */
const SURGE_BYTES = 160 * 1024 * 1024;
const SURGE_STEP_BYTES = 48 * 1024 * 1024;
/** The step grows with the buffers in use, so that a process with many of them is not collected all the time. */
const SURGE_STEP_SHARE = 1 / 4;
/** On saturated cores, a collection in steps can take 20 s while the heap keeps growing. It is finished at once after this growth. */
const MAX_HEAP_GROWTH_BYTES = 48 * 1024 * 1024;

export interface BufferRuntime {
  /** Returns the bytes of buffers that are not known to be in use. */
  looseBytes(): number;
  heapBytes(): number;
  /** The share of the time since the last call that the process was busy. */
  busyShare(): number;
  /** Whether partitions are moving. That makes garbage all the time, and leaves few idle processors for a collection. */
  isRebalancing?(): boolean;
  /** Stops the process until the garbage is collected. */
  collect(): void;
  /** Collects while the process keeps serving, and then calls `done`. */
  collectInSteps(done: () => void): void;
}

export class BufferGarbage {
  /** The bytes that collections are known not to free. */
  private keptBytes: number;
  /** The number of consecutive checks that found enough to collect. */
  private checks = 0;
  private idleChecks = 0;
  private checksSinceCollection = REST_CHECKS;
  private isCollecting = false;
  /** Finite only during a collection in steps. */
  private maxHeapBytes = Infinity;

  /** The buffers of a service that has just started are in use. Finding that out would stop it for about 0.1 s. */
  constructor(private readonly runtime: BufferRuntime) {
    this.keptBytes = runtime.looseBytes();
  }

  check(): void {
    if (this.isCollecting) return;
    const { runtime } = this;
    const bytes = runtime.looseBytes();
    const isIdle = runtime.busyShare() <= IDLE_SHARE;
    this.keptBytes = Math.min(this.keptBytes, bytes);
    this.idleChecks = isIdle ? this.idleChecks + 1 : 0;
    const isResting = this.checksSinceCollection++ < REST_CHECKS && this.idleChecks < RESTING_IDLE_CHECKS;
    this.checks = bytes - this.keptBytes > (isResting ? RESTING_WORTH_BYTES : WORTH_BYTES) ? this.checks + 1 : 0;
    if (this.checks < (isIdle ? 1 : BUSY_CHECKS) || (!isIdle && runtime.isRebalancing?.() === true)) return;
    // Even a process that counts as idle may serve hundreds of requests per second.
    this.isCollecting = true;
    this.maxHeapBytes = runtime.heapBytes() + MAX_HEAP_GROWTH_BYTES;
    runtime.collectInSteps(() => {
      this.isCollecting = false;
      this.onCollected();
    });
  }

  checkSurge(): void {
    const { runtime } = this;
    const bytes = runtime.looseBytes();
    this.keptBytes = Math.min(this.keptBytes, bytes);
    const stepBytes = Math.max(SURGE_STEP_BYTES, this.keptBytes * SURGE_STEP_SHARE);
    const isOvertaken = this.maxHeapBytes < Infinity && runtime.heapBytes() > this.maxHeapBytes;
    if (!isOvertaken && (bytes < SURGE_BYTES || bytes - this.keptBytes < stepBytes)) return;
    runtime.collect();
    this.onCollected();
  }

  private onCollected(): void {
    this.keptBytes = this.runtime.looseBytes();
    this.checks = this.checksSinceCollection = 0;
    this.maxHeapBytes = Infinity;
  }
}

/** Starts the checks, and returns a function that stops them. `usedBytes` returns the buffers that are known to be in use. */
export function watchBufferGarbage(
  { timers, longWork = NO_LONG_WORK }: { readonly timers: Timers; readonly longWork?: LongWork },
  usedBytes: () => number,
  isRebalancing = (): boolean => false,
): () => void {
  let before = performance.eventLoopUtilization();
  const garbage = new BufferGarbage({
    looseBytes: () => process.memoryUsage().arrayBuffers - usedBytes(),
    heapBytes: () => getHeapStatistics().total_heap_size,
    busyShare: () => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      before = now;
      return utilization;
    },
    isRebalancing,
    // On saturated cores, a collection can take as long as the failure detector waits.
    collect: () => asLongWork(longWork, 'garbage', collectGarbage),
    collectInSteps: (done) => void collectGarbageInSteps().then(done),
  });
  let checkedActiveMs = before.active;
  const checkSurge = (): void => {
    const { active } = performance.eventLoopUtilization();
    if (active - checkedActiveMs < SURGE_ACTIVE_MS) return;
    checkedActiveMs = active;
    garbage.checkSurge();
  };
  const handles = [
    timers.every(CHECK_INTERVAL_MS, () => garbage.check()),
    timers.every(SURGE_INTERVAL_MS, checkSurge, CHECK_INTERVAL_MS),
  ];
  return () => handles.forEach((handle) => handle.cancel());
}
