// The CPU time per command of a standalone server's hosts, for everyday workloads and without sockets
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { NODE_FLAGS } from '#libs/server/launcher';
import type { HostsPlan, WorkloadCost } from './hosts/measurement.js';
import { choicesFlag, integerFlag } from './lib/flags.js';
import { machineFacts, machineText } from './lib/machine.js';
import { writeResult } from './lib/result-file.js';
import { resultOf } from './lib/run-program.js';
import { geometricMean } from './lib/statistics.js';
import { runSuite } from './lib/suite.js';
import { formatCount, formatTable, left, right } from './lib/table.js';
import { WORKLOADS } from './lib/workloads.js';

const FULL = { rounds: 60, connections: 50, pipeline: 16 };
const NAMES = WORKLOADS.map(({ name }) => name);
const USAGE = `usage: npm run bench -- hosts [flags]

Passes prepared requests to a standalone server in the same process, and measures the CPU time of
its main thread. The fastest of many short rounds varies little with other work on the machine, so
this suite shows small gains. HC_* variables configure the server.

  --workloads <list>   (${NAMES.join(',')})
  --rounds <n>         (${FULL.rounds})
  --connections <n>    (${FULL.connections})
  --pipeline <n>       (${FULL.pipeline})
  --replicas <n>       above 1, run a cluster with this many storage nodes in the process (1)
  --profile <folder>   write a CPU profile of each workload
  --save               write bench/results/hosts-<day>-<commit>.json`;

const PROGRAM = join(import.meta.dirname, 'hosts', 'measure-hosts.js');

await runSuite(USAGE, async (args, resources) => {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args,
    options: {
      workloads: text,
      rounds: text,
      connections: text,
      pipeline: text,
      replicas: text,
      profile: text,
      save: { type: 'boolean' },
    },
  });
  const options = {
    workloads: choicesFlag('workloads', values.workloads, NAMES),
    rounds: integerFlag('rounds', values.rounds, FULL.rounds, { min: 1, max: 100_000 }),
    connections: integerFlag('connections', values.connections, FULL.connections, { min: 1, max: 1_000 }),
    pipeline: integerFlag('pipeline', values.pipeline, FULL.pipeline, { min: 1, max: 1_024 }),
    replicas: integerFlag('replicas', values.replicas, 1, { min: 1, max: 5 }),
  };
  const plan: HostsPlan = { ...options, dataDir: resources.temporaryFolder('hosts'), profileDir: values.profile };
  const startedAt = new Date();
  const machine = await machineFacts([]);
  const measurements = await resultOf<WorkloadCost[]>(PROGRAM, [JSON.stringify(plan)], NODE_FLAGS);
  const mean: WorkloadCost = {
    name: 'geometric mean',
    leastNs: geometricMean(measurements.map(({ leastNs }) => leastNs)),
    medianNs: geometricMean(measurements.map(({ medianNs }) => medianNs)),
  };
  const rows = [...measurements, mean].map((cost) => [
    cost.name,
    formatCount(cost.leastNs),
    formatCount(cost.medianNs),
  ]);
  console.log(`\n${machineText(machine)}\n\nNanoseconds of CPU time per command\n`);
  console.log(formatTable([left('workload'), right('fastest round'), right('median')], rows));
  if (values.save === true) {
    console.log(`\nwritten: ${writeResult({ suite: 'hosts', startedAt, machine, options, measurements })}`);
  }
  return 0;
});
