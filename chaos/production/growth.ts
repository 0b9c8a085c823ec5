/**
 * Summarizes the soak test's samples for each role. A restart resets memory and handles, so first and last values alone
 * could hide a leak. The rise within one run of a process is therefore given too.
 */
import { groupBy } from '../../bench/lib/group-by.js';
import type { GaugeName } from '../../bench/soak/gauges.js';
import type { Sample } from '../../bench/soak/sample.js';

const REPORTED: readonly GaugeName[] = ['resident', 'heap', 'external', 'descriptors', 'handles', 'dataFolder'];
/** A younger process is still loading code and filling its pools. */
export const WARM_UP_MS = 60_000;

export interface Reading {
  /** The same for all readings of one round. */
  readonly atMs: number;
  readonly role: string;
  readonly process: string;
  readonly pid: number;
  readonly ageMs: number;
  readonly sample: Sample;
}

export interface Rise {
  readonly amount: number;
  readonly overMs: number;
}

export interface RoleGrowth {
  readonly role: string;
  readonly gauge: GaugeName;
  /** The highest value among the role's processes in the first round, in the last, and in any. */
  readonly first: number;
  readonly last: number;
  readonly peak: number;
  /** The largest difference between the first and the last warm reading of one run. Undefined if no run has two. */
  readonly rise: Rise | undefined;
}

interface Point extends Reading {
  readonly value: number;
}

/** The readings must be in the order of their times. */
export function growthByRole(readings: readonly Reading[]): RoleGrowth[] {
  return groupBy(readings, ({ role }) => role).flatMap(([role, ofRole]) =>
    REPORTED.flatMap((gauge) => {
      const points = ofRole.flatMap((reading): Point[] => {
        const value = reading.sample[gauge];
        return value === undefined ? [] : [{ ...reading, value }];
      });
      if (points.length === 0) return [];
      const highest = groupBy(points, ({ atMs }) => atMs).map(([, round]) =>
        Math.max(...round.map(({ value }) => value)),
      );
      const [first, last, peak] = [highest[0], highest[highest.length - 1], Math.max(...highest)];
      return [{ role, gauge, first, last, peak, rise: largestRise(points) }];
    }),
  );
}

function largestRise(points: readonly Point[]): Rise | undefined {
  const warm = points.filter(({ ageMs }) => ageMs >= WARM_UP_MS);
  return groupBy(warm, ({ process, pid }) => `${process} ${pid}`)
    .filter(([, run]) => run.length > 1)
    .map(([, run]) => {
      const [first, last] = [run[0], run[run.length - 1]];
      return { amount: last.value - first.value, overMs: last.atMs - first.atMs };
    })
    .sort((a, b) => b.amount - a.amount)
    .at(0);
}
