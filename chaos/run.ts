/** One run: start the cluster, apply load and faults, heal, read every key, and check the history. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { historyLines } from '#libs/testing/linearizability';
import { SimRng } from '#libs/testing/simulator';
import { UsageError } from '../bench/lib/flags.js';
import type { Resources } from '../bench/lib/resources.js';
import { progress } from '../bench/lib/suite.js';
import { checkCarrier } from './cluster/carrier-check.js';
import { ChaosCluster } from './cluster/chaos-cluster.js';
import { levelOf } from './cluster/checked-store.js';
import { hotShareOf } from './cluster/hot-share.js';
import { whenHistoryBegun, whenSettled } from './cluster/settled.js';
import { whenWhole } from './cluster/whole.js';
import { verify } from './verify/verify.js';
import { reportText } from './verify/report.js';
import { ChaosConnection } from './load/chaos-connection.js';
import { type Client, pinnedClients } from './load/client.js';
import { Load } from './load/load.js';
import { HOT_KEYS, HOT_READ_RATE, keyNames, Workload } from './load/operation.js';
import { Recorder } from './load/recorder.js';
import { RestConnection } from './load/rest-connection.js';
import { StallWatch } from './load/running-time.js';
import { TransferLoad } from './load/transfer-load.js';
import { episodesOf, episodesWithGatewayKills } from './nemesis/draw-episode.js';
import { PRESSURE_KINDS } from './nemesis/fault.js';
import { describeEntry, Journal, missedFaults } from './nemesis/journal.js';
import { Nemesis } from './nemesis/nemesis.js';
import { createWideStore } from './nemesis/raise.js';
import { type ChaosOptions, repetitionOf } from './options.js';
import { whenWritable } from './pressure/recovery.js';
import { createPressureStores } from './pressure/setup.js';
import { TierChurn } from './pressure/tier-churn.js';
import { exposuresOf } from './production/plan.js';
import { ProductionRun } from './production/production-run.js';
import { NamespaceWorld } from './world/namespace-world.js';
import { LoopbackWorld, type World } from './world/world.js';

/** The duration of load without faults, before the first fault and after the last. */
const QUIET_MS = 1_000;
/** A fault could lose nothing before writes have been acknowledged, and a busy machine may need seconds for the first. */
const WRITES_BEFORE_FAULTS = 50;
const MAX_FIRST_WRITES_MS = 60_000;
/** The longest pause between two rounds of a client without a schedule. */
const MAX_PAUSE_MS = { operations: 60, transfers: 40 };
const HOT_CLIENTS_PER_GATEWAY = 2;
const MAX_HOT_PAUSE_MS = 20;
const TIERED_DISK_BYTES = 256 * 2 ** 20;
const LINES_AT_ONCE = 10_000;

/** Returns true if there were no findings. */
export async function runChaos(options: ChaosOptions, isPrivileged: boolean, resources: Resources): Promise<boolean> {
  const { seed, results, faults, minutes } = options;
  refuseUsed(results);
  const { cluster, world } = prepare(options, isPrivileged);
  let isClean = false;
  resources.add(async () => {
    await cluster.end();
    world.release();
    if (isClean) cluster.removeData();
  });
  process.once('exit', () => cluster.endAtOnce());
  const length = options.once ? 'once each' : `${minutes} minutes`;
  progress(`seed ${seed}, ${(options.production?.steps ?? faults).join(', ')}, ${length}; results in ${results}`);
  const beginProduction = options.production && (await ProductionRun.prepare(options, options.production, resources));
  await cluster.start(exposuresOf(options.production?.steps ?? [], cluster.cast));
  await createPressureStores(cluster.addressOf(cluster.cast.gateways[0]), faults);
  if (faults.includes('raise')) await createWideStore(cluster);
  if (cluster.isProduction) {
    await whenSettled(cluster);
    await whenHistoryBegun(cluster);
    cluster.archiver.start();
    await cluster.archiver.pointAfter(0);
  }
  const { consistency, failover, policy } = await cluster.ask((view) => view.store('default'));
  progress(`the cluster is ready; its store is ${consistency}, ${failover} and ${policy}`);

  const recorder = new Recorder(levelOf(options.store));
  const journal = new Journal(() => recorder.nowMs());
  const nemesis = new Nemesis(cluster, world, journal, progress);
  resources.add(() => keep(results, recorder, journal));
  resources.add(() => nemesis.end());
  const stalls = new StallWatch();
  const production = beginProduction?.({ cluster, journal, nowMs: () => recorder.nowMs() });
  const { findings, notes } = await runLoadAndFaults(options, { cluster, recorder, nemesis, production });
  stalls.stop();
  notes.push(await hotShareOf(cluster, world));
  if (production !== undefined) findings.push(...(await production.compareArchive(resources)));
  if (options.carrier) {
    const carrier = await checkCarrier(cluster, world);
    findings.push(...carrier.findings);
    notes.push(carrier.note);
  }

  progress('the history is judged');
  const verdict = verify(recorder.history, journal);
  findings.push(...verdict.findings, ...nemesis.findings, ...cluster.unexpectedExits, ...recorder.defects);
  findings.push(...missedFaults(faults, journal));
  if (production !== undefined) notes.push(await production.conclude({ ...verdict, findings }, stalls.longestMs));
  isClean = findings.length === 0;
  const report = reportText(
    recorder,
    journal,
    { ...verdict, findings },
    { stallMs: stalls.longestMs, notes, hasBusyKeys: production === undefined },
  );
  conclude(options, report, isClean);
  return isClean;
}

