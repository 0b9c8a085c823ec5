// What clients see while one process of a cluster has a slow or hung disk, a slow processor or a bad link
import { SYMPTOMS } from '../illness/illness.js';
import { slowDiskObstacle } from '../illness/slow-disks.js';
import { IllnessRun } from './illness/measure-illness.js';
import { parseIllnessOptions, USAGE } from './illness/options.js';
import { demandsOf, type Result, resultText } from './illness/report.js';
import { demandsText } from '../../bench/lib/demands.js';
import { busyWarning, machineFacts, machineText } from '../../bench/lib/machine.js';
import { writeResult } from '../../bench/lib/result-file.js';
import { runSuite } from '../../bench/lib/suite.js';

await runSuite(USAGE, async (args, resources) => {
  const options = parseIllnessOptions(args);
  const needsDisks = options.cases.some(({ illness }) => SYMPTOMS[illness].part === 'disk');
  const obstacle = needsDisks ? slowDiskObstacle(process.env) : undefined;
  if (obstacle !== undefined) throw new Error(obstacle);
  const startedAt = new Date();
  const machine = await machineFacts(['nats-server']);
  console.log(machineText(machine));
  const run = await IllnessRun.start(options, resources);
  const results: Result[] = [];
  const add = (result: Result): void => {
    results.push(result);
    console.log(`\n${resultText(result)}`);
  };
  for (const level of options.levels) {
    await run.setLevel(level);
    for (const each of options.cases) add({ level, ...each, ...(await run.measureIllness(each)) });
    for (const control of options.controls) add({ level, control, ...(await run.measureControl(control)) });
  }
  const demands = results.flatMap(demandsOf);
  console.log(`\n${demandsText(demands)}`);
  const warning = busyWarning(machine);
  if (warning !== undefined) console.log(`\n${warning}`);
  const { logs: _logs, check, save, ...settings } = options;
  if (save)
    console.log(`\nwritten: ${writeResult({ suite: 'illness', startedAt, machine, settings, results, demands })}`);
  return check && demands.some(({ isMet }) => !isMet) ? 1 : 0;
});
