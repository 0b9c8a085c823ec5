import { collectDefaultMetrics, type Counter, Gauge, Registry } from 'prom-client';
import { ArrayHistogram, type ArrayHistogramOptions } from './array-histogram.js';
import type { MetricText } from './metric-text.js';
import { SampledCounter, type MetricSample, type SampledOptions } from './sampled-counter.js';

export interface MetricsRegistryOptions {
  readonly node: string;
  /** `gateway`, `storage-node`, `coordinator` or `standalone`. */
  readonly role: string;
  /** Whether to include process and Node.js metrics. Default true. */
  readonly processMetrics?: boolean;
}

export interface GaugeOptions extends SampledOptions {
  /** A gauge without labels is 0 while `read` returns no sample, unless this is set. It then has no sample. */
  readonly mayBeAbsent?: boolean;
}

export interface ArrayCounterOptions extends MetricText {
  readonly labelName: string;
  /** Label value i corresponds to element i of the array. */
  readonly labelValues: readonly string[];
  readonly groupName: string;
  /** Totals since the start, one per label value, by the value of the label `groupName`. */
  readonly read: () => ReadonlyMap<string, Float64Array>;
}

/** prom-client gives these gauges the suffix of a counter. */
const MISNAMED_PROCESS_GAUGES = [
  'nodejs_active_handles_total',
  'nodejs_active_requests_total',
  'nodejs_active_resources_total',
];

/**
 * All metrics of one process. Hosts count in plain numbers and typed arrays. The expensive work (labels, objects, text)
 * happens only on a scrape.
 */
export class MetricsRegistry {
  private readonly registry = new Registry();
  private readonly collectors: (() => void)[] = [];

  constructor({ node, role, processMetrics = true }: MetricsRegistryOptions) {
    this.registry.setDefaultLabels({ node, role });
    // They begin at the first scrape, because sampling the event loop wakes the process 100 times per second.
    if (processMetrics) this.addCollector(() => this.addProcessMetrics());
  }

  private addProcessMetrics(): void {
    if (this.registry.getSingleMetric('process_cpu_seconds_total') !== undefined) return;
    collectDefaultMetrics({ register: this.registry });
    // prom-client counts CPU time only from now on.
    const { user, system } = process.cpuUsage();
    for (const [kind, micros] of Object.entries({ cpu_user: user, cpu_system: system, cpu: user + system })) {
      (this.registry.getSingleMetric(`process_${kind}_seconds_total`) as Counter).inc(micros / 1e6);
    }
    for (const name of MISNAMED_PROCESS_GAUGES) this.markUntyped(name);
  }

  /** The Content-Type of the text that {@link metrics} returns. */
  get contentType(): string {
    return this.registry.contentType;
  }

  /** Registers a function that runs at the start of each scrape, to compute values that several metrics share. */
  addCollector(collect: () => void): void {
    this.collectors.push(collect);
  }

  /** Registers a counter: totals that only increase. */
  counter(options: SampledOptions): void {
    new SampledCounter(options, this.registry);
  }

  /** Registers a counter without labels. It has no sample while `read` returns undefined. */
  plainCounter(text: MetricText, read: () => number | undefined): void {
    this.counter(unlabeled(text, read));
  }

  /** Registers a counter with one label. `read` returns the total for each value of the label. */
  counterBy(text: MetricText, label: string, read: () => Readonly<Record<string, number>>): void {
    this.counter(labeled(text, label, read));
  }

  /**
   * Registers a counter backed by typed arrays. Labels with a zero total are omitted, because few of the 250 commands
   * in a table are in use.
   */
  counterFromArray({ name, help, labelName, labelValues, groupName, read }: ArrayCounterOptions): void {
    const samples = function* (): Generator<MetricSample> {
      for (const [group, totals] of read()) {
        for (let row = 0; row < labelValues.length; row++) {
          if (totals[row] > 0)
            yield { labels: { [labelName]: labelValues[row], ...labelOf(groupName, group) }, value: totals[row] };
        }
      }
    };
    this.counter({ name, help, labelNames: [labelName, groupName], read: samples });
  }

  /** Registers a gauge. Label sets that `read` no longer returns are removed. */
  gauge({ name, help, labelNames, read, mayBeAbsent = false }: GaugeOptions): void {
    new Gauge({
      name,
      help,
      labelNames: [...labelNames],
      registers: [this.registry],
      collect() {
        this.reset();
        if (mayBeAbsent) this.remove({});
        for (const { labels, value } of read()) this.set({ ...labels }, value);
      },
    });
  }

  /** Registers a gauge without labels. It is 0 while `read` returns undefined. */
  plainGauge(text: MetricText, read: () => number | undefined): void {
    this.gauge(unlabeled(text, read));
  }

  /** Registers a gauge with one label. `read` returns the gauge for each value of the label. */
  gaugeBy(text: MetricText, label: string, read: () => Readonly<Record<string, number>>): void {
    this.gauge(labeled(text, label, read));
  }

  /**
   * Exposes a gauge without a type. This is for released names and labels that Prometheus reserves for other types.
   * Queries are unaffected.
   */
  markUntyped(name: string): void {
    const metric = this.registry.getSingleMetric(name);
    if (metric !== undefined) Object.assign(metric, { type: 'untyped' });
  }

  histogramFromArrays(options: ArrayHistogramOptions): void {
    new ArrayHistogram(options, this.registry);
  }

  /** Returns all metrics in the Prometheus text format. */
  async metrics(): Promise<string> {
    for (const collect of this.collectors) collect();
    return this.registry.metrics();
  }
}

/** To Prometheus, an empty label is the same as none. */
function labelOf(name: string, value: string): MetricSample['labels'] {
  return value === '' ? {} : { [name]: value };
}

function unlabeled(text: MetricText, read: () => number | undefined): SampledOptions {
  const samples = (): MetricSample[] => {
    const value = read();
    return value === undefined ? [] : [{ labels: {}, value }];
  };
  return { ...text, labelNames: [], read: samples };
}

function labeled(text: MetricText, label: string, read: () => Readonly<Record<string, number>>): SampledOptions {
  const samples = (): MetricSample[] =>
    Object.entries(read()).map(([name, value]) => ({ labels: labelOf(label, name), value }));
  return { ...text, labelNames: [label], read: samples };
}
