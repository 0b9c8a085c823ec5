// Help texts and usage errors of the commands that run in this process. test/cli/cli.e2e.spec.ts runs the built program.
import { mock } from 'node:test';
import { runProgram } from './program.js';
import { exitOnOutputError } from './tools/output-errors.js';

async function run(...args: string[]) {
  const printed = { stdout: '', stderr: '' };
  const spies = [
    mock.method(process.stdout, 'write', (text) => (printed.stdout += text)),
    mock.method(process.stderr, 'write', (text) => (printed.stderr += text)),
    mock.method(console, 'log', (line) => (printed.stdout += `${line}\n`)),
    mock.method(console, 'error', (line) => (printed.stderr += `${line}\n`)),
  ];
  try {
    const status = await runProgram(args);
    return { status, ...printed };
  } finally {
    for (const spy of spies) spy.mock.restore();
    process.stdout.off('error', exitOnOutputError);
  }
}

describe('hypercache', () => {
  const topics: [string[]][] = [[[]], [['status']], [['config', 'check']]];
  it.each(topics)('help %j prints the same as --help', async (names) => {
    const { stdout } = await run(...names, '--help');
    expect(stdout).toContain(['Usage: hypercache', ...names].join(' '));
    expect(await run('help', ...names)).toMatchObject({ status: 0, stdout, stderr: '' });
  });

  const misuses: [string[], string][] = [
    [[], 'Usage: hypercache'],
    [['strat'], "hypercache: unknown command 'strat' (Did you mean start?)"],
    [['help', 'strat'], "help: unknown command 'strat'"],
    [['cluster', '--storage'], "cluster: option '--storage <n>' argument missing"],
    [['cluster', 'three', '--', '--partitions', '8'], "cluster: unexpected argument 'three'"],
    [['sanity', '--clients', '0'], 'sanity: --clients 0: allowed is an integer from 1 to 1000'],
    [['config'], 'Usage: hypercache config'],
    [['config', 'check', 'a', 'b'], 'too many arguments'],
  ];
  it.each(misuses)('rejects %j with exit code 2', async (args, message) => {
    expect(await run(...args)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(message) });
  });
});
