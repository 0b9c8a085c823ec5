// A mixed load with churn and checkpoints for minutes or hours: fails if memory, handles, files or lag grow
import { demandsText } from './lib/demands.js';
import { busyWarning, machineFacts, machineText } from './lib/machine.js';
import { writeResult } from './lib/result-file.js';
import { runSuite } from './lib/suite.js';
import { measureSoak } from './soak/measure-soak.js';
import { parseSoakOptions, USAGE } from './soak/options.js';
import { reportSoak, soakDemands } from './soak/report.js';
import { trendsOf } from './soak/verdict.js';

await runSuite(USAGE, async (args, resources) => {
  const options = parseSoakOptions(args);
  if (process.platform !== 'linux') throw new Error('the soak test reads /proc, so it needs Linux');
  const startedAt = new Date();
  const machine = await machineFacts(options.target === 'cluster' ? ['nats-server'] : []);
  const measurement = await measureSoak(options, resources);
  const trends = trendsOf(measurement.series);
  const demands = soakDemands(measurement, trends);
  console.log(`\n${machineText(machine)}\n\n${reportSoak(measurement, trends)}\n\n${demandsText(demands)}`);
  const warning = busyWarning(machine);
  if (warning !== undefined) console.log(`\n${warning}`);
  if (options.save) {
    const result = { suite: `soak-${options.target}`, startedAt, machine, options, trends, demands, measurement };
    console.log(`\nwritten: ${writeResult(result)}`);
  }
  return demands.every(({ isMet }) => isMet) ? 0 : 1;
});
