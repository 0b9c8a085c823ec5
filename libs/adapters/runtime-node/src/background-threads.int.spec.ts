import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { buildSync } from 'esbuild';

/** Runs in its own process, because a lowered priority cannot be raised again. */
const PROGRAM = `
  import { existsSync, readdirSync, readFileSync } from 'node:fs';
  import { getPriority } from 'node:os';
  import { deprioritizeBackgroundThreads } from './background-threads.ts';
  const before = getPriority();
  deprioritizeBackgroundThreads();
  const threads = existsSync('/proc/self/task') ? readdirSync('/proc/self/task') : [];
  const background = threads.filter((id) => readFileSync('/proc/self/task/' + id + '/comm', 'utf8').endsWith('V8Worker\\n'));
  const others = [0, ...threads.filter((id) => !background.includes(id))];
  const priorities = (ids) => [...new Set(ids.map((id) => getPriority(Number(id))))];
  console.log(JSON.stringify({ before, others: priorities(others), background: priorities(background) }));
`;

describe('deprioritizeBackgroundThreads', () => {
  it("lowers the priority of V8's named threads on Linux, and keeps that of all others", () => {
    const stdin = { contents: PROGRAM, resolveDir: resolve('libs/adapters/runtime-node/src') };
    const args = ['--eval', buildSync({ stdin, bundle: true, platform: 'node', write: false }).outputFiles[0].text];
    const { before, others, background } = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
    expect(others).toEqual([before]);
    // Node 22 does not name these threads.
    const mustHaveNames = process.platform === 'linux' && Number.parseInt(process.versions.node, 10) >= 24;
    expect(background).toEqual(mustHaveNames || background.length > 0 ? [Math.min(before + 10, 19)] : []);
  });
});
