/** The limits on the time and work of transactions and scripts. */
import type { Clock } from '#libs/foundation/ports';

/** Multiples of a `transactions.max_run_ms` that is set. */
const ACROSS_FACTORS = { lua: 10, all: 20 } as const;
/**
 * A run that is found to be late gets this share of its time more, once. A short one therefore survives a pause of the
 * process, such as a garbage collection or the start of the Lua runtime.
 */
const OVERTIME_SHARE = 1 / 10;

export interface ExecutionLimits {
  /** One uninterrupted run, on a storage node or a gateway. */
  readonly runMs: number;
  /** Across partitions: the scripts of a transaction together, apart from the longest. */
  readonly scriptsMs: number;
  /** Across partitions: all time in Lua, including runs on guessed replies. */
  readonly luaMs: number;
  /** Across partitions: the time until the commit begins. */
  readonly acrossMs: number;
  /** The limits for a confined user's scripts, if they are lower. */
  readonly confined?: ExecutionLimits;
}

const CONFINED_RUN_MS = 1_000;

const DEFAULT_LIMITS: ExecutionLimits = {
  runMs: 10_000,
  scriptsMs: Infinity,
  luaMs: Infinity,
  acrossMs: 30_000,
  confined: { ...runLimits({ maxRunMs: CONFINED_RUN_MS }), acrossMs: 30_000 },
};

/** A `maxRunMs` of 0 selects the defaults. */
export function runLimits(settings: { readonly maxRunMs: number; readonly lockWaitMs?: number }): ExecutionLimits {
  const { maxRunMs: runMs, lockWaitMs = 0 } = settings;
  if (runMs === 0) return DEFAULT_LIMITS;
  return {
    runMs,
    scriptsMs: runMs,
    luaMs: ACROSS_FACTORS.lua * runMs,
    acrossMs: lockWaitMs + ACROSS_FACTORS.all * runMs,
  };
}

/** The deadline of one run at a time. */
export class ExecutionDeadline {
  private beganMs = 0;
  private atMs = 0;
  private overtimeMs = 0;

  constructor(private readonly clock: Clock) {}

  begin(runMs: number, nowMs = this.clock.monotonicMs()): void {
    this.beganMs = nowMs;
    this.atMs = nowMs + runMs;
    this.overtimeMs = OVERTIME_SHARE * runMs;
  }

  /** Gives the current run less time, from its beginning. */
  shorten(runMs: number): void {
    this.begin(runMs, this.beganMs);
  }

  isExceeded(nowMs = this.clock.monotonicMs()): boolean {
    if (nowMs <= this.atMs) return false;
    if (this.overtimeMs === 0) return true;
    this.atMs = nowMs + this.overtimeMs;
    this.overtimeMs = 0;
    return false;
  }
}
