/**
 * Decides from the samples whether a quantity grows.
 *
 * The samples are split into equal windows, and each window is reduced to its floor, a low percentile. Spikes and the teeth of
 * a saw-tooth do not move the floor, but a leak raises it in window after window. The largest rise between two windows is left
 * out, because a pool that grows once is no leak. A rise of several allowances fails even if it is a single step.
 */
import { percentile } from '../lib/statistics.js';
import { type GaugeName, GAUGES, type Series } from './gauges.js';

const WINDOWS = 5;
const MIN_SAMPLES_PER_WINDOW = 4;
export const MIN_SAMPLES = WINDOWS * MIN_SAMPLES_PER_WINDOW;
/** Above zero, so that a long window ignores a single low outlier. */
const FLOOR_PERCENTILE = 10;
const MAX_STEP_ALLOWANCES = 4;

export interface Growth {
  readonly floors: readonly number[];
  /** The rise from the first floor to the last, without the largest step. */
  readonly steadyRise: number;
  readonly isGrowing: boolean;
}

export interface Trend extends Growth {
  readonly process: string;
  readonly gauge: GaugeName;
}

/** Throws a RangeError if there are too few samples, or if one is not a number. Neither may count as a pass. */
export function growthOf(values: readonly number[], allowance: number): Growth {
  if (values.length < MIN_SAMPLES)
    throw new RangeError(`${values.length} samples are too few; ${MIN_SAMPLES} are needed`);
  if (!values.every(Number.isFinite)) throw new RangeError('a sample is not a number');
  const startOf = (window: number): number => Math.floor((window * values.length) / WINDOWS);
  const floors = Array.from({ length: WINDOWS }, (_, window) =>
    percentile(values.slice(startOf(window), startOf(window + 1)), FLOOR_PERCENTILE),
  );
  const rise = floors[WINDOWS - 1] - floors[0];
  const largestStep = Math.max(0, ...floors.slice(1).map((floor, i) => floor - floors[i]));
  const steadyRise = Math.max(0, rise - largestStep);
  return { floors, steadyRise, isGrowing: steadyRise > allowance || rise > MAX_STEP_ALLOWANCES * allowance };
}

export function trendsOf(series: readonly Series[]): Trend[] {
  return series.map(({ process, gauge, values }) => ({ process, gauge, ...growthOf(values, GAUGES[gauge].allowance) }));
}
