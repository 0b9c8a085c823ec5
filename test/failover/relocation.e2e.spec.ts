// BullMQ runs on a durable store while its prefix is gathered.
import { join } from 'node:path';
import { ensureBuilt } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { runProgram } from '../support/programs.js';
import { fillOtherQueues } from '../support/queue-load.js';
import { ROOT } from '../support/source-tree.js';
import { metricSum, RelocationRig, timed, TIMEOUT_MS } from './relocation-rig.js';

fileNeeds('nats-server');

ensureBuilt();

const rig = new RelocationRig();
beforeAll(() => rig.start(1), TIMEOUT_MS);
afterAll(() => rig.stop(), TIMEOUT_MS);

async function doctor(): Promise<string> {
  const cli = [process.execPath, join(ROOT, 'dist/apps/cli/src/main.js')];
  return (
    await runProgram([...cli, 'doctor', '--gateways', `127.0.0.1:${rig.driver.ports.respPort}`], rig.cluster.folder)
  ).stdout;
}

timed("doctor's command keeps BullMQ's scripts in one partition", async () => {
  const crossings = () => metricSum(rig.cluster.gateways, 'transactions_total', 'scope="cross_partition"');
  await fillOtherQueues(rig.driver.ports.respPort, { queues: 64, jobsEach: 5 });
  const command = String(/STORE ALTER .*/.exec(await doctor()));
  expect(command).toBe('STORE ALTER default TOGETHER bull: TOGETHER shop:');
  expect(await rig.run(command)).toBe('OK');
  await rig.load.check();
  const before = await crossings();
  expect(before).toBeGreaterThan(0);
  await rig.load.check();
  expect(await crossings()).toBe(before);
  expect(await doctor()).toContain('No problems found');
  expect(rig.load.errors).toEqual([]);
});