/** Files of another run would be mistaken for this run's. */
function refuseUsed(results: string): void {
  if (existsSync(results) && readdirSync(results).length > 0) {
    throw new UsageError(`--results ${results}: this folder is not empty; choose another`);
  }
}

function prepare(options: ChaosOptions, isPrivileged: boolean): { cluster: ChaosCluster; world: World } {
  if (!isPrivileged) {
    const world = new LoopbackWorld();
    return { world, cluster: new ChaosCluster(options, options.results, world) };
  }
  const world = new NamespaceWorld(options.carrier);
  const cluster = new ChaosCluster(options, options.results, world);
  for (const id of cluster.services) world.addService(id);
  for (const id of [...cluster.cast.storage, cluster.cast.newcomer])
    world.addDisk(cluster.dataFolderOf(id), options.tiered ? TIERED_DISK_BYTES : undefined);
  return { world, cluster };
}

interface Parts {
  readonly cluster: ChaosCluster;
  readonly recorder: Recorder;
  readonly nemesis: Nemesis;
  readonly production: ProductionRun | undefined;
}

/**
 * Runs the load and the faults, then reads the final value of every key. Returns the findings, and lines for the
 * report.
 */
async function runLoadAndFaults(
  { seed, keys, clients, transfers, faults, minutes, once, tiered, store }: ChaosOptions,
  { cluster, recorder, nemesis, production }: Parts,
): Promise<{ findings: string[]; notes: string[] }> {
  const rng = new SimRng(seed);
  const names = keyNames(keys);
  const addresses = cluster.cast.gateways.map((id) => cluster.addressOf(id));
  const clientsFor = (part: keyof typeof MAX_PAUSE_MS, count: number): Client[] =>
    production?.clientsFor(part, count) ??
    pinnedClients(addresses, count, rng.fork(`pauses of ${part}`), MAX_PAUSE_MS[part]);
  const load = new Load(
    recorder,
    new Workload(rng.fork('workload'), names),
    [
      { clients: clientsFor('operations', clients), open: (gateway) => ChaosConnection.open(gateway, recorder) },
      {
        clients: production?.clientsFor('rest', addresses.length) ?? [],
        open: (gateway) => RestConnection.open(gateway, recorder),
      },
    ],
    rng.fork('load'),
  );
  // A production run measures its availability and growth under its scheduled clients alone.
  const hotKeys = production === undefined ? HOT_KEYS : [];
  const hotCount = production === undefined ? HOT_CLIENTS_PER_GATEWAY * addresses.length : 0;
  const hotClients = pinnedClients(addresses, hotCount, rng.fork('pauses of hot clients'), MAX_HOT_PAUSE_MS);
  const hotLoad = new Load(
    recorder,
    new Workload(rng.fork('hot workload'), hotKeys, HOT_READ_RATE),
    [{ clients: hotClients, open: (gateway) => ChaosConnection.open(gateway, recorder) }],
    rng.fork('hot load'),
  );
  const transferLoad =
    transfers === 0
      ? undefined
      : new TransferLoad(
          addresses,
          clientsFor('transfers', transfers),
          rng.fork('transfers'),
          () => recorder.nowMs(),
          store === 'one',
        );
  const churn = tiered ? new TierChurn(addresses) : undefined;
  const episodes = transferLoad === undefined ? episodesOf : episodesWithGatewayKills;
  do await sleep(QUIET_MS);
  while (recorder.acknowledgedWrites < WRITES_BEFORE_FAULTS && recorder.nowMs() < MAX_FIRST_WRITES_MS);
  const awaitedKinds = once && production === undefined ? faults : undefined;
  await nemesis.run(production?.episodes() ?? episodes(seed, cluster.cast, faults), minutes * 60_000, awaitedKinds);
  await sleep(QUIET_MS);
  await production?.sample();
  const [ofChurn = [], ofProduction = []] = await Promise.all([
    churn?.stop(),
    production?.stop(),
    load.stop(),
    hotLoad.stop(),
    transferLoad?.stop(),
  ]);
  progress('healed; every key is read');
  const findings = [...ofChurn, ...ofProduction, ...(await whenWhole(cluster, [...names, ...hotKeys], recorder))];
  if (faults.some((kind) => PRESSURE_KINDS.includes(kind))) {
    await whenWritable(cluster, 'ALL').catch((error: Error) => findings.push(`writes at ALL: ${error.message}`));
  }
  if (transferLoad === undefined) return { findings, notes: [] };
  await transferLoad.verify();
  return { findings: [...findings, ...transferLoad.findings], notes: [transferLoad.summary] };
}

function conclude(options: ChaosOptions, report: string, isClean: boolean): void {
  const { results } = options;
  const repetition = repetitionOf(options);
  writeFileSync(join(results, 'report.txt'), `${repetition}\n\n${report}\n`);
  console.log(`\n${report}`);
  if (!isClean) console.log(`\nTo repeat: ${repetition}\nHistory, faults and logs: ${results}`);
}

/** Saves the records so far, so that they can be inspected however the run ends. */
function keep(folder: string, recorder: Recorder, journal: Journal): void {
  const history = join(folder, 'history.jsonl');
  writeFileSync(history, '');
  let lines: string[] = [];
  const flush = (): void => {
    if (lines.length > 0) writeFileSync(history, `${lines.join('\n')}\n`, { flag: 'a' });
    lines = [];
  };
  for (const line of historyLines(recorder.history)) {
    if (lines.push(line) === LINES_AT_ONCE) flush();
  }
  flush();
  const faults = journal.entries.map((entry) => JSON.stringify({ ...entry, text: describeEntry(entry) }));
  writeFileSync(join(folder, 'faults.jsonl'), faults.map((line) => `${line}\n`).join(''));
}
