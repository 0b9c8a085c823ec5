/**
 * A separate program that runs a server or a whole cluster and measures its workloads. Its argument is a {@link HostsPlan} as JSON,
 * and it sends a list of {@link WorkloadCost} to its parent. One server runs all workloads, as in production, so the
 * compiler cannot specialize the shared code for one of them.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { join } from 'node:path';
import { Inject, Module } from '@nestjs/common';
import { tuneRuntime } from '#libs/adapters/runtime-node';
import { GatewayHost } from '#libs/hosts/gateway-host';
import { encodeCommand } from '#libs/protocol/resp';
import { CoordinatorModule, GatewayModule, StorageModule } from '#libs/server/service';
import { median } from '../lib/statistics.js';
import { threadCpuUs } from '../lib/thread-time.js';
import { type Workload, WORKLOADS } from '../lib/workloads.js';
import { LocalClients } from './local-clients.js';
import { startServices } from './local-services.js';
import type { HostsPlan, WorkloadCost } from './measurement.js';
import { fillPipelines, loadPipelines, type Pipeline, pipelineOf } from './prepared-input.js';

/** A round is long enough to include the collections of young garbage that its commands cause. */
const ROUND_US = 20_000;
const WARM_UP_ROUNDS = 25;
const PROFILE_INTERVAL_US = 250;

const plan = JSON.parse(process.argv[2]) as HostsPlan;
let clients: LocalClients;

@Module({ imports: plan.replicas > 1 ? [GatewayModule] : [CoordinatorModule, StorageModule, GatewayModule] })
class MeasuredModule {
  constructor(@Inject(GatewayHost) gateway: GatewayHost) {
    clients = new LocalClients(gateway, plan.connections);
  }
}

/** Splits the pipelines into the groups that the clients send together. */
function turnsOf(pipelines: readonly Pipeline[]): Pipeline[][] {
  const { count } = clients;
  return Array.from({ length: Math.ceil(pipelines.length / count) }, (_, i) =>
    pipelines.slice(i * count, (i + 1) * count),
  );
}

/** Returns the nanoseconds per command of each round. */
async function runRounds(turns: readonly Pipeline[][], rounds: number): Promise<number[]> {
  const costs: number[] = [];
  for (let next = 0; costs.length < rounds;) {
    const beganUs = threadCpuUs();
    let commands = 0;
    while (threadCpuUs() - beganUs < ROUND_US) commands += await clients.send(turns[next++ % turns.length]);
    costs.push((1_000 * (threadCpuUs() - beganUs)) / commands);
  }
  return costs;
}

async function profiled<T>(name: string, run: () => Promise<T>): Promise<T> {
  if (plan.profileDir === undefined) return run();
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.setSamplingInterval', { interval: PROFILE_INTERVAL_US });
  await session.post('Profiler.start');
  const result = await run();
  const { profile } = await session.post('Profiler.stop');
  session.disconnect();
  mkdirSync(plan.profileDir, { recursive: true });
  writeFileSync(join(plan.profileDir, `${name}.cpuprofile`), JSON.stringify(profile));
  return result;
}

async function measure(workload: Workload): Promise<WorkloadCost> {
  const { name } = workload;
  await clients.send([pipelineOf([encodeCommand(['FLUSHALL'])])]);
  const turns = turnsOf(loadPipelines(workload, plan.pipeline));
  // After one pass, a workload that adds keys or members mostly overwrites them.
  for (const turn of [...turnsOf(fillPipelines(workload)), ...turns]) await clients.send(turn);
  await runRounds(turns, WARM_UP_ROUNDS);
  const costs = await profiled(name, () => runRounds(turns, plan.rounds));
  if (clients.firstError !== undefined) throw new Error(`${name}: ${clients.firstError}`);
  return { name, leastNs: Math.min(...costs), medianNs: median(costs) };
}

tuneRuntime();
const stop = await startServices(plan, MeasuredModule);
const costs: WorkloadCost[] = [];
for (const workload of WORKLOADS) if (plan.workloads.includes(workload.name)) costs.push(await measure(workload));
await stop();
process.send?.(costs);
process.disconnect();
