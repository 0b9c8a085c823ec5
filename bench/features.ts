// Import, history, expiry, repair, large values, search, eviction policies and compression: the time and memory that each takes
import { parseArgs } from 'node:util';
import { POLICY_NAMES } from '#libs/data/engine';
import { measureExpiry, measureRepair } from './features/background-work.js';
import { compareFullStores, compareHitRatios, compareRestarts } from './features/compression.js';
import {
  measureHashRestore,
  measureHistoryCost,
  measureKeysRestore,
  measureRunawayWriter,
} from './features/history.js';
import { measureImport } from './features/import.js';
import { measureLargeValues } from './features/large-values.js';
import { measureListMemory } from './features/list-memory.js';
import { measureNatsCollector } from './features/nats-collector.js';
import type { Figures, Round } from './features/round.js';
import { choicesFlag, integerFlag } from './lib/flags.js';
import { machineFacts, machineText } from './lib/machine.js';
import { writeResult } from './lib/result-file.js';
import { inRoot } from './lib/root.js';
import { resultOf } from './lib/run-program.js';
import { median } from './lib/statistics.js';
import { progress, runSuite } from './lib/suite.js';
import { formatFixed, formatTable, left, right } from './lib/table.js';

function program(name: string, ...args: string[]): Round {
  return () => resultOf<Figures>(inRoot('dist', 'bench', 'features', `${name}.js`), args);
}

const PARTS: Readonly<Record<string, readonly Round[]>> = {
  import: [1_000_000, 2_500_000].map((keys) => (resources) => measureImport(keys, resources)),
  history: [false, true].map((isCluster) => (resources) => measureHistoryCost(isCluster, resources)),
  runaway: [false, true].map((isCluster) => (resources) => measureRunawayWriter(isCluster, resources)),
  restore: [measureKeysRestore, measureHashRestore],
  expiry: [measureExpiry],
  repair: [measureRepair],
  'large-values': [false, true].map((isCluster) => (resources) => measureLargeValues(isCluster, resources)),
  list: [measureListMemory],
  nats: [false, true].map((isTuned) => (resources) => measureNatsCollector(isTuned, resources)),
  search: [program('search-index'), program('search-memory')],
  policies: POLICY_NAMES.map((policy) => program('eviction-policy', policy)),
  'full-store': [program('full-store')],
  compression: [(resources) => compareFullStores(false, resources), compareRestarts],
  'replicated-compression': [(resources) => compareFullStores(true, resources)],
  'hit-ratio': [compareHitRatios],
};

const USAGE = `usage: npm run bench -- features [flags]

Each round starts new processes. Needs Linux and 12 GiB of memory.

  --parts <p,...>   some of ${Object.keys(PARTS).join()} (all)
  --rounds <n>      rounds; the median is reported (5)
  --save            write bench/results/features-<day>-<commit>.json`;

await runSuite(USAGE, async (args, resources) => {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({ args, options: { parts: text, rounds: text, save: { type: 'boolean' } } });
  const parts = choicesFlag('parts', values.parts, Object.keys(PARTS));
  const rounds = integerFlag('rounds', values.rounds, 5, { min: 1, max: 100 });
  const startedAt = new Date();
  const machine = await machineFacts(['nats-server', 'redis-server', 'redis-benchmark']);
  const figures: Record<string, number[]> = {};
  const failures: string[] = [];
  for (const part of parts) {
    for (let round = 1; round <= rounds; round++) {
      progress(`${part}, round ${round} of ${rounds}`);
      for (const measure of PARTS[part]) {
        try {
          const measured = await measure(resources);
          progress(JSON.stringify(measured));
          for (const [name, value] of Object.entries(measured)) (figures[name] ??= []).push(value);
        } catch (error) {
          // A full run takes over half an hour, so one failure must not discard the other rounds.
          failures.push(`${part}, round ${round} failed: ${String(error)}`);
        }
        await resources.releaseAll();
      }
    }
  }
  const rows = Object.entries(figures).map(([name, all]) => [
    name,
    String(all.length),
    ...[median(all), Math.min(...all), Math.max(...all)].map((value) => formatFixed(value, 2)),
  ]);
  const table = formatTable([left('measure'), ...['rounds', 'median', 'lowest', 'highest'].map(right)], rows);
  console.log([machineText(machine), table, ...failures].join('\n\n'));
  if (values.save === true)
    console.log(`\nwritten: ${writeResult({ suite: 'features', startedAt, machine, figures, failures })}`);
  return failures.length === 0 ? 0 : 1;
});
