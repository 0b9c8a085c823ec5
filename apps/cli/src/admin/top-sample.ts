/** The samples of `hypercache top`, and the rates between two of them. */
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import { busyWorkOf, readClusterState, totalOf, type ClusterState, type Figure, type Member } from './cluster-state.js';
import { diagnose, healthOf, type Health } from './diagnosis.js';
import { unlessRefused } from './failures.js';
import type { Gateway } from './gateway-session.js';

/** Calls by the upper limit of their latency, in microseconds. */
type Histogram = ReadonlyMap<number, number>;

export interface Sample {
  readonly atMs: number;
  readonly state: ClusterState;
  /** By command. Undefined if the user may not read them. */
  readonly latencies: ReadonlyMap<string, Histogram> | undefined;
  readonly hotKeys: readonly Readonly<Record<string, Reply>>[];
}

export interface CommandRates {
  readonly ops_per_second: number | null;
  readonly p50_us: number | null;
  readonly p99_us: number | null;
}

export interface NodeRates extends Pick<
  Member,
  'id' | 'role' | 'state' | 'connections' | 'keys' | 'used_bytes' | 'replica_lag_ms'
> {
  /** The long work that blocks the node. Its figures are from before that work. */
  readonly busy: string | null;
  readonly ops_per_second: number | null;
  readonly cpu_ratio: number | null;
}

export interface Frame extends CommandRates {
  readonly time: string;
  /** Set if the frame covers only this store. Its operations are then the reads and writes of keys. */
  readonly store?: string;
  readonly health: Health;
  readonly hit_ratio: number | null;
  readonly evictions_per_second: number | null;
  readonly keys: number | null;
  readonly used_bytes: number | null;
  readonly limit_bytes: number | null;
  readonly stores_limit_bytes: number | null;
  readonly nodes: readonly NodeRates[];
  readonly commands: readonly (CommandRates & { readonly name: string })[];
  readonly hot_keys: Sample['hotKeys'];
}

const LISTED_ROWS = 5;
/** The commands that `top` itself sends are left out of the rates. */
const OWN_COMMANDS = /^(cluster\|(ring|members|info|leader)|latency\|histogram|hotkeys)$/;

export async function takeSample(gateway: Gateway): Promise<Sample> {
  const atMs = performance.now();
  const [state, histograms, hotKeys] = await Promise.all([
    readClusterState(gateway),
    unlessRefused(gateway.run('LATENCY', 'HISTOGRAM'), /^NOPERM/),
    readHotKeys(gateway),
  ]);
  const latencies = histograms === undefined ? undefined : latenciesOf(histograms);
  return { atMs, state, latencies, hotKeys };
}

export async function readHotKeys(gateway: Gateway): Promise<Sample['hotKeys']> {
  return listOf(await unlessRefused(gateway.run('HOTKEYS', 'COUNT', String(LISTED_ROWS)), /^NOPERM/)).map(fieldsOf);
}

function latenciesOf(reply: Reply): Map<string, Histogram> {
  const commands = Object.entries(fieldsOf(reply)).filter(([name]) => !OWN_COMMANDS.test(name));
  return new Map(commands.map(([name, fields]) => [name, histogramOf(listOf(fieldsOf(fields)['histogram_usec']))]));
}

/** The reply alternates limits and cumulative counts. */
function histogramOf(cumulative: readonly Reply[]): Histogram {
  const histogram = new Map<number, number>();
  for (let index = 0; index < cumulative.length; index += 2) {
    histogram.set(Number(cumulative[index]), Number(cumulative[index + 1]) - Number(cumulative[index - 1] ?? 0));
  }
  return histogram;
}

export function frameBetween(before: Sample, after: Sample): Frame {
  const seconds = (after.atMs - before.atMs) / 1_000;
  const { members } = after.state;
  const busy = busyWorkOf(after.state);
  const earlier = new Map(before.state.members.map((member) => [member.id, member]));
  /** Null across a restart or a reset of the counters. */
  const rateOf = (member: Member, figure: Figure): number | null => {
    const previous = earlier.get(member.id);
    const [from, to] = [previous?.incarnation === member.incarnation ? previous[figure] : null, member[figure]];
    return from === null || to === null || to < from ? null : (to - from) / seconds;
  };
  const totalRate = (figure: Figure): number => members.reduce((sum, member) => sum + (rateOf(member, figure) ?? 0), 0);
  const lookups = totalRate('hits') + totalRate('misses');
  const calls = [...(after.latencies ?? [])].map(([name, now]) => ({
    name,
    calls: callsSince(before.latencies?.get(name), now),
  }));
  const commands = calls
    .filter((each) => each.calls.length > 0)
    .map((each) => ({ name: each.name, ...commandRates(each.calls, seconds) }));
  return {
    time: new Date().toISOString(),
    health: healthOf(diagnose(after.state)),
    ...commandRates(
      calls.flatMap((each) => each.calls),
      seconds,
    ),
    ...(after.latencies === undefined && { ops_per_second: null }),
    hit_ratio: lookups === 0 ? null : rounded(totalRate('hits') / lookups, 4),
    evictions_per_second: totalOf(members, 'evicted') === null ? null : rounded(totalRate('evicted'), 1),
    keys: totalOf(members, 'primary_keys'),
    used_bytes: totalOf(members, 'used_bytes'),
    limit_bytes: totalOf(members, 'limit_bytes'),
    stores_limit_bytes: totalOf(members, 'stores_limit_bytes'),
    nodes: members
      .filter(({ role }) => role !== 'coordinator')
      .map((member) => nodeRates(member, busy.get(member.id) ?? null, (figure) => rateOf(member, figure))),
    commands: commands.toSorted((a, b) => Number(b.ops_per_second) - Number(a.ops_per_second)).slice(0, LISTED_ROWS),
    hot_keys: after.hotKeys,
  };
}

function nodeRates(member: Member, busy: string | null, rateOf: (figure: Figure) => number | null): NodeRates {
  const { id, role, state, connections, keys, used_bytes, replica_lag_ms } = member;
  const cpuMsPerSecond = rateOf('cpu_ms');
  return {
    id,
    role,
    state,
    busy,
    ops_per_second: rounded(rateOf('operations'), 0),
    cpu_ratio: rounded(cpuMsPerSecond && cpuMsPerSecond / 1_000, 3),
    connections,
    keys,
    used_bytes,
    replica_lag_ms,
  };
}

type Bucket = readonly [limitMicros: number, calls: number];

/** Counts fall when a gateway restarts or the statistics are reset. Such buckets are left out. */
function callsSince(before: Histogram | undefined, after: Histogram): Bucket[] {
  return [...after]
    .map(([limit, calls]): Bucket => [limit, calls - (before?.get(limit) ?? 0)])
    .filter(([, calls]) => calls > 0);
}

function commandRates(buckets: readonly Bucket[], seconds: number): CommandRates {
  const sorted = buckets.toSorted(([a], [b]) => a - b);
  const total = sorted.reduce((sum, [, calls]) => sum + calls, 0);
  const percentile = (share: number): number | null => {
    let left = total * share;
    return sorted.find(([, calls]) => (left -= calls) <= 0)?.[0] ?? null;
  };
  return { ops_per_second: rounded(total / seconds, 1), p50_us: percentile(0.5), p99_us: percentile(0.99) };
}

export function rounded(value: number | null, digits: number): number | null {
  return value === null ? null : Number(value.toFixed(digits));
}
