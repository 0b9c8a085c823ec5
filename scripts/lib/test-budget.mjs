// @ts-check
// Enforces the time budget of the tests: the shares must fit the limits, and a file must keep to its share.
import { shareOf, SHARES, SHARES_FILE } from './test-shares.mjs';
import { laneOf, tierOf } from './test-tiers.mjs';

/** @typedef {import('./test-shares.mjs').Shares} Shares */
/** @typedef {import('./test-times.mjs').FileTime} FileTime */
/** @typedef {{ path: string, seconds: number, expectedSeconds: number, isFailure: boolean }} Overrun */

/** The limits of `npm test` and `.ci/run`. They are never raised. */
export const LIMIT_SECONDS = { short: 5 * 60, ci: 45 * 60 };
/** The limits hold for this many cores, and so for this many workers in the lane `faults`. */
const CORES = 2;
const NAMED_RATIO = 2;
const FAILING_RATIO = 3;
const FAILING_EXCESS_CPU_SECONDS = 30;
/** A worker's first files also pay for loading and warming up the shared modules, and any file may pay for a full collection. */
const IGNORED_EXCESS_SECONDS = 5;

/**
 * @template T
 * @param {readonly T[]} items
 * @param {(item: T) => number} valueOf
 * @returns {number}
 */
const sumOf = (items, valueOf) => items.reduce((sum, item) => sum + valueOf(item), 0);

/**
 * The elapsed time that the shares add up to.
 * @param {readonly string[]} files all spec files
 * @param {Shares} shares
 * @returns {{ short: number, ci: number }}
 */
export function plannedSeconds(files, shares = SHARES) {
  const [short, e2e] = /** @type {const} */ (['short', 'e2e']).map((tier) => {
    const own = files.filter((file) => tierOf(file, shares) === tier);
    return shares.overhead[tier] + sumOf(own, (file) => shareOf(file, shares)) / CORES;
  });
  return { short, ci: short + e2e };
}

/**
 * Compares each file with its share. The shares are first scaled by what the other files took, so the speed of the machine
 * cancels out. A file that only waits is named, but never fails.
 * @param {readonly FileTime[]} times
 * @param {'cpuSeconds' | 'seconds'} unit what the shares of these files measure
 * @param {Shares} shares
 * @returns {Overrun[]}
 */
function overrunsAmong(times, unit, shares) {
  return times.flatMap((time) => {
    const others = times.filter((other) => other !== time);
    const weight = shareOf(time.path, shares) / sumOf(others, ({ path }) => shareOf(path, shares));
    const expectedSeconds = weight * sumOf(others, (other) => other[unit]);
    const excessCpuSeconds = time.cpuSeconds - weight * sumOf(others, (other) => other.cpuSeconds);
    const seconds = time[unit];
    const isFailure = seconds >= FAILING_RATIO * expectedSeconds && excessCpuSeconds > FAILING_EXCESS_CPU_SECONDS;
    const isNamed = seconds > NAMED_RATIO * expectedSeconds && seconds - expectedSeconds > IGNORED_EXCESS_SECONDS;
    return isNamed ? [{ path: time.path, seconds, expectedSeconds, isFailure }] : [];
  });
}

/**
 * @param {readonly FileTime[]} times of the files of one tier
 * @param {Shares} shares
 * @returns {{ ok: boolean, lines: string[] }} whether the files have kept to their shares, and lines that name those that have not
 */
export function checkShares(times, shares = SHARES) {
  const withFaults = times.filter(({ path }) => laneOf(path) === 'faults');
  const others = times.filter((time) => !withFaults.includes(time));
  const overruns = [...overrunsAmong(others, 'cpuSeconds', shares), ...overrunsAmong(withFaults, 'seconds', shares)];
  return {
    ok: overruns.every(({ isFailure }) => !isFailure),
    lines: overruns.map(({ path, seconds, expectedSeconds, isFailure }) => {
      const took = `${seconds.toFixed(0)} s${laneOf(path) === 'faults' ? '' : ' of CPU'}`;
      const ratio = `${(seconds / expectedSeconds).toFixed(1)} times its share in ${SHARES_FILE}`;
      return `${isFailure ? 'failed' : 'costly'}: ${path} took ${took}, ${ratio}`;
    }),
  };
}
