import type { CommandDirectory, CommandLatency } from '#libs/commands';
import type { ErrorCounts } from '../../context/error-counts.js';
import type { Rows } from './rows.js';

type CommandCounts = Readonly<Record<'requests' | 'errors' | 'rejected', Float64Array>>;

/** INFO commandstats: the commands that this gateway has received. */
export function commandSection(
  commands: CommandDirectory,
  { requests, errors, rejected }: CommandCounts,
  seconds: Float64Array,
): Rows {
  const received = commands.all().filter(({ id }) => requests[id] > 0);
  return received.map(({ id, name }) => {
    const calls = requests[id] - rejected[id];
    // A command that is split over several nodes counts an error for each part.
    const failed = Math.min(calls, errors[id] - rejected[id]);
    const usec = Math.round(seconds[id] * 1e6);
    const times = `usec=${usec},usec_per_call=${(calls === 0 ? 0 : usec / calls).toFixed(2)}`;
    return [`cmdstat_${name}`, `calls=${calls},${times},rejected_calls=${rejected[id]},failed_calls=${failed}`];
  });
}

/** INFO errorstats: this gateway's error replies, by their first word. */
export function errorSection(counts: ErrorCounts): Rows {
  return counts.all().map(({ code, count }) => [`errorstat_${code}`, `count=${count}`]);
}

const PERCENTILES = [50, 99, 99.9];

/** INFO latencystats. A percentile is the upper limit of its bucket. */
export function latencySection(latencies: readonly CommandLatency[]): Rows {
  return latencies.map(({ name, buckets }) => {
    const calls = buckets.reduce((sum, { count }) => sum + count, 0);
    const values = PERCENTILES.map((percentile) => {
      let left = (calls * percentile) / 100;
      const bucket = buckets.find(({ count }) => (left -= count) <= 0);
      return `p${percentile}=${(bucket?.limitMicros ?? 0).toFixed(3)}`;
    });
    return [`latency_percentiles_usec_${name}`, values.join(',')];
  });
}
