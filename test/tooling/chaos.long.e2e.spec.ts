// `npm run chaos` must have no findings with repeated faults, under pressure, and with a store at ONE.
import { fileNeeds } from '../support/prerequisites.js';
import { chaos, expectCleanRun, LIMIT_MS, resultsFolders, seedThat } from './chaos-runs.js';

fileNeeds('nats-server');

const resultsFolder = resultsFolders();

describe('npm run chaos', () => {
  it(
    'has no findings when processes are killed and paused repeatedly',
    () => expectCleanRun(resultsFolder()),
    LIMIT_MS,
  );

  it('exits with 2 for an unknown fault', async () => {
    expect((await chaos(['--faults', 'kill,meteor'])).code).toBe(2);
  }, LIMIT_MS); // oxfmt-ignore

  it('has no findings under overload and memory pressure, and counts their effects', async () => {
    const size = ['--storage', '2', '--coordinators', '1', '--gateways', '1', '--clients', '8'];
    const run = await chaos(['--minutes', '2', '--once', '--seed', '1', '--faults', 'overload,memory', ...size, '--results', resultsFolder()]); // oxfmt-ignore
    expect(run.output).toMatch(/^overload, done .*clients paused at the output limit [1-9]/m);
    expect(run.output).toMatch(/^memory, done .*evictions [1-9].*writes refused with OOM [1-9]/m);
    expect(run.output).toMatch(/PASS: 68 keys are linearizable/);
    expect(run.code).toBe(0);
  }, LIMIT_MS); // oxfmt-ignore

  it('has no findings when the storage nodes of a store at ONE are killed and paused', async () => {
    const cast = { storage: ['storage-1', 'storage-2'], coordinators: ['coordinator-1'], gateways: ['gateway-1'], newcomer: 'storage-3' }; // oxfmt-ignore
    const size = ['--storage', '2', '--coordinators', '1', '--gateways', '1', '--clients', '8', '--store', 'one'];
    const seed = seedThat(['kill', 'pause'], cast);
    const run = await chaos(['--minutes', '0.4', '--once', '--seed', `${seed}`, '--faults', 'kill,pause', ...size, '--results', resultsFolder()]); // oxfmt-ignore
    expect(run.output).toMatch(/its store is one, available and/);
    expect(run.output).toMatch(/PASS: 68 keys are linearizable/);
    expect(run.code).toBe(0);
  }, LIMIT_MS); // oxfmt-ignore
});
