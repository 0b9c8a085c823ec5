/** Runs the cases of the illness suite on one cluster. Each case begins with a healthy and balanced cluster. */
import { execFile } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChaosCluster } from '../../cluster/chaos-cluster.js';
import { dismissNewcomer } from '../../cluster/dismiss-newcomer.js';
import { reinstateNodes, whenSettled } from '../../cluster/settled.js';
import type { Illness } from '../../illness/illness.js';
import { storageTargetsOf } from '../../production/plan.js';
import { LoopbackWorld } from '../../world/world.js';
import { LoadProcess } from '../../../bench/lib/load/load-process.js';
import { metricSum } from '../../../bench/lib/metrics.js';
import { LOOPBACK } from '../../../bench/lib/ports.js';
import type { Resources } from '../../../bench/lib/resources.js';
import { inRoot } from '../../../bench/lib/root.js';
import { progress } from '../../../bench/lib/suite.js';
import type { Case, Control, IllnessOptions, Level, Target } from './options.js';
import type { Effects, Latencies } from './report.js';

const SIZE = { storage: 3, coordinators: 3, gateways: 2, copies: 3, faults: [], carrier: false };
const LOAD = { valueBytes: 100, connections: 50, writeShare: 0.2 };
const WARM_UP_MS = 5_000;
const HEALTHY_MS = 4_000;
/** The last part of an illness, which shows the lasting latency. */
const FINAL_MS = 5_000;
const DOCTOR_LIMIT_MS = 20_000;

export class IllnessRun {
  private turn = 0;

  private constructor(
    private readonly cluster: ChaosCluster,
    private readonly load: LoadProcess,
    private readonly options: IllnessOptions,
  ) {}

  static async start(options: IllnessOptions, resources: Resources): Promise<IllnessRun> {
    const folder = resources.temporaryFolder('illness');
    const cluster = new ChaosCluster({ ...SIZE, production: {}, serviceFlags: [] }, folder, new LoopbackWorld());
    process.once('exit', () => cluster.endAtOnce());
    resources.add(async () => {
      await cluster.end();
      if (options.logs !== undefined) cpSync(join(folder, 'logs'), options.logs, { recursive: true });
    });
    const exposures = options.cases.map(({ illness, target }) => ({
      illness,
      targets: candidatesOf(cluster, target, illness),
    }));
    await cluster.start(exposures);
    await whenSettled(cluster);
    const addresses = cluster.cast.gateways.map((id) => cluster.addressOf(id));
    const settings = {
      ...LOAD,
      keys: options.keys,
      port: addresses.map(({ port }) => port),
      password: addresses[0].password,
    };
    const run = new IllnessRun(cluster, await LoadProcess.start(settings, resources), options);
    await run.load.call('fill');
    await run.underLoad(() => sleep(WARM_UP_MS));
    return run;
  }

  async setLevel(level: Level): Promise<void> {
    const changes =
      level === 'quorum' ? { durable: true, failover: 'safe' } : { durable: false, failover: 'available' };
    await this.cluster.ask((view) => view.alterStore('default', { ...changes, consistency: level }));
  }

  async measureIllness({ target, illness }: Case): Promise<Effects & Latencies> {
    const { cluster } = this;
    const effects = await this.watch();
    const { healthyMs, illMs, doctor } = await this.underLoad(async () => {
      const healthyMs = Date.now();
      await sleep(HEALTHY_MS);
      const id = await this.choose({ target, illness });
      await cluster.bringUp(id);
      const illMs = Date.now();
      const cure = cluster.makeIll(id, illness);
      // A leader writes to its disk only when the cluster changes.
      const change = target === 'leader' ? this.changeCluster() : undefined;
      await sleep(this.options.seconds * 1_000);
      const doctor = await this.askDoctor();
      if (cure() === 0) throw new Error(`${illness} had no effect on ${id}`);
      await change;
      await reinstateNodes(cluster);
      await whenSettled(cluster);
      return { healthyMs, illMs, doctor };
    });
    const result = { ...(await effects(illMs)), ...(await this.latencies(healthyMs, illMs)), doctor };
    await this.restore();
    return result;
  }

  async measureControl(control: Control): Promise<Effects> {
    const { cluster } = this;
    const effects = await this.watch();
    const startMs = Date.now();
    if (control === 'saturation') await this.load.call('peak', this.options.saturationSeconds);
    else await this.underLoad(() => cluster.bringUp(cluster.cast.newcomer).then(() => whenSettled(cluster)));
    const result = await effects(startMs);
    await this.restore();
    return result;
  }

