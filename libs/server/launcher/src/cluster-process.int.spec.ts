import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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
