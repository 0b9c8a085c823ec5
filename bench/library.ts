// The cache library: its memory backend, L1 hits and L1 staleness, beside lru-cache, bentocache and cache-manager
import { parseArgs } from 'node:util';
import { demandsText } from './lib/demands.js';
import { integerFlag } from './lib/flags.js';
import { startCluster } from './lib/hypercache.js';
import { busyWarning, machineFacts, machineText } from './lib/machine.js';
import { LOOPBACK } from './lib/ports.js';
import { startRedis } from './lib/redis-server.js';
import { redisCli } from './lib/redis-tools.js';
import { writeResult } from './lib/result-file.js';
import { progress, runSuite } from './lib/suite.js';
import { measureRates } from './library/measure-rates.js';
import { measureStaleness } from './library/measure-staleness.js';
import { demandsOf, reportText } from './library/report.js';

const USAGE = `usage: npm run bench -- library [flags]

Compares the memory backend with lru-cache, and L1 hits over Redis with bentocache and cache-manager. Then measures how
long an L1 stays stale after another client's write, on Redis and on a HyperCache cluster with a change feed.

  --rounds <n>     for each subject and workload (7)
  --round-ms <n>   the length of a round (150)
  --writes <n>     staleness samples for each backend (500)
  --check          exit code 1 if a target is missed
  --save           write bench/results/library-<day>-<commit>.json`;

await runSuite(USAGE, async (args, resources) => {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
  const flags = { rounds: text, 'round-ms': text, writes: text, check: flag, save: flag };
  const { values } = parseArgs({ args, options: flags });
  const options = {
    rounds: integerFlag('rounds', values.rounds, 7, { min: 1, max: 100 }),
    roundMs: integerFlag('round-ms', values['round-ms'], 150, { min: 10, max: 2_000 }),
    writes: integerFlag('writes', values.writes, 500, { min: 1, max: 100_000 }),
  };
  const startedAt = new Date();
  const machine = await machineFacts(['redis-server', 'nats-server']);
  const { port: redisPort } = await startRedis(resources);

  progress('the memory backend');
  const memory = await measureRates({ ...options, group: 'memory', redisPort });
  progress('L1 hits');
  const l1 = await measureRates({ ...options, group: 'l1', redisPort });

  progress('L1 staleness');
  const size = { gateways: 1, storage: 1, coordinators: 1 };
  const { respPort } = await startCluster(size, resources.temporaryFolder('library'), resources);
  await redisCli(respPort, 'STORE', 'ALTER', 'default', 'CHANGES', 'keys');
  const staleness = {
    HyperCache: await measureStaleness(`hypercache://${LOOPBACK}:${respPort}`, options.writes),
    Redis: await measureStaleness(`redis://${LOOPBACK}:${redisPort}`, options.writes),
  };

  const measurement = { memory, l1, staleness };
  const demands = demandsOf(measurement);
  const sections = [machineText(machine), reportText(measurement), demandsText(demands), busyWarning(machine)];
  console.log(`\n${sections.filter((section) => section !== undefined).join('\n\n')}`);
  if (values.save === true) {
    console.log(`\nwritten: ${writeResult({ suite: 'library', startedAt, machine, options, measurement, demands })}`);
  }
  return values.check === true && demands.some(({ isMet }) => !isMet) ? 1 : 0;
});
