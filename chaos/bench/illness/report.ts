/** The results of the illness suite, their text and their targets. */
import type { Illness } from '../../illness/illness.js';
import { below, type Demand, none } from '../../../bench/lib/demands.js';
import type { LoadWindow } from '../../../bench/lib/load/load-results.js';
import { formatFixed } from '../../../bench/lib/table.js';
import type { Case, Control, Level } from './options.js';

export interface Effects {
  /** By the first word of the error. */
  readonly failed: Readonly<Record<string, number>>;
  /** Reads that did not return the last acknowledged value. */
  readonly wrongReads: number;
  readonly demotions: number;
  /** The cluster's events by name. Times count from the start of the case. */
  readonly events: Record<string, { count: number; readonly firstMs: number }>;
}

export interface Latencies {
  readonly healthy: LoadWindow;
  /** The last seconds of the illness. */
  readonly final: LoadWindow;
  /** Includes the return to a balanced cluster. */
  readonly longestMs: number;
  readonly p99BySecondMs: readonly number[];
  /** What `hypercache doctor` printed at the end of the illness. */
  readonly doctor: readonly string[];
}

export type Result = Effects & { readonly level: Level } & ((Case & Latencies) | { readonly control: Control });

const MAX_WAIT_MS = 5_000;
const MAX_RECOVERY_MS = 15_000;
/** A healthy cluster also has single slow seconds, so a recovery and a relapse each need this many in a row. */
const STEADY_SECONDS = 3;
/** These end in a failover, which may lose writes that were acknowledged at ONE. */
const FAILING_OVER: readonly Illness[] = ['hung-disk', 'no-inbound', 'no-outbound'];

/** Returns when the p99 came to stay within twice the healthy one, or Infinity. */
export function recoveryMs({ healthy, p99BySecondMs }: Latencies): number {
  const isFast = p99BySecondMs.map((p99Ms) => p99Ms <= 2 * healthy.p99Ms);
  let recoveredMs = Infinity;
  for (let second = 0; second + STEADY_SECONDS <= isFast.length; second++) {
    const period = isFast.slice(second, second + STEADY_SECONDS);
    if (!period.includes(false)) recoveredMs = Math.min(recoveredMs, second * 1_000);
    else if (!period.includes(true)) recoveredMs = Infinity;
  }
  return recoveredMs;
}

const seconds = (ms: number): string => (ms === Infinity ? 'never' : `${formatFixed(ms / 1_000, 1)} s`);
const windowText = ({ p50Ms, p99Ms }: LoadWindow): string =>
  `median ${formatFixed(p50Ms, 1)} ms, p99 ${formatFixed(p99Ms, 1)} ms`;
const titleOf = (result: Result): string =>
  `${'control' in result ? result.control : `${result.target}, ${result.illness}`} at ${result.level.toUpperCase()}`;

export function resultText(result: Result): string {
  const failed = Object.entries(result.failed).map(([kind, count]) => `${kind} ${count}`);
  const events = Object.entries(result.events).map(
    ([name, { count, firstMs }]) => `${count} ${name} from ${seconds(firstMs)}`,
  );
  return [
    titleOf(result),
    ...('control' in result ? [] : latencyLines(result)),
    `failed: ${failed.join(', ') || 0}; wrong reads: ${result.wrongReads}; demotions: ${result.demotions}`,
    `events: ${events.join(', ') || 'none'}`,
  ].join('\n  ');
}

function latencyLines(latencies: Latencies): string[] {
  const { healthy, final, longestMs, p99BySecondMs, doctor } = latencies;
  return [
    `healthy: ${windowText(healthy)}; end of the illness: ${windowText(final)}`,
    `longest wait: ${seconds(longestMs)}; recovered: ${seconds(recoveryMs(latencies))}`,
    `p99 by second, in ms: ${p99BySecondMs.map(Math.round).join(' ')}`,
    ...doctor.map((line) => `doctor: ${line}`),
  ];
}

export function demandsOf(result: Result): Demand[] {
  const title = titleOf(result);
  const failed = none(
    `${title}: failed requests`,
    Object.values(result.failed).reduce((sum, count) => sum + count, 0),
  );
  const wrong = none(`${title}: wrong reads`, result.wrongReads);
  if ('control' in result) return [failed, wrong, none(`${title}: demotions`, result.demotions)];
  // The cluster cannot move the clients of an ill gateway.
  if (result.target === 'gateway') return [wrong];
  return [
    failed,
    ...(result.level === 'one' && FAILING_OVER.includes(result.illness) ? [] : [wrong]),
    below(`${title}: longest wait`, result.longestMs, MAX_WAIT_MS, seconds),
    below(`${title}: time to recover`, recoveryMs(result), MAX_RECOVERY_MS, seconds),
  ];
}
