// The real files of a history: damage to them is never served, and what has been removed leaves them.
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesIn, flipBit } from '../support/file-damage.js';
import { ensureBuilt } from '../support/hypercache.js';
import { describeIfPermitted } from '../support/prerequisites.js';
import { runProgram } from '../support/programs.js';
import { describeWithVolumes, SmallVolume } from '../support/small-volume.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { HistoryServer, KEYS } from './history-server.js';

const MIB = 1024 * 1024;

let server: HistoryServer;

beforeEach(() => {
  ensureBuilt();
  server = new HistoryServer();
});
afterEach(() => server.remove());

describeIfPermitted({ name: '/proc', isPresent: existsSync('/proc/self/task') }, 'a server that stops', () => {
  it('leaves no hung child process that would keep its history locked', async () => {
    server.service.configure({ HC_SHUTDOWN_TIMEOUT_MS: '1000' });
    await server.start('1h');
    const childPid = () =>
      Number(readFileSync(`/proc/${server.service.pid}/task/${server.service.pid}/children`, 'latin1'));
    // A signal to pid 0 would stop the whole test run.
    await until('the child has started', () => childPid() > 0);
    await server.run('HISTORY', 'key');
    const child = childPid();
    const isStopped = () => existsSync(`/proc/${child}`) && /\) T /.test(readFileSync(`/proc/${child}/stat`, 'latin1'));
    process.kill(child, 'SIGSTOP');
    try {
      await until('the child has stopped', isStopped);
      expect(await server.run('SET', 'key', 'value')).toBe('OK');
      await server.service.terminate();
      await until('the child has ended', () => !isStopped());
    } finally {
      if (isStopped()) process.kill(child, 'SIGKILL');
    }
  });
});

it('keeps serving when a compaction meets a damaged key, and reports the damage', async () => {
  await server.start('1h');
  await server.fill(1_000);
  await server.service.terminate().then(() => server.service.start());
  await server.untilBegun();
  const [table] = filesIn(server.folder, /\.ldb$/);
  await server.fill(15_000);
  // The first row begins with the lengths of its key's shared part, of the rest and of its value. That key then sorts last.
  flipBit(table, readFileSync(table).indexOf(Uint8Array.of(0, 11)) + 3, 7);
  for (let i = 0; i < 12 && !server.service.stdout.includes('files of the history were damaged'); i++)
    await server.fill(15_000);
  const [value] = await server.fill(1_000);
  await eventually('the history is read', async () =>
    expect(await server.run('GETAT', KEYS[0], '-0s')).toBe(value.toString('latin1')),
  );
  await eventually('doctor reports the damage', async () => {
    const doctor = [join(ROOT, 'dist/apps/cli/src/main.js'), 'doctor', '--json'];
    const address = `127.0.0.1:${server.service.ports.respPort}`;
    const { stdout } = await runProgram([process.execPath, ...doctor, '--gateways', address], server.root);
    expect(stdout).toContain('history-files-repaired');
  });
});

it('removes forgotten versions from the files', async () => {
  await server.start('24h');
  const [small, other] = await server.fill(1_000);
  const large = randomBytes(100_000);
  await server.all([
    ['SET', KEYS[0], large],
    ['SET', KEYS[0], 'public'],
    ['HISTORY', KEYS[0]],
  ]);
  expect(String(await server.run('HISTORY-FORGET', 'MATCH', KEYS[0]))).not.toMatch(/^-/);
  await server.untilGone(small);
  await server.untilGone(large);
  expect(await server.run('GETAT', KEYS[1], '-0s')).toBe(other.toString('latin1'));
});

describeWithVolumes('on a full disk', () => {
  let volume: SmallVolume;
  afterEach(() => server.service.kill().then(() => volume.unmount()));

  it('HISTORY OFF removes the files, so that writes resume', async () => {
    volume = new SmallVolume(server.service.dataFolder, 64 * MIB);
    await server.start('1h');
    await server.fill(20_000);
    await eventually('writes are refused', async () => {
      volume.fill();
      expect(await server.run('SET', 'more', randomBytes(20_000))).toMatch(/^-MISCONF/);
    });
    volume.fill();
    expect(await server.run('STORE', 'ALTER', 'default', 'HISTORY', 'OFF')).toBe('OK');
    await until('the files are gone', () => filesIn(server.folder).length === 0);
    await until('writes resume', async () => (await server.run('SET', 'more', '1')) === 'OK');
  });
});
