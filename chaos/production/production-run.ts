/** What `--production` adds to a run: scheduled clients, the soak test's activities and samples, history reads, the restore and the figures. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SimRng } from '#libs/testing/simulator';
import { busyWarning, machineFacts, type MachineFacts, machineText } from '../../bench/lib/machine.js';
import type { Resources } from '../../bench/lib/resources.js';
import { writeResult } from '../../bench/lib/result-file.js';
import { progress } from '../../bench/lib/suite.js';
import { preloadProbe, type Subject } from '../../bench/soak/deployment.js';
import { samplesOf } from '../../bench/soak/sample.js';
import { type ArchiveFigures, checkArchive } from '../archive/check-archive.js';
import { type ChaosCluster, PRODUCTION_FLAGS } from '../cluster/chaos-cluster.js';
import { STORE_FLAGS } from '../cluster/checked-store.js';
import { HistoryCheck } from '../history/history-check.js';
import { HistoryLoad } from '../history/history-load.js';
import type { Client } from '../load/client.js';
import type { Episode } from '../nemesis/fault.js';
import type { Journal } from '../nemesis/journal.js';
import { prefixChangesIn } from '../nemesis/prefixes.js';
import { type ChaosOptions, type ProductionOptions, repetitionOf } from '../options.js';
import type { Verdict } from '../verify/verify.js';
import { ActivityLoad } from './activity-load.js';
import { Availability, type Request } from './availability.js';
import type { Reading } from './growth.js';
import { Plan } from './plan.js';
import { demandsOf, figuresOf, figuresText, progressText } from './report.js';
import { ScheduledClient, type Surroundings } from './scheduled-client.js';

/**
 * Each part's share of the requests. Only `operations` and `rest` send without waiting for replies. The other parts have small
 * shares, so that they catch up soon after a pause.
 */
const SHARES = {
  operations: 0.64,
  rest: 0.05,
  history: 0.05,
  records: 0.01,
  strings: 0.07,
  expiries: 0.05,
  collections: 0.07,
  scripts: 0.01,
  queues: 0.02,
  transfers: 0.03,
};
/** Each waits for its replies, which come from a disk. Fewer clients would fall behind their schedule. */
const HISTORY_CLIENTS = 8;
const PROGRESS_MS = 60_000;
/** Each sample costs every service a full garbage collection. */
const SAMPLE_MS = 30_000;
const MAX_FAILURES_LOGGED = 100_000;

interface Setup {
  readonly options: ChaosOptions;
  readonly production: ProductionOptions;
  readonly startedAt: Date;
  readonly machine: MachineFacts;
  readonly probePathOf: (pid: number) => string;
}

interface Stage {
  readonly cluster: ChaosCluster;
  readonly journal: Journal;
  readonly nowMs: () => number;
}

export class ProductionRun {
  private readonly availability: Availability;
  private readonly plan: Plan;
  private readonly activities: ActivityLoad;
  private readonly historyCheck = new HistoryCheck(() => this.lastMoveMs());
  private readonly historyLoad: HistoryLoad;
  private archive: ArchiveFigures | undefined;
  private readonly readings: Reading[] = [];
  private readonly timers: NodeJS.Timeout[];
  private sampling = Promise.resolve();
  private failuresLogged = 0;
  private seconds = 0;

  private constructor(
    private readonly setup: Setup,
    private readonly stage: Stage,
  ) {
    const { cluster, journal, nowMs } = stage;
    this.availability = new Availability(journal, nowMs());
    this.plan = new Plan(cluster.cast, cluster.bus, new SimRng(setup.options.seed).fork('plan'));
    this.activities = new ActivityLoad((name) => this.clientsFor(name, cluster.cast.gateways.length), nowMs);
    this.historyLoad = new HistoryLoad(
      this.clientsFor('history', HISTORY_CLIENTS),
      this.historyCheck,
      new SimRng(setup.options.seed).fork('history'),
    );
    const showProgress = (): void =>
      progress(`minute ${Math.round(nowMs() / 60_000)}: ${progressText(this.availability.total)}`);
    this.timers = [
      setInterval(showProgress, PROGRESS_MS).unref(),
      setInterval(() => void this.sample(), SAMPLE_MS).unref(),
    ];
  }

  /** Call this before any service starts. The returned function begins the measurement. */
  static async prepare(
    options: ChaosOptions,
    production: ProductionOptions,
    resources: Resources,
  ): Promise<(stage: Stage) => ProductionRun> {
    const machine = await machineFacts(['nats-server']);
    const setup = { options, production, machine, startedAt: new Date(), probePathOf: preloadProbe(resources) };
    return (stage) => new ProductionRun(setup, stage);
  }

  /** Returns clients that are spread over the gateways, and whose requests are spread evenly in time. */
  clientsFor(part: keyof typeof SHARES, count: number): Client[] {
    const { cluster, nowMs } = this.stage;
    const { gateways } = cluster.cast;
    const protocol = part === 'rest' ? 'http' : 'resp';
    const surroundings: Surroundings = {
      nowMs,
      sleep: (ms) => sleep(ms),
      addressOf: (id) => (this.isOffered(id) ? cluster.addressOf(id, protocol) : undefined),
      record: (request, failure) => this.record({ ...request, part }, failure),
    };
    const spacingMs = 1_000 / (this.setup.production.rate * SHARES[part]);
    return Array.from({ length: count }, (_, i) => {
      const order = gateways.map((_id, turn) => gateways[(i + turn) % gateways.length]);
      const schedule = { firstDueMs: nowMs() + i * spacingMs, msPerRequest: count * spacingMs };
      return new ScheduledClient(order, schedule, surroundings);
    });
  }

