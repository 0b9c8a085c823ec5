// Scripts and BullMQ beside Redis or Valkey, and the latency of MULTI across partitions
import { parseArgs } from 'node:util';
import { ClusterServices } from './lib/cluster-services.js';
import { integerFlag } from './lib/flags.js';
import { serviceReady, spawnService } from './lib/hypercache.js';
import { busyWarning, machineFacts, machineText } from './lib/machine.js';
import { findProgram, outputOf } from './lib/programs.js';
import { startRedis } from './lib/redis-server.js';
import type { Resources } from './lib/resources.js';
import { writeResult } from './lib/result-file.js';
import { runSuite } from './lib/suite.js';
import { formatCount, formatFixed, formatRatio, formatTable, left, right } from './lib/table.js';
import { startReplicatedValkey } from './peers/subjects.js';
import { measureLatencies } from './transactions/measure-latencies.js';
import { type Effort, measureRates, measureReplicatedRates, type RateRow } from './transactions/measure-rates.js';

const CLUSTER = { coordinators: 1, storage: 3, gateways: 1 };
const USAGE = `usage: npm run bench -- transactions [flags]

Runs a script with three calls, and BullMQ jobs, on a standalone server and on a peer. Then compares a MULTI across two
partitions with a SET at QUORUM, on one connection to a cluster with three replicas, and runs BullMQ on that cluster beside
a peer with two replicas and AOF.

  --peer <path>   of redis-server or valkey-server (the system's redis-server)
  --rounds <n>    (5)
  --scripts <n>   calls per run (100000)
  --jobs <n>      per run (5000)
  --samples <n>   of each latency (3000)
  --no-save       do not write bench/results/transactions-<day>-<commit>.json`;

/** Stops both servers afterwards, so that they do not disturb the cluster. */
async function compareWithPeer(peerProgram: string, effort: Effort, resources: Resources): Promise<RateRow[]> {
  const folder = resources.temporaryFolder('transactions');
  const service = spawnService('standalone', 'standalone', folder, [], resources);
  const { respPort } = await serviceReady(service, folder);
  const peer = await startRedis(resources, [], peerProgram);
  const rates = await measureRates({ hypercache: respPort, peer: peer.port }, effort);
  await Promise.all([service.stop(), peer.process.stop()]);
  return rates;
}

await runSuite(USAGE, async (args, resources) => {
  const text = { type: 'string' } as const;
  const save = { type: 'boolean', default: true } as const;
  const flags = { peer: text, rounds: text, scripts: text, jobs: text, samples: text, save };
  const { values } = parseArgs({ args, options: flags, allowNegative: true });
  const options = {
    rounds: integerFlag('rounds', values.rounds, 5, { min: 1, max: 100 }),
    scripts: integerFlag('scripts', values.scripts, 100_000, { min: 1_000, max: 100_000_000 }),
    jobs: integerFlag('jobs', values.jobs, 5_000, { min: 1, max: 100_000 }),
    samples: integerFlag('samples', values.samples, 3_000, { min: 1, max: 1_000_000 }),
  };
  const startedAt = new Date();
  const machine = await machineFacts(['redis-benchmark', 'nats-server']);
  const peerProgram = values.peer ?? findProgram('redis-server');
  const peerVersion = await outputOf(peerProgram, ['--version']);
  const rates = await compareWithPeer(peerProgram, options, resources);
  const cluster = await ClusterServices.start(CLUSTER, resources, [
    '--replication-factor',
    '3',
    '--cluster-gather-queues',
    'no',
  ]);
  const { respPort } = cluster.of('gateway-1');
  const latencies = await measureLatencies(respPort, options.samples);
  const peer = await startReplicatedValkey(peerProgram, resources);
  rates.push(...(await measureReplicatedRates({ hypercache: respPort, peer: peer.port }, options)));

  const tables = [
    formatTable(
      [left('per second'), right('HyperCache'), right('peer'), right('ratio')],
      rates.map(({ name, hypercache, peer }) => [
        name,
        formatCount(hypercache),
        formatCount(peer),
        formatRatio(hypercache / peer),
      ]),
    ),
    formatTable(
      [left('milliseconds at QUORUM'), right('median'), right('p99'), right("of SET's median")],
      latencies.map(({ name, medianMs, p99Ms }) => [
        name,
        formatFixed(medianMs, 2),
        formatFixed(p99Ms, 2),
        formatRatio(medianMs / latencies[0].medianMs),
      ]),
    ),
  ];
  console.log([`${machineText(machine)}\npeer: ${peerVersion}`, ...tables].join('\n\n'));
  const warning = busyWarning(machine);
  if (warning !== undefined) console.log(`\n${warning}`);
  if (values.save) {
    const result = { suite: 'transactions', startedAt, machine, peerVersion, options, rates, latencies };
    console.log(`\nwritten: ${writeResult(result)}`);
  }
  return 0;
});
