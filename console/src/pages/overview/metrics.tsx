/** Live charts. The gateway reports counters, and the page keeps the series for as long as it is open. */
import { type ReactNode, useMemo, useRef } from 'react';
import type uPlot from 'uplot';
import { get } from '../../api/client.js';
import type { CommandLatency, StoreStatistics } from '../../api/replies.js';
import { useIsConfined } from '../../api/session.js';
import { POLL_MS, type Resource, useResource } from '../../api/use-resource.js';
import { formatBytes, formatCompact, formatMs, formatPercent } from '../../data/format.js';
import { hitRatioBetween, hotReadsBetween, keyRateBetween, sum, trafficBetween } from '../../data/rates.js';
import { Chart, type ChartDefinition } from '../../parts/chart.js';
import { Failure } from '../../parts/feedback.js';
import { Card } from '../../parts/layout.js';

const WINDOW_SECONDS = 300;

const THROUGHPUT: ChartDefinition = { series: ['commands/s'], format: formatCompact };
const KEY_OPERATIONS: ChartDefinition = { series: ['keys/s'], format: formatCompact };
const LATENCY: ChartDefinition = { series: ['p50', 'p99'], format: formatMs };
const HIT_RATIO: ChartDefinition = { series: ['hits per read'], format: formatPercent, max: 1 };
const HOT_READS: ChartDefinition = { series: ['answered by gateways'], format: formatPercent, max: 1 };
const LEASE_WAIT: ChartDefinition = { series: ['mean per waiting write'], format: formatMs };
const MEMORY: ChartDefinition = { series: ['with all replicas'], format: formatBytes };

type Sample<Field extends string> = Readonly<Record<Field, number | null>> & { readonly atSeconds: number };

/** Polls `path`, and derives one sample from each reply and the one before it. */
function useSamples<Reply, Field extends string>(
  path: string,
  derive: (reply: Reply, previous: Reply | undefined, seconds: number) => Record<Field, number | null>,
): Resource<readonly Sample<Field>[]> {
  const last = useRef<{ reply: Reply; atSeconds: number; samples: readonly Sample<Field>[] }>(undefined);
  const load = async (): Promise<readonly Sample<Field>[]> => {
    const reply = await get<Reply>(path);
    const atSeconds = (performance.timeOrigin + performance.now()) / 1000;
    const previous = last.current;
    const sample = { ...derive(reply, previous?.reply, atSeconds - (previous?.atSeconds ?? 0)), atSeconds };
    const samples = [...(previous?.samples ?? []), sample].filter(
      (each) => each.atSeconds > atSeconds - WINDOW_SECONDS,
    );
    last.current = { reply, atSeconds, samples };
    return samples;
  };
  return useResource(path, load, { pollMs: POLL_MS, route: `GET ${path}` });
}

export function Metrics(): ReactNode {
  const isConfined = useIsConfined();
  const stores = useSamples('cluster/stats', (reply: { stores: StoreStatistics[] }, previous, seconds) => ({
    perSecond: previous === undefined ? null : keyRateBetween(previous.stores, reply.stores, seconds),
    hitRatio: previous === undefined ? null : hitRatioBetween(previous.stores, reply.stores),
    usedBytes: sum(reply.stores, 'used_bytes'),
    ...hotReadsBetween(previous?.stores ?? reply.stores, reply.stores),
  }));
  return (
    <div className="metrics">
      {isConfined ? (
        <Metric title="Reads and writes" definition={KEY_OPERATIONS} samples={stores} fields="perSecond" unit="/s" />
      ) : (
        <CommandMetrics />
      )}
      <Metric title="Hit ratio" definition={HIT_RATIO} samples={stores} fields="hitRatio" />
      <Metric title="Hot reads" definition={HOT_READS} samples={stores} fields="hotShare" />
      <Metric title="Wait for gateways" definition={LEASE_WAIT} samples={stores} fields="leaseWaitMs" />
      <Metric title="Memory" definition={MEMORY} samples={stores} fields="usedBytes" />
    </div>
  );
}

/** These cover the commands of all stores. */
function CommandMetrics(): ReactNode {
  const traffic = useSamples('cluster/latency', (reply: { commands: CommandLatency[] }, previous, seconds) =>
    previous === undefined
      ? { perSecond: null, p50Ms: null, p99Ms: null }
      : trafficBetween(previous.commands, reply.commands, seconds),
  );
  return (
    <>
      <Metric title="Throughput" definition={THROUGHPUT} samples={traffic} fields="perSecond" unit="/s" />
      <Metric title="Command time" definition={LATENCY} samples={traffic} fields="p50Ms p99Ms" unit=" p99" />
    </>
  );
}

interface MetricProps {
  readonly title: string;
  readonly definition: ChartDefinition;
  readonly samples: Resource<readonly Sample<string>[]>;
  /** The field of each series, separated by spaces. The heading shows the latest value of the last one. */
  readonly fields: string;
  readonly unit?: string;
}

function Metric({ title, definition, samples: { data, error, isAllowed }, fields, unit }: MetricProps): ReactNode {
  const columns = useMemo(
    () => ['atSeconds', ...fields.split(' ')].map((field) => (data ?? []).map((sample) => sample[field])),
    [data, fields],
  );
  if (!isAllowed) return null;
  const latest = error === undefined ? columns.at(-1)?.at(-1) : undefined;
  const figure = (
    <span className="figure">
      {latest == null ? '–' : definition.format(latest)}
      {latest != null && <small>{unit}</small>}
    </span>
  );
  return (
    <Card title={title} aside={figure}>
      {(data !== undefined || error === undefined) && (
        <Chart definition={definition} data={columns as uPlot.AlignedData} />
      )}
      <Failure error={error} />
    </Card>
  );
}
