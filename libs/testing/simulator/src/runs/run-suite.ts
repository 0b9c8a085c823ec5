/** A suite of simulation runs: how a seed becomes a plan, how the plan is executed, and what is reported. */

export interface AnyPlan {
  readonly seed: number;
  /** Ascending by time. */
  readonly steps: readonly { readonly atMs: number; readonly kind: string }[];
}

export interface AnyResult {
  readonly seed: number;
  /** The promise that was broken; undefined where none was. */
  readonly problem: string | undefined;
  /** When that was, or the end; simulated milliseconds. */
  readonly atMs: number;
}

/** The parameters of a run other than its seed. */
export interface RunSize {
  readonly seconds: number;
  /** Of each entry; 0: as the seed says. */
  readonly copies: number;
}

export interface KnownBug {
  readonly name: string;
  readonly description: string;
  /** As many as it takes to see the bug; without it, as the seed says. */
  readonly copies?: number;
  /** The first that is tried; without it, 1. */
  readonly seed?: number;
}

export interface RunSuite<P extends AnyPlan> {
  /** As in `--suite`. */
  readonly name: string;
  readonly description: string;
  /** Incremented whenever seeds start to produce different runs, which invalidates the stored results. */
  readonly version: number;
  readonly defaultSeconds: number;
  readonly leastSeconds: number;
  readonly mutants: readonly KnownBug[];
  /** The maximum number of runs that the shrinker may use. */
  readonly maxShrinkRuns: number;
  /** What is counted in results, and what it is called. */
  readonly counts: Readonly<Record<string, string>>;
  /** Up to so many copies of each entry can be asked for; 0 where there are no entries. */
  readonly maxReplicas: number;
  draw(seed: number, size: RunSize): P;
  /** Executes a plan. `mutant` is empty for a run without one. `logLine` receives one line per event. */
  live(plan: P, mutant: string, logLine?: (line: string) => void): AnyResult;
  /** How large a plan is, for people. */
  sizeOf(plan: P): string;
  /** Plans that are a little simpler in something else than their steps; each is tried in turn. */
  simpler(plan: P): readonly ((plan: P) => P | undefined)[];
}