  episodes(): Iterable<Episode> {
    return this.plan.episodes({ ...this.setup.production, once: this.setup.options.once }, this.stage.nowMs);
  }

  /** Samples every process, after the previous round has ended. */
  sample(): Promise<void> {
    return (this.sampling = this.sampling.then(() => this.sampleRound()));
  }

  /** Stops the activities. Returns the findings. */
  async stop(): Promise<string[]> {
    const { journal, nowMs } = this.stage;
    this.seconds = nowMs() / 1_000;
    this.availability.endGap(nowMs());
    for (const timer of this.timers) clearInterval(timer);
    const [ofActivities] = await Promise.all([this.activities.stop(), this.historyLoad.stop()]);
    const findings = [...ofActivities, ...this.historyCheck.findings];
    if (this.historyCheck.counts.correct === 0) findings.push('no history read succeeded');
    if (!this.availability.byPart.get('rest')?.succeeded) findings.push('no REST request succeeded');
    await this.sampling;
    const done = journal.entries.flatMap(({ spared }, i) => (spared === undefined ? [this.plan.begun[i]] : []));
    const missed = this.setup.production.steps.filter((step) => !done.includes(step));
    return missed.length === 0 ? findings : [...findings, `never done, though asked for: ${missed.join(', ')}`];
  }

  /** Call this after all load has stopped. Returns the findings. */
  async compareArchive(resources: Resources): Promise<string[]> {
    progress('the archive is restored and compared');
    const { figures, findings } = await checkArchive(this.stage.cluster, resources);
    this.archive = figures;
    return findings;
  }

  /** Writes the result file, and returns the text for the report. */
  async conclude(verdict: Verdict, longestStallMs: number): Promise<string> {
    const { options, production, machine, startedAt } = this.setup;
    const { cluster, journal } = this.stage;
    const { seconds, availability, readings, archive } = this;
    const historyReads = this.historyCheck.counts;
    const figures = figuresOf({ seconds, availability, journal, readings, historyReads, archive }, verdict);
    const { results, faults: _faults, ...chosen } = options;
    const store = await cluster.ask((view) => view.store('default')).catch(() => undefined);
    const serviceFlags = [...STORE_FLAGS[options.store], ...PRODUCTION_FLAGS];
    const settings = { ...chosen, natsServers: cluster.bus.length, serviceFlags, store };
    const head = { suite: 'availability', startedAt, machine, command: repetitionOf(options), settings };
    const result = { ...head, demands: demandsOf(figures), ...figures, longestStallMs };
    const files = [writeResult(result, results), ...(production.save ? [writeResult(result)] : [])];
    return [machineText(machine), busyWarning(machine), figuresText(figures), `written: ${files.join(', ')}`]
      .filter((text) => text !== undefined)
      .join('\n\n');
  }

  /** The kernel still accepts connections for a killed gateway until its process is gone. */
  private isOffered(gateway: string): boolean {
    const { state, stopping } = this.stage.cluster.of(gateway);
    return state === 'ready' && !(stopping && this.stage.journal.entries.at(-1)?.fault.kind === 'kill');
  }

  private lastMoveMs(): number | undefined {
    const change = prefixChangesIn(this.stage.journal).at(-1);
    return change && Date.now() - this.stage.nowMs() + change.healedMs;
  }

  private record(request: Request, failure: string | undefined): void {
    const endMs = this.stage.nowMs();
    this.availability.record(request, endMs, failure);
    if (failure === undefined || this.failuresLogged++ >= MAX_FAILURES_LOGGED) return;
    this.append('failures.jsonl', [{ time: new Date(), ...request, endMs, failure }]);
  }

  /** Samples only between faults. A round that a fault interrupts is dropped. */
  private async sampleRound(): Promise<void> {
    const { cluster, journal, nowMs } = this.stage;
    const atMs = nowMs();
    const isDisturbed = (): boolean => journal.overlapping(atMs, nowMs()).length > 0;
    if (isDisturbed()) return;
    const members = [...cluster.bus, ...cluster.services]
      .map((id) => cluster.of(id))
      .flatMap(({ id, role, pid, ports, startedAt }) =>
        pid === undefined ? [] : [{ role, process: id, pid, ageMs: performance.now() - startedAt, port: ports.admin }],
      );
    const subjects = members.map(({ role, process: name, pid, port }): Subject => {
      const service = {
        adminPort: port,
        probePath: this.setup.probePathOf(pid),
        dataFolder: cluster.dataFolderOf(name),
      };
      return { process: { name, pid, isRunning: true }, ...(role === 'nats' ? {} : { service }) };
    });
    try {
      const samples = await samplesOf(subjects);
      if (isDisturbed()) return;
      const round = members.map(({ port: _port, ...member }, i) => ({ atMs, ...member, sample: samples[i] }));
      this.readings.push(...round);
      this.append('samples.jsonl', round);
    } catch (error) {
      if (!isDisturbed()) progress(`a sample failed: ${(error as Error).message}`);
    }
  }

  private append(file: string, records: readonly object[]): void {
    const lines = records.map((record) => `${JSON.stringify(record)}\n`);
    appendFileSync(join(this.setup.options.results, file), lines.join(''));
  }
}
