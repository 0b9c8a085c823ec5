// The real files of a history: damage to them is never served, and what has been removed leaves them.
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { bytesIn, filesIn, filesWith, flipBit } from '../support/file-damage.js';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { LONG_DEADLINES } from '../support/patience.js';
import { pipeline } from '../support/pipelines.js';
import { describeIfPermitted } from '../support/prerequisites.js';
import { runProgram } from '../support/programs.js';
import { fieldsOf, type Word } from '../support/raw-connection.js';
import { rotated } from '../support/rotation.js';
import { ServiceProcess } from '../support/service-process.js';
import { describeWithVolumes, SmallVolume } from '../support/small-volume.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

const MIB = 1024 * 1024;
const KEYS = Array.from({ length: 600 }, (_, i) => `key:${i}`);

let root: string;
let folder: string;
let service: ServiceProcess;

const all = (commands: Word[][], store?: string) => pipeline(service.ports.respPort, commands, store);
const run = async (...words: Word[]) => (await all([words]))[0];
const info = async (store = 'default') => fieldsOf(await run('STORE', 'INFO', store));
const untilBegun = (store?: string) =>
  until('the history has begun', async () => Number((await info(store)).history_since_ms) > 0);
/** Compression may join the ends of a value with its neighbours. */
const middleOf = (value: Buffer) => value.subarray(100, 132);
const untilGone = (value: Buffer) =>
  until('no file has the value', () => filesWith(folder, middleOf(value)).length === 0);

async function start(retention: string): Promise<void> {
  await service.start();
  expect(await run('STORE', 'ALTER', 'default', 'HISTORY', retention)).toBe('OK');
  await untilBegun();
}

/** Returns the values once the history has them. */
async function fill(bytes: number, store?: string): Promise<Buffer[]> {
  const values = KEYS.map(() => randomBytes(bytes));
  expect(
    new Set(
      await all(
        KEYS.map((key, i) => ['SET', key, values[i]]),
        store,
      ),
    ),
  ).toEqual(new Set(['OK']));
  await all([['HISTORY', KEYS[0]]], store);
  expect(filesWith(folder, middleOf(values[0]))).not.toEqual([]);
  return values;
}

beforeEach(() => {
  ensureBuilt();
  root = temporaryFolder();
  service = new ServiceProcess('standalone', 'standalone-1', root, { ...LONG_DEADLINES, HC_PARTITIONS: '8' });
  folder = join(service.dataFolder, 'history');
});

afterEach(async () => {
  await service.kill();
  rmSync(root, { recursive: true, force: true });
});

describeIfPermitted({ name: '/proc', isPresent: existsSync('/proc/self/task') }, 'a server that stops', () => {
  it('leaves no hung child process that would keep its history locked', async () => {
    service.configure({ HC_SHUTDOWN_TIMEOUT_MS: '1000' });
    await start('1h');
    const childPid = () => Number(readFileSync(`/proc/${service.pid}/task/${service.pid}/children`, 'latin1'));
    // A signal to pid 0 would stop the whole test run.
    await until('the child has started', () => childPid() > 0);
    await run('HISTORY', 'key');
    const child = childPid();
    const isStopped = () => existsSync(`/proc/${child}`) && /\) T /.test(readFileSync(`/proc/${child}/stat`, 'latin1'));
    process.kill(child, 'SIGSTOP');
    try {
      await until('the child has stopped', isStopped);
      expect(await run('SET', 'key', 'value')).toBe('OK');
      await service.terminate();
      await until('the child has ended', () => !isStopped());
    } finally {
      if (isStopped()) process.kill(child, 'SIGKILL');
    }
  });
});

const DAMAGES = [
  ['a flipped bit', '.ldb'],
  ['a flipped bit', '.log'],
  ['the removal', '.ldb'],
];

