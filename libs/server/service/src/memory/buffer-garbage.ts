/**
 * Unreferenced buffers hold memory until V8 collects its heap. Collections are driven by allocation, so an idle process
 * hardly ever runs one. Large values of dropped or flushed stores become such buffers, because other code may still
 * have been reading them. Buffer usage is therefore checked once a second, and the heap is collected if much is
 * unaccounted for.
 */
import { performance } from 'node:perf_hooks';
import { collectGarbage } from '#libs/adapters/runtime-node';
import type { Timers } from '#libs/foundation/ports';

const CHECK_INTERVAL_MS = 1_000;
/** A collection is worthwhile once buffers exceed those left by the last one by this much. */
const WORTH_BYTES = 16 * 1024 * 1024;
/**
 * A process that is busy at most this share of the time counts as idle, so a collection delays no client. A busy one is
 * left to V8 at first.
 */
const IDLE_SHARE = 0.1;
const BUSY_CHECKS = 5;

/** Replies that wait for slow clients become garbage by hundreds of megabytes per second, so they are checked often. */
const SURGE_INTERVAL_MS = 50;
/** Above this many loose bytes, the heap is collected after each further step, however busy the process is. */
const SURGE_BYTES = 160 * 1024 * 1024;
const SURGE_STEP_BYTES = 48 * 1024 * 1024;
/** The step grows with the buffers in use, so that a process with many of them is not collected all the time. */
const SURGE_STEP_SHARE = 1 / 4;

export interface BufferRuntime {
  /** Returns the bytes of buffers that are not known to be in use. */
  looseBytes(): number;
  /** The share of the time since the last call that the process was busy. */
  busyShare(): number;
  collect(): void;
}

export class BufferGarbage {
  /** The bytes that collections are known not to free. */
  private keptBytes: number;
  /** The number of consecutive checks that found enough to collect. */
  private checks = 0;

  /** The buffers of a service that has just started are in use. Finding that out would stop it for about 0.1 s. */
  constructor(private readonly runtime: BufferRuntime) {
    this.keptBytes = runtime.looseBytes();
  }

  check(): void {
    const { runtime } = this;
    const bytes = runtime.looseBytes();
    const isIdle = runtime.busyShare() <= IDLE_SHARE;
    this.keptBytes = Math.min(this.keptBytes, bytes);
    this.checks = bytes - this.keptBytes > WORTH_BYTES ? this.checks + 1 : 0;
    if (this.checks === 0 || (!isIdle && this.checks < BUSY_CHECKS)) return;
    runtime.collect();
    this.keptBytes = runtime.looseBytes();
    this.checks = 0;
  }

  checkSurge(): void {
    const { runtime } = this;
    const bytes = runtime.looseBytes();
    this.keptBytes = Math.min(this.keptBytes, bytes);
    const stepBytes = Math.max(SURGE_STEP_BYTES, this.keptBytes * SURGE_STEP_SHARE);
    if (bytes < SURGE_BYTES || bytes - this.keptBytes < stepBytes) return;
    runtime.collect();
    this.keptBytes = runtime.looseBytes();
  }
}

/** Starts the checks, and returns a function that stops them. `storeBytes` returns the memory that the stores use. */
export function watchBufferGarbage(timers: Timers, storeBytes: () => number): () => void {
  let before = performance.eventLoopUtilization();
  const garbage = new BufferGarbage({
    looseBytes: () => process.memoryUsage().arrayBuffers - storeBytes(),
    busyShare: () => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      before = now;
      return utilization;
    },
    collect: () => collectGarbage(),
  });
  const handles = [
    timers.every(CHECK_INTERVAL_MS, () => garbage.check()),
    timers.every(SURGE_INTERVAL_MS, () => garbage.checkSurge()),
  ];
  return () => handles.forEach((handle) => handle.cancel());
}
