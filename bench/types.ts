// Collections on a standalone server beside Redis or Valkey: throughput, memory, and time per operation by size
import { parseArgs } from 'node:util';
import { serviceReady, spawnService } from './lib/hypercache.js';
import { machineFacts, machineText } from './lib/machine.js';
import { startRedis } from './lib/redis-server.js';
import { writeResult } from './lib/result-file.js';
import { runSuite } from './lib/suite.js';
import { formatCount, formatFixed, formatRatio, formatTable, left, right } from './lib/table.js';
import { measureGrowth, measureMemory, measureRates } from './types/measure-types.js';

const USAGE = `usage: npm run bench -- types [--peer <path of redis-server or valkey-server>] [--no-save]`;

await runSuite(USAGE, async (args, resources) => {
  const flags = { peer: { type: 'string' }, save: { type: 'boolean', default: true } } as const;
  const { values } = parseArgs({ args, options: flags, allowNegative: true });
  const startedAt = new Date();
  const machine = await machineFacts(['redis-benchmark']);
  const folder = resources.temporaryFolder('types');
  const service = spawnService('standalone', 'standalone', folder, ['--memory-limit', '4gb'], resources);
  const ports = {
    hypercache: (await serviceReady(service, folder)).respPort,
    peer: (await startRedis(resources, [], values.peer)).port,
  };
  const rates = await measureRates(ports);
  const memory = await measureMemory(ports);
  const growth = await measureGrowth(ports.hypercache);

  const ratioOfSet = rates[0].hypercache / rates[0].peer;
  const both = [right('HyperCache'), right('peer'), right('ratio')];
  const tables = [
    formatTable(
      [left('requests per second'), ...both, right("of SET's ratio")],
      rates.map(({ name, hypercache, peer }) => [
        name,
        formatCount(hypercache),
        formatCount(peer),
        formatRatio(hypercache / peer),
        formatRatio(hypercache / peer / ratioOfSet),
      ]),
    ),
    formatTable(
      [left('bytes per element'), ...both],
      memory.map(({ name, hypercache, peer }) => [
        name,
        formatFixed(hypercache, 1),
        formatFixed(peer, 1),
        formatRatio(hypercache / peer),
      ]),
    ),
    formatTable(
      [left('microseconds per request'), right('100,000 elements'), right('1,000,000 elements')],
      growth.map(({ name, micros }) => [name, ...micros.map((each) => formatFixed(each, 2))]),
    ),
  ];
  console.log([machineText(machine), ...tables].join('\n\n'));
  if (values.save)
    console.log(`\nwritten: ${writeResult({ suite: 'types', startedAt, machine, rates, memory, growth })}`);
  return 0;
});
