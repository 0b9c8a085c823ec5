import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { runningClusterIn } from './data-folder.js';
import { LauncherFiles } from './launcher-files.js';

const root = mkdtempSync(join(tmpdir(), 'hc-launcher-'));
afterAll(() => {
  mock.reset();
  rmSync(root, { recursive: true });
});

it('reports once that cluster.json cannot be written, and writes the latest state when it can', () => {
  const ticks: (() => void)[] = [];
  mock.method(globalThis, 'setInterval', (tick: () => void) => ({ unref: () => ticks.push(tick) }));
  const errors = mock.method(console, 'error', () => undefined);
  // A missing folder makes writes fail like a full disk.
  const files = new LauncherFiles(join(root, 'later'));
  for (const state of ['starting', 'ready'] as const)
    files.publish({ name: 'c', pid: process.pid, state, natsUrl: null, processes: [] });
  mkdirSync(files.dataDir);
  for (const tick of ticks) tick();
  expect(runningClusterIn(files.dataDir)?.state).toBe('ready');
  expect(errors.mock.callCount()).toBe(1);
});
