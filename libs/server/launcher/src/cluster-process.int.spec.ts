import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { ClusterProcess } from './cluster-process.js';

const FAIL = "console.error('hypercache: network.resp_port: port 23283 is in use on 127.0.0.1'); process.exitCode = 1";
const SERVE = "require('fs').writeFileSync('ready', ''); setTimeout(() => {}, 30_000)";

it.each([
  { port: '0', failures: 1, starts: 2, state: 'ready' },
  { port: '0', failures: 9, starts: 3, state: 'down' },
  { port: '23283', failures: 1, starts: 1, state: 'down' },
])(
  'a process whose port $port is taken $failures times is $state after $starts starts',
  async ({ port, failures, starts, state }) => {
    const cwd = mkdtempSync(join(tmpdir(), 'hc-process-'));
    const readyFile = join(cwd, 'ready');
    let [launches, exits] = [0, 0];
    const member = new ClusterProcess({
      role: 'gateway',
      id: 'gateway-1',
      logFile: join(cwd, 'log'),
      readyFile,
      launch: () => ({
        command: process.execPath,
        args: ['-e', launches++ < failures ? FAIL : SERVE, '--', '--resp-port', port],
        env: {},
        cwd,
        ipc: false,
      }),
      readReport: () => (existsSync(readyFile) ? { resp: 1, http: 2, admin: 3 } : undefined),
      onExit: () => exits++,
    });
    try {
      member.start();
      await member.whenReady().catch((error) => expect(error.message).toContain('is in use'));
      expect([launches, member.state, exits]).toEqual([starts, state, state === 'down' ? 1 : 0]);
    } finally {
      await member.kill();
      rmSync(cwd, { recursive: true });
    }
  },
);

it.each([
  { reports: [1, 2, 3, 4], state: 'ready' },
  { reports: [8, 9, 1, 2], state: 'ready' },
  { reports: [1, 2, 2, 2], state: 'starting' },
  { reports: [1, undefined, undefined], state: 'starting' },
])('a process that reports $reports bytes of its log is $state when the wait ends', async ({ reports, state }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'hc-process-'));
  const logFile = join(cwd, 'log');
  let polls = 0;
  const member = new ClusterProcess({
    role: 'storage-node',
    id: 'storage-1',
    logFile,
    readyFile: join(cwd, 'ready'),
    launch: () => ({ command: process.execPath, args: ['-e', SERVE], env: {}, cwd, ipc: false }),
    readReport: () => {
      if (polls === reports.length) return { resp: 1, http: 2, admin: 3 };
      const line = { level: 'INFO', component: 'PERSISTENCE', details: { doneBytes: reports[polls++] } };
      appendFileSync(logFile, `${JSON.stringify(line)}\n`);
      return undefined;
    },
    onExit: () => undefined,
  });
  // Each poll takes longer than the limit.
  mock.method(performance, 'now', () => polls * 101);
  try {
    member.start();
    await member.whenReady(100).catch((error) => expect(error.message).toContain('was not ready after'));
    expect(member.state).toBe(state);
  } finally {
    mock.restoreAll();
    await member.kill();
    rmSync(cwd, { recursive: true });
  }
});
