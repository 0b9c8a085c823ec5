/** The tables and targets of the join suite. */
import { below, none, type Demand } from '../lib/demands.js';
import type { LoadWindow } from '../lib/load/load-results.js';
import { formatCount, formatFixed, formatMebibytes, formatRatio, formatTable, left, right } from '../lib/table.js';
import type { JoinMeasurement } from './measurement.js';
import type { JoinOptions } from './options.js';

const ONE_REPLICA = { seconds: 10, slowdown: 3 };
/** With replicas, the targets depend on the load. */
const LIGHT = { loadPercent: 5, seconds: 10, p99Ms: 50 };
const LOADED = { seconds: 30, slowdown: 5 };

export function reportJoin({ peak, rate, quiet, phases, restart, resident, failures }: JoinMeasurement): string {
  const restarts =
    restart === undefined ? [] : [{ ...restart, name: `restart (${formatFixed(restart.tookMs / 1_000, 0)} s)` }];
  const rows = [{ name: 'quiet', latencies: quiet }, ...phases, ...restarts].map(({ name, latencies }) => [
    name,
    formatCount(latencies.operations),
    ...[latencies.p50Ms, latencies.p99Ms, latencies.p999Ms, latencies.maxMs].map((ms) => formatFixed(ms, 2)),
  ]);
  const titles = ['operations', 'p50 ms', 'p99 ms', 'p99.9 ms', 'max ms'].map(right);
  const moves = phases.map(({ name, tookMs, moves: count, abortedMoves, moveMs, shares }) => [
    name,
    formatFixed(tookMs / 1_000, 2),
    String(count),
    String(abortedMoves),
    formatFixed(moveMs, 0),
    shares.join('/'),
  ]);
  const moveTitles = ['seconds', 'moves', 'aborted', 'ms each', 'partitions'].map(right);
  const lines = [
    `highest throughput ${formatCount(peak)} operations/s, load ${formatCount(rate)}`,
    formatTable([left('latencies'), ...titles], rows),
    formatTable([left('moves'), ...moveTitles], moves),
  ];
  if (resident.length > 0) {
    const nodes = resident[0].map((_, node) => right(`storage-${node + 1}`));
    const rounds = resident.map((bytes, round) => [String(round), ...bytes.map(formatMebibytes)]);
    lines.push(formatTable([left('resident after round'), ...nodes], rounds));
  }
  const kinds = Object.entries(failures.failed).map(([kind, count]) => `${kind} ${formatCount(count)}`);
  if (kinds.length > 0) lines.push(`failed: ${kinds.join(', ')}; writes of unknown outcome: ${failures.unknownWrites}`);
  if (failures.examples.length > 0) lines.push(failures.examples.join('\n'));
  return lines.join('\n\n');
}

export function joinDemands({ quiet, phases, restart, failures }: JoinMeasurement, options: JoinOptions): Demand[] {
  const seconds = (value: number): string => `${formatFixed(value, 2)} s`;
  const ms = (value: number): string => `${formatFixed(value, 1)} ms`;
  const isLight = options.copies > 1 && options.loadPercent <= LIGHT.loadPercent;
  const demanded = options.copies > 1 ? LOADED : ONE_REPLICA;
  const p99Of = (name: string, { p99Ms }: LoadWindow): Demand =>
    isLight
      ? below(`${name}: p99`, p99Ms, LIGHT.p99Ms, ms)
      : below(`${name}: p99 beside the quiet one`, p99Ms / quiet.p99Ms, demanded.slowdown, formatRatio);
  const ofPhases = phases.flatMap(({ name, tookMs, latencies }) => [
    below(`${name}: time until the shares are even`, tookMs / 1_000, (isLight ? LIGHT : demanded).seconds, seconds),
    p99Of(name, latencies),
  ]);
  if (isLight && restart !== undefined) ofPhases.push(p99Of('restart', restart.latencies));
  const failed = Object.values(failures.failed).reduce((sum, count) => sum + count, 0);
  return [
    ...ofPhases,
    none('failed operations', failed),
    none('wrong values', failures.wrong),
    none('missing keys', failures.missing),
  ];
}
