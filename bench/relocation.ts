// Changes of TOGETHER prefixes: the gain from following the advice, the clients' waits, and the lasting CPU cost
import { parseArgs } from 'node:util';
import { ClusterServices } from './lib/cluster-services.js';
import { ClusterView } from './lib/cluster-view.js';
import { atLeast, below, demandsText } from './lib/demands.js';
import { integerFlag } from './lib/flags.js';
import { busyWarning, machineFacts, machineText } from './lib/machine.js';
import { writeResult } from './lib/result-file.js';
import { runSuite } from './lib/suite.js';
import { formatCount, formatFixed, formatRatio, formatTable, left, right } from './lib/table.js';
import { measureCpu } from './relocation/measure-cpu.js';
import { measurePauses, type Pause } from './relocation/measure-pauses.js';
import { type AdvisedRate, measureAdvice, measureUndeclared } from './relocation/measure-rates.js';
import type { Comparison } from './relocation/rounds.js';

const CLUSTER = { coordinators: 1, storage: 3, gateways: 1 };
const SERVING = ['gateway-1', 'storage-1', 'storage-2', 'storage-3'];
const FORMATION_LIMIT_MS = 60_000;
const GOALS = { advised: 0.9, undeclared: 0.8, affectedMs: 2_000, otherMs: 500, cpu: 1.02 };
const USAGE = `usage: npm run bench -- relocation [flags]

On a cluster with three replicas, runs three programs before and after following STORE ADVICE under load, compares the CPU time
of plain commands with and without an earlier change of prefixes, and gathers and spreads a prefix of a large store.
The exit code is 1 if a goal is missed.

  --rounds <n>       of each comparison of throughput (6)
  --round-ms <n>     (1500)
  --cpu-rounds <n>   (20)
  --commands <n>     per round of CPU time (60000)
  --keys <n>         of the large store (1000000)
  --moving <n>       those of them with the prefix (a hundredth)
  --no-save          do not write bench/results/relocation-<day>-<commit>.json`;

interface Figures {
  readonly rates: readonly AdvisedRate[];
  readonly script: Comparison;
  readonly cpu: Comparison;
  readonly pauses: readonly Pause[];
}

function parseOptions(args: string[]) {
  const text = { type: 'string' } as const;
  const save = { type: 'boolean', default: true } as const;
  const flags = { rounds: text, 'round-ms': text, 'cpu-rounds': text, commands: text, keys: text, moving: text, save };
  const { values } = parseArgs({ args, options: flags, allowNegative: true });
  const keys = integerFlag('keys', values.keys, 1_000_000, { min: 100, max: 100_000_000 });
  return {
    rounds: integerFlag('rounds', values.rounds, 6, { min: 1, max: 100 }),
    roundMs: integerFlag('round-ms', values['round-ms'], 1_500, { min: 100, max: 60_000 }),
    cpuRounds: integerFlag('cpu-rounds', values['cpu-rounds'], 20, { min: 1, max: 1_000 }),
    commands: integerFlag('commands', values.commands, 60_000, { min: 1_000, max: 100_000_000 }),
    keys,
    moving: integerFlag('moving', values.moving, Math.floor(keys / 100), { min: 1, max: keys - 1 }),
    save: values.save,
  };
}

const tablesOf = ({ rates, script, cpu, pauses }: Figures): string[] => [
  formatTable(
    [left('per second'), left('advice'), right('before'), right('after'), right('created with it')],
    rates.map((row) => [row.name, row.prefixes.join(' '), ...[row.before, row.subject, row.baseline].map(formatCount)]),
  ),
  `scripts per second: ${formatCount(script.subject)} without a declared key, ${formatCount(script.baseline)} with one`,
  `µs of CPU per plain command: ${formatFixed(cpu.subject, 2)} after a relocation, ${formatFixed(cpu.baseline, 2)} without one`,
  formatTable(
    [left('longest wait, ms'), right('moved keys'), right('DRYRUN'), right('their client'), right('other client')],
    pauses.map((row) => [row.name, ...[row.keys, row.estimatedMs, row.affectedMs, row.otherMs].map(formatCount)]),
  ),
];

const demandsOf = ({ rates, script, cpu, pauses }: Figures) => [
  ...rates.map(({ name, ratio }) => atLeast(`${name}: advised / created`, ratio, GOALS.advised, formatRatio)),
  atLeast('script: undeclared / declared', script.ratio, GOALS.undeclared, formatRatio),
  below('CPU time: relocated / created', cpu.ratio, GOALS.cpu, formatRatio),
  ...pauses.flatMap(({ name, affectedMs, otherMs }) => [
    below(`${name}: wait for a moving key, ms`, affectedMs, GOALS.affectedMs, formatCount),
    below(`${name}: wait for another key, ms`, otherMs, GOALS.otherMs, formatCount),
  ]),
];

await runSuite(USAGE, async (args, resources) => {
  const { save, ...options } = parseOptions(args);
  const startedAt = new Date();
  const machine = await machineFacts(['nats-server']);
  const cluster = await ClusterServices.start(CLUSTER, resources, [
    '--replication-factor',
    '3',
    '--cluster-gather-queues',
    'no',
  ]);
  const { respPort, httpPort } = cluster.of('gateway-1');
  await new ClusterView(httpPort).whenReplicated(FORMATION_LIMIT_MS);
  const site = { port: respPort, resources };
  const pids = SERVING.map((id) => cluster.of(id).process.pid);
  const figures = {
    rates: await measureAdvice(site, options),
    script: await measureUndeclared(site, options),
    cpu: await measureCpu(site, pids, options),
    pauses: await measurePauses(site, options),
  };
  const demands = demandsOf(figures);
  console.log([machineText(machine), ...tablesOf(figures), demandsText(demands)].join('\n\n'));
  const warning = busyWarning(machine);
  if (warning !== undefined) console.log(`\n${warning}`);
  if (save) console.log(`\nwritten: ${writeResult({ suite: 'relocation', startedAt, machine, options, ...figures })}`);
  return demands.every(({ isMet }) => isMet) ? 0 : 1;
});
