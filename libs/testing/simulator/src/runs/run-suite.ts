/** A suite of simulation runs: how a seed becomes a plan, how the plan is executed, and what is reported. */

export interface AnyPlan {
  readonly seed: number;
  /** Sorted by time. */
  readonly steps: readonly { readonly atMs: number; readonly kind: string }[];
}

export interface AnyResult {
  readonly seed: number;
  /** The violation, or undefined if there was none. */
  readonly problem: string | undefined;
  /** The time of the violation, or of the end of the run, in simulated milliseconds. */
  readonly atMs: number;
}

/** The parameters of a run other than its seed. */
export interface RunSize {
  readonly seconds: number;
  /** The number of replicas. With 0, the seed decides. */
  readonly copies: number;
}

export interface KnownBug {
  readonly name: string;
  readonly description: string;
  /** The number of replicas needed to expose the bug. By default, the seed decides. */
  readonly copies?: number;
  /** The first seed to try. The default is 1. */
  readonly seed?: number;
}

export interface RunSuite<P extends AnyPlan> {
  /** The value of `--suite`. */
  readonly name: string;
  readonly description: string;
  /** Incremented whenever seeds start to produce different runs, which invalidates the stored results. */
  readonly version: number;
  readonly defaultSeconds: number;
  readonly leastSeconds: number;
  readonly mutants: readonly KnownBug[];
  /** The maximum number of runs that the shrinker may use. */
  readonly maxShrinkRuns: number;
  /** Maps the counters in results to their labels. */
  readonly counts: Readonly<Record<string, string>>;
  /** Maps the counters that the report also gives in percent to the counters that they are a part of. */
  readonly shares?: Readonly<Record<string, string>>;
  /** The highest number of replicas that can be requested, or 0 if the suite has no entries. */
  readonly maxReplicas: number;
  draw(seed: number, size: RunSize): P;
  /** Executes a plan. `mutant` is empty for a run without one. `logLine` receives one line per event. */
  execute(plan: P, mutant: string, logLine?: (line: string) => void): AnyResult;
  /** Describes the size of a plan in words. */
  sizeOf(plan: P): string;
  /** Returns simplifications of a plan that do not concern its steps. Each is tried in turn. */
  simpler(plan: P): readonly ((plan: P) => P | undefined)[];
}
