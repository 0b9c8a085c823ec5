// Runs `hypercache start` with the file rules of Windows simulated in the launcher and in the server.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { startProgram, type Program } from '../support/programs.js';
import { RawConnection } from '../support/raw-connection.js';
import { ROOT } from '../support/source-tree.js';
import { untilReady } from '../support/until.js';

const START = [process.execPath, join(ROOT, 'dist/apps/cli/src/main.js'), 'start', '--data-dir', 'data'];
const FLAGS = ['--appendfsync', 'always', '--resp-port', '0', '--http-port', '0', '--admin-port', '0'];
const PRELOAD = "import { simulateWindows } from './test/support/windows-files.ts'; simulateWindows(console.error);";

let folder: string;
let server: Program | undefined;

beforeAll(async () => {
  await ensureBuilt();
  folder = temporaryFolder();
  const stdin = { contents: PRELOAD, resolveDir: ROOT };
  buildSync({ stdin, bundle: true, platform: 'node', outfile: join(folder, 'windows.cjs') });
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Starts the server, and ends it after `use`. No file operation may have been refused. */
async function serve(end: 'crash' | 'stop', use: (client: RawConnection) => Promise<void>): Promise<void> {
  const readyFile = join(folder, 'ready.json');
  rmSync(readyFile, { force: true });
  // LevelDB's loader must still choose the binary of the real platform.
  const env = {
    NODE_OPTIONS: '--require ./windows.cjs',
    HC_READY_FILE: readyFile,
    npm_config_platform: process.platform,
  };
  const { output, exited, stop } = (server = startProgram([...START, ...FLAGS], folder, env));
  await untilReady('the server', () => existsSync(readyFile) || output().includes('EPERM'));
  expect(output()).not.toContain('EPERM');
  const { pid, respPort } = JSON.parse(readFileSync(readyFile, 'utf8'));
  const client = await RawConnection.open(respPort);
  await use(client).finally(() => client.close());
  if (end === 'crash') process.kill(pid, 'SIGKILL');
  else expect((await stop('SIGTERM')).code).toBe(0);
  expect((await exited).output).not.toContain('EPERM');
}

it('keeps its data across a crash and a restart under the rules of Windows', async () => {
  await serve('crash', async (client) => {
    expect(await client.run('SET', 'a', 'checkpoint')).toBe('OK');
    expect(await client.run('SAVE')).toBe('OK');
    expect(await client.run('SET', 'b', 'log')).toBe('OK');
  });
  await serve('stop', async (client) => expect(await client.run('SET', 'c', 'later')).toBe('OK'));
  await serve('stop', async (client) => {
    expect(await client.run('MGET', 'a', 'b', 'c')).toEqual(['checkpoint', 'log', 'later']);
  });
});
