// `npm run chaos` as a process. A short run with kills and pauses must have no findings. A run without persistence must
// find lost acknowledged writes.
import { fileNeeds } from '../support/prerequisites.js';
import { chaos, expectCleanRun, LIMIT_MS, resultsFolders, seedThat } from './chaos-runs.js';

fileNeeds('nats-server');

const resultsFolder = resultsFolders();

describe('npm run chaos', () => {
  it('has no findings when storage nodes are killed and paused', async () => {
    await expectCleanRun(resultsFolder(), '--once');
  }, LIMIT_MS); // oxfmt-ignore

  it('detects the acknowledged writes that a kill loses without persistence', async () => {
    const cast = { storage: ['storage-1'], coordinators: ['coordinator-1'], gateways: ['gateway-1'], newcomer: 'storage-2' }; // oxfmt-ignore
    const size = ['--storage', '1', '--coordinators', '1', '--gateways', '1', '--clients', '8', '--transfers', '0'];
    const seed = seedThat(['kill'], cast);
    const args = ['--minutes', '0.1', '--seed', `${seed}`, '--faults', 'kill', ...size, '--results', resultsFolder()];
    const run = await chaos(args, { HC_PERSISTENCE: 'false' });
    expect(run.output).toMatch(/is not linearizable/);
    expect(run.output).toMatch(/acknowledged writes are lost|has lost \d+ acknowledged/);
    expect(run.output).toMatch(/Faults at that time:\n +[\d.]+ s to [\d.]+ s: kill storage-1/);
    expect(run.output).toMatch(new RegExp(`To repeat: npm run chaos -- --seed ${seed} --minutes 0.1 --faults kill --storage 1`));
    expect(run.code).toBe(1);
  }, LIMIT_MS); // oxfmt-ignore

  it('refuses to run if a requested fault is unavailable, and names the missing requirement', async () => {
    const run = await chaos(['--faults', 'kill'], { NATS_SERVER: '/nowhere/nats-server' });
    expect(run.output).toMatch(/^chaos: NATS_SERVER: \/nowhere\/nats-server is no program that can be run$/m);
    expect(run.code).toBe(2);
  }, LIMIT_MS); // oxfmt-ignore
});
