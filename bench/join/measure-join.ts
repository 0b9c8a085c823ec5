/** A storage node joins a loaded cluster and is drained again. With replicas, the others then restart one by one. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterServices } from '../lib/cluster-services.js';
import { ClusterView, type ClusterNotice } from '../lib/cluster-view.js';
import { LoadProcess } from '../lib/load/load-process.js';
import { residentBytesWithChildren } from '../lib/process-usage.js';
import type { Resources } from '../lib/resources.js';
import { median } from '../lib/statistics.js';
import { progress } from '../lib/suite.js';
import type { JoinMeasurement, MovingPhase, Restart } from './measurement.js';
import type { JoinOptions } from './options.js';

const OWNERS = ['storage-1', 'storage-2', 'storage-3'];
const NEWCOMER = 'storage-4';
const WRITE_SHARE = 0.2;
const PEAK_SECONDS = 5;
const SETTLE_MS = 3_000;
/** The events that end a step of a rebalance. */
const STEPS = new Set(['PartitionMoved', 'PrimaryChanged', 'EpochServed']);
/** The pause of the last step follows its event. */
const LAST_PAUSE_MS = 250;
const EVEN_LIMIT_MS = 1_200_000;
/** With large values, the node misses more than the backlog holds, so its peers read their logs. */
const DOWN_MS = 4_000;

export async function measureJoin(options: JoinOptions, resources: Resources): Promise<JoinMeasurement> {
  const { keys, valueBytes, seconds, coordinators, loadPercent, connections, moves, copies } = options;
  const size = { coordinators, storage: OWNERS.length, gateways: 1 };
  const flags = ['--replication-factor', String(copies)];
  if (moves !== undefined) flags.push('--rebalance-max-concurrent-moves', String(moves));
  if (options.history) flags.push('--history', '24h');
  const cluster = await ClusterServices.start(size, resources, flags);
  const { respPort: port, httpPort } = cluster.of('gateway-1');
  const settings = { port, keys, valueBytes, connections, writeShare: WRITE_SHARE };
  const load = await LoadProcess.start(settings, resources);
  progress(`${keys} keys are written`);
  await load.call('fill');
  const peak = await load.call('peak', PEAK_SECONDS);
  const rate = Math.floor((peak * loadPercent) / 100);
  progress(`highest throughput ${Math.round(peak)} operations/s; from now on ${rate}`);
  await load.call('begin', rate);
  await sleep(SETTLE_MS);
  const view = new ClusterView(httpPort);
  // The first HTTP request costs tens of milliseconds, here and at the gateway.
  await view.ring();
  const quietMs = Date.now();
  await sleep(1_000 * seconds);
  const quiet = await load.call('window', quietMs, Date.now());
  const phases = await movingPhases(cluster, view, load);
  const restart = copies > 1 ? await rollingRestart(cluster, view, load) : undefined;
  const resident = options.rounds > 0 ? await residentByRound(cluster, view, options) : [];
  await load.call('end');
  progress('every key is read');
  await load.call('readAll');
  return { peak, rate, quiet, phases, restart, resident, failures: await load.call('failures') };
}

async function movingPhases(cluster: ClusterServices, view: ClusterView, load: LoadProcess): Promise<MovingPhase[]> {
  const beforeJoin = await view.lastEvent();
  progress(`${NEWCOMER} is started`);
  await cluster.add('storage-node', NEWCOMER);
  const joined = await view.whenEven([...OWNERS, NEWCOMER], [], EVEN_LIMIT_MS);
  await sleep(SETTLE_MS);
  const join = await phaseOf('join', 'NodeJoined', await view.eventsAfter(beforeJoin), joined, load);
  // Summarizing a window delays the load for a moment.
  await sleep(SETTLE_MS / 3);
  const beforeDrain = await view.lastEvent();
  progress(`${NEWCOMER} is drained`);
  await view.drain(NEWCOMER);
  const drained = await view.whenEven(OWNERS, [NEWCOMER], EVEN_LIMIT_MS);
  await sleep(SETTLE_MS);
  const drain = await phaseOf('drain', 'NodeDraining', await view.eventsAfter(beforeDrain), drained, load);
  return [join, drain];
}

async function rollingRestart(cluster: ClusterServices, view: ClusterView, load: LoadProcess): Promise<Restart> {
  await cluster.of(NEWCOMER).process.stop();
  const fromMs = Date.now();
  for (const id of OWNERS) {
    progress(`${id} is restarted`);
    await cluster.of(id).process.stop();
    await cluster.add('storage-node', id);
    await view.whenReplicated(EVEN_LIMIT_MS);
  }
  const toMs = Date.now();
  await sleep(SETTLE_MS);
  return { tookMs: toMs - fromMs, latencies: await load.call('window', fromMs, toMs) };
}

async function residentByRound(cluster: ClusterServices, view: ClusterView, options: JoinOptions): Promise<number[][]> {
  const read = (): number[] => OWNERS.map((id) => residentBytesWithChildren(cluster.of(id).process.pid));
  const resident = [read()];
  for (let round = 1; round <= options.rounds; round++) {
    progress(`round ${round}`);
    const id = `${NEWCOMER}-${round}`;
    await cluster.add('storage-node', id);
    await view.whenEven([...OWNERS, id], [], EVEN_LIMIT_MS);
    await view.drain(id);
    await view.whenEven(OWNERS, [id], EVEN_LIMIT_MS);
    await cluster.of(id).process.stop();
    if (options.copies > 1) {
      await cluster.of(OWNERS[2]).process.stop();
      await sleep(DOWN_MS);
      await cluster.add('storage-node', OWNERS[2]);
      await view.whenReplicated(EVEN_LIMIT_MS);
    }
    resident.push(read());
  }
  return resident;
}

async function phaseOf(
  name: MovingPhase['name'],
  begin: string,
  events: readonly ClusterNotice[],
  shares: readonly number[],
  load: LoadProcess,
): Promise<MovingPhase> {
  const first = events.find((event) => event.name === begin && event.fields['nodeId'] === NEWCOMER);
  const moved = events.filter((event) => event.name === 'PartitionMoved');
  const last = events.findLast(({ name }) => STEPS.has(name));
  if (first === undefined || last === undefined) throw new Error(`no ${begin} and moves among the cluster's events`);
  const startedMs = (partition: string): number =>
    events.findLast((event) => event.name === 'MoveStarted' && event.fields['partition'] === partition)?.atMs ?? 0;
  return {
    name,
    tookMs: last.atMs - first.atMs,
    moves: moved.length,
    abortedMoves: events.filter((event) => event.name === 'MoveAborted').length,
    moveMs: median(moved.map((event) => event.atMs - startedMs(event.fields['partition']))),
    shares,
    latencies: await load.call('window', first.atMs, last.atMs + LAST_PAUSE_MS),
  };
}