  private async restore(): Promise<void> {
    await dismissNewcomer(this.cluster);
    await whenSettled(this.cluster);
    const [exit] = this.cluster.unexpectedExits;
    if (exit !== undefined) throw new Error(exit);
  }

  private async underLoad<T>(action: () => Promise<T>): Promise<T> {
    await this.load.call('begin', this.options.rate, 1);
    const result = await action();
    await this.load.call('end');
    return result;
  }

  /** Processes take turns, because a node that is demoted repeatedly waits longer for its primaries. */
  private async choose({ target, illness }: Case): Promise<string> {
    if (target === 'nats') return this.cluster.busiestNats();
    const candidates = candidatesOf(this.cluster, target, illness);
    const id =
      target === 'leader'
        ? await this.cluster.ask((view) => view.leader())
        : candidates[this.turn++ % candidates.length];
    if (id === null) throw new Error('no coordinator leads');
    return id;
  }

  /** The request may time out. The events show when the change was committed. */
  private async changeCluster(): Promise<void> {
    const changes = { default_ttl_ms: 86_400_000 + this.turn++ };
    await this.cluster
      .ask((view) => view.alterStore('default', changes))
      .catch((error: Error) => progress(`a cluster change failed: ${error.message}`));
  }

  /** The returned function reads every key, and reports what has happened since this call. */
  private async watch(): Promise<(startMs: number) => Promise<Effects>> {
    const { cluster, load } = this;
    const lastEvent = await cluster.ask((view) => view.lastEvent());
    const before = await load.call('failures');
    const demotionsBefore = await this.demotions();
    return async (startMs) => {
      await load.call('readAll');
      const after = await load.call('failures');
      const failed = Object.entries(after.failed).map(
        ([kind, count]) => [kind, count - (before.failed[kind] ?? 0)] as const,
      );
      const events: Effects['events'] = {};
      for (const { name, atMs } of await cluster.ask((view) => view.eventsAfter(lastEvent)))
        (events[name] ??= { count: 0, firstMs: atMs - startMs }).count++;
      return {
        failed: Object.fromEntries(failed.filter(([, count]) => count > 0)),
        wrongReads: after.wrong + after.missing - before.wrong - before.missing,
        demotions: (await this.demotions()) - demotionsBefore,
        events,
      };
    };
  }

  private async demotions(): Promise<number> {
    const ports = this.cluster.cast.coordinators.map((id) => this.cluster.of(id).ports.admin);
    const counts = await Promise.all(ports.map((port) => metricSum(port, 'hypercache_node_demotions_total')));
    return counts.reduce((sum, count) => sum + count);
  }

  private async latencies(healthyMs: number, illMs: number): Promise<Omit<Latencies, 'doctor'>> {
    const { load } = this;
    const endMs = illMs + this.options.seconds * 1_000;
    const p99BySecondMs: number[] = [];
    for (let atMs = illMs; atMs < endMs; atMs += 1_000)
      p99BySecondMs.push((await load.call('window', atMs, atMs + 1_000)).p99Ms);
    return {
      // The last requests before the illness may still be in flight when it begins.
      healthy: await load.call('window', healthyMs, healthyMs + HEALTHY_MS - 500),
      final: await load.call('window', endMs - FINAL_MS, endMs),
      longestMs: (await load.call('window', healthyMs, Date.now())).maxMs,
      p99BySecondMs,
    };
  }

  /** Returns the problems that `hypercache doctor` prints. */
  private askDoctor(): Promise<string[]> {
    const [gateway] = this.cluster.cast.gateways;
    const { port, password } = this.cluster.addressOf(gateway);
    const args = [
      inRoot('dist/apps/cli/src/main.js'),
      'doctor',
      '--gateways',
      `redis://default:${password}@${LOOPBACK}:${port}`,
    ];
    return new Promise((resolve) => {
      execFile(process.execPath, args, { timeout: DOCTOR_LIMIT_MS }, (_error, stdout, stderr) =>
        resolve(`${stdout}${stderr}`.split('\n').filter((line) => /^(?!NOTICE)\S/.test(line))),
      );
    });
  }
}

function candidatesOf({ cast, bus }: ChaosCluster, target: Target, illness: Illness): readonly string[] {
  switch (target) {
    case 'storage':
      return storageTargetsOf(illness, cast);
    case 'leader':
      return cast.coordinators;
    case 'gateway':
      return cast.gateways.slice(-1);
    case 'nats':
      return bus;
    case 'newcomer':
      return [cast.newcomer];
  }
}
