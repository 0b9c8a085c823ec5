/** The results of the join suite. */
import type { LoadFailures, LoadWindow } from '../lib/load/load-results.js';

/** A period in which partitions move. */
export interface MovingPhase {
  readonly name: 'join' | 'drain';
  /** From the event that began the period to the event of the last move. */
  readonly tookMs: number;
  readonly moves: number;
  readonly abortedMoves: number;
  /** The median duration of a move. */
  readonly moveMs: number;
  /** The number of partitions of each node afterwards. */
  readonly shares: readonly number[];
  readonly latencies: LoadWindow;
}

/** A rolling restart of the storage nodes, until the last has its share of primaries again. */
export type Restart = Pick<MovingPhase, 'tookMs' | 'latencies'>;

export interface JoinMeasurement {
  /** Operations per second. */
  readonly peak: number;
  readonly rate: number;
  readonly quiet: LoadWindow;
  readonly phases: readonly MovingPhase[];
  readonly restart?: Restart | undefined;
  /** The resident bytes of the original nodes before the further rounds, and after each. Empty without rounds. */
  readonly resident: readonly (readonly number[])[];
  readonly failures: LoadFailures & { readonly unknownWrites: number };
}
