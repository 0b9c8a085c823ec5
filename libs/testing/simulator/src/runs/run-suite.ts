/** A kind of lives: what a seed draws, how it is lived, and what is told of it. */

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

/** What is asked for of a life beside its seed. */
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
  /** Moves on whenever seeds come to mean other lives: what was found out about the old ones counts no more. */
  readonly version: number;
  readonly defaultSeconds: number;
  readonly leastSeconds: number;
  readonly mutants: readonly KnownBug[];
  /** Lives that the search for a short history may cost. */
  readonly maxShrinkRuns: number;
  /** What is counted in results, and what it is called. */
  readonly counts: Readonly<Record<string, string>>;
  /** Up to so many copies of each entry can be asked for; 0 where there are no entries. */
  readonly maxReplicas: number;
  draw(seed: number, size: RunSize): P;
  /** `mutant` is empty for a healthy life. `logLine` hears of everything that happens, a line each. */
  live(plan: P, mutant: string, logLine?: (line: string) => void): AnyResult;
  /** How large a plan is, for people. */
  sizeOf(plan: P): string;
  /** Plans that are a little simpler in something else than their steps; each is tried in turn. */
  simpler(plan: P): readonly ((plan: P) => P | undefined)[];
}