it.each(rotated('damaged history files', DAMAGES, { turns: 3 }))(
  'refuses an undo after %s of a %s file, says why, and keeps recording',
  async (how, ending) => {
    await start('1h');
    const values = await fill(1_000);
    // LevelDB skips the rest of a damaged part of its log, but continues after it.
    await all([
      ['SET', 'padding', randomBytes(60_000)],
      ['HISTORY', 'padding'],
    ]);
    if (ending === '.ldb') await service.terminate().then(() => service.start());
    const fromMs = Date.now() + 50;
    await until('that time has passed', () => Date.now() > fromMs + 50);
    expect(await run('DEL', ...KEYS)).toBe(KEYS.length);
    await run('HISTORY', KEYS[0]);
    await service.terminate();
    const part = values.map(middleOf).find((each) => filesWith(folder, each).length > 0)!;
    for (const file of filesWith(folder, part)) {
      expect(file).toContain(ending);
      if (how === 'the removal') rmSync(file);
      else flipBit(file, readFileSync(file).indexOf(part));
    }
    await service.start();
    await untilBegun();
    await until('the loss is logged', () => /has lost the versions.*damaged/.test(service.stdout));
    expect(await run('UNDO', 'FROM', `${fromMs}`, 'MATCH', '*')).toMatch(/^-TRIMMED/);
    expect(
      await all([
        ['GET', KEYS[0]],
        ['SET', KEYS[0], 'new'],
        ['GETAT', KEYS[0], '-0s'],
      ]),
    ).toEqual([null, 'OK', 'new']);
  },
);

it('keeps serving when a compaction meets a damaged key, and reports the damage', async () => {
  await start('1h');
  await fill(1_000);
  await service.terminate().then(() => service.start());
  await untilBegun();
  const [table] = filesIn(folder, /\.ldb$/);
  await fill(15_000);
  // The first row begins with the lengths of its key's shared part, of the rest and of its value. That key then sorts last.
  flipBit(table, readFileSync(table).indexOf(Uint8Array.of(0, 11)) + 3, 7);
  for (let i = 0; i < 12 && !service.stdout.includes('files of the history were damaged'); i++) await fill(15_000);
  const [value] = await fill(1_000);
  await eventually('the history is read', async () =>
    expect(await run('GETAT', KEYS[0], '-0s')).toBe(value.toString('latin1')),
  );
  await eventually('doctor reports the damage', async () => {
    const doctor = [join(ROOT, 'dist/apps/cli/src/main.js'), 'doctor', '--json'];
    const address = `127.0.0.1:${service.ports.respPort}`;
    const { stdout } = await runProgram([process.execPath, ...doctor, '--gateways', address], root);
    expect(stdout).toContain('history-files-repaired');
  });
});

it('removes expired versions from the files, beside a longer history, and an ended history across a restart', async () => {
  await start('2s');
  expect(await run('STORE', 'CREATE', 'other', 'MAXMEMORY', '16mb', 'HISTORY', '1h')).toBe('OK');
  await untilBegun('other');
  const [kept] = await fill(1_000, 'other');
  const [deleted] = await fill(20_000);
  const filledMs = Date.now();
  await until('the values are older than the retention', () => Date.now() > filledMs + 4_000);
  expect(await run('DEL', ...KEYS)).toBe(KEYS.length);
  await untilGone(deleted);
  await until('the space is free', () => bytesIn(folder) < 2 * MIB);
  await until('the size is reported', async () => Number((await info()).history_disk_bytes) === bytesIn(folder));
  expect(await all([['GETAT', KEYS[0], '-0s']], 'other')).toEqual([kept.toString('latin1')]);

  expect(await run('STORE', 'ALTER', 'other', 'HISTORY', 'OFF')).toBe('OK');
  await service.kill();
  await service.start();
  await untilGone(kept);
});

it('removes forgotten versions from the files', async () => {
  await start('24h');
  const [small, other] = await fill(1_000);
  const large = randomBytes(100_000);
  await all([
    ['SET', KEYS[0], large],
    ['SET', KEYS[0], 'public'],
    ['HISTORY', KEYS[0]],
  ]);
  expect(String(await run('HISTORY-FORGET', 'MATCH', KEYS[0]))).not.toMatch(/^-/);
  await untilGone(small);
  await untilGone(large);
  expect(await run('GETAT', KEYS[1], '-0s')).toBe(other.toString('latin1'));
});

describeWithVolumes('on a full disk', () => {
  let volume: SmallVolume;
  afterEach(() => service.kill().then(() => volume.unmount()));

  it('HISTORY OFF removes the files, so that writes resume', async () => {
    volume = new SmallVolume(service.dataFolder, 64 * MIB);
    await start('1h');
    await fill(20_000);
    await eventually('writes are refused', async () => {
      volume.fill();
      expect(await run('SET', 'more', randomBytes(20_000))).toMatch(/^-MISCONF/);
    });
    volume.fill();
    expect(await run('STORE', 'ALTER', 'default', 'HISTORY', 'OFF')).toBe('OK');
    await until('the files are gone', () => filesIn(folder).length === 0);
    await until('writes resume', async () => (await run('SET', 'more', '1')) === 'OK');
  });
});
