// What the gateway does with the held expiries of an import that has stopped, and what that import does afterwards.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { encodeCommand } from '#libs/protocol/resp';
import { held } from '#libs/tools/keys';
import { Rig } from '../../../../../test/migration/rig.js';
import { FIRST_MARKER } from '../replay/import-traces.js';
import { runAofImport } from './run-aof-import.js';

const LATER_MS = 4_000_000_000_000;
const LAPSE_MS = 70_000;
const EXPIRING = `SET a 1 PXAT ${LATER_MS}`;

let folder: string;
let target: Rig;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-lease-'));
  target = new Rig();
});
afterEach(() => {
  mock.timers.reset();
  rmSync(folder, { recursive: true });
});

const numberAt = (place: string | number, command: string) =>
  Number(/:(-?\d+)/.exec(target.call(`SELECT ${place}`, command))![1]);

function replay(commands: string[], options = {}, job = {}): Promise<void> {
  const path = join(folder, 'appendonly.aof');
  writeFileSync(path, Buffer.concat(commands.map((words) => encodeCommand(words.split(' ')))));
  return runAofImport({ ...target.job, ...job }, [path], { store: 'default', ...options });
}

/** Nothing reaches the target after the last command. */
async function replayAndDie(commands: string[], options = {}): Promise<void> {
  let isDead = false;
  const connect = () => (isDead ? Promise.reject(new Error('dead')) : target.server.connect());
  target.fault = (request, replies) => {
    isDead ||= request.includes('last');
    return isDead ? undefined : replies;
  };
  const job = { server: { ...target.server, connect }, retryMs: 0 };
  await expect(replay([...commands, 'SET last 1'], options, job)).rejects.toThrow('The copy is incomplete');
  expect(isDead).toBe(true);
  target.fault = (_, replies) => replies;
}

/** Calls the action once, after the target has executed a request with this text. */
function after(text: string, action: () => void): void {
  target.fault = (request, replies) => {
    if (!request.includes(text)) return replies;
    target.fault = (_, later) => later;
    action();
    return replies;
  };
}

it('restores the expiries of keys and fields in all databases, also after a restart', async () => {
  target = new Rig('cluster', { isKept: true });
  const many = Array.from({ length: 1_200 }, (_, i) => `SET k${i} 1 PXAT ${LATER_MS}`);
  const fields = ['HSET h f 1 g 1', `HPEXPIREAT h ${LATER_MS} FIELDS 1 f`];
  await replayAndDie([...many, 'SET past 1 PXAT 5', 'SELECT 3', ...fields]);
  target.restart();
  expect(numberAt(0, 'PEXPIRETIME k0')).toBe(held(LATER_MS));
  target.advance(LAPSE_MS);
  expect(new Set(many.map((_, i) => numberAt(0, `PEXPIRETIME k${i}`)))).toEqual(new Set([LATER_MS]));
  expect(['f', 'g'].map((field) => numberAt(3, `HPEXPIRETIME h FIELDS 1 ${field}`))).toEqual([LATER_MS, -1]);
  // Only the marker is left, by which `doctor` reports the unfinished import.
  const left = [numberAt(15, 'DBSIZE'), numberAt(15, `EXISTS ${FIRST_MARKER}`)];
  expect([numberAt(0, 'EXISTS past'), left]).toEqual([0, [1, 1]]);
});

it('restores the expiries in a full store', async () => {
  target = new Rig('standalone');
  await replayAndDie([EXPIRING]);
  target.call('CONFIG SET maxmemory 1mb');
  for (let i = 0; !target.call(`SET k${i} ${randomBytes(i < 90 ? 5_000 : 100).toString('hex')}`).includes('OOM'); i++);
  target.call('CONFIG SET maxmemory 512kb');
  target.advance(LAPSE_MS);
  expect([numberAt(0, 'PEXPIRETIME a'), numberAt(15, 'DBSIZE')]).toEqual([LATER_MS, 0]);
});

it.each([
  ['a flush of its database', ['SET gone 1', 'FLUSHDB'], 1],
  ['a swap of its database', ['SWAPDB 1 0'], 0],
])('keeps the lease through %s', async (_, commands, database) => {
  target = new Rig('standalone');
  target.call('STORE CREATE jobs POLICY noeviction');
  await replayAndDie(['SELECT 1', EXPIRING, 'SELECT 0', ...commands], { store: 'jobs' });
  target.advance(LAPSE_MS);
  expect(numberAt(`jobs ${database}`, 'PEXPIRETIME a')).toBe(LATER_MS);
  expect(numberAt('jobs 0', 'DBSIZE') + numberAt('jobs 1', 'DBSIZE')).toBe(3);
  expect(numberAt('jobs 0', `EXISTS ${FIRST_MARKER}`)).toBe(1);
});

it.each([
  ['the next batch', 'FUNCTION FLUSH'],
  ['a flush of another database', 'FLUSHDB'],
  ['a swap', 'SWAPDB 1 2'],
  ["a swap of the marker's database", 'SWAPDB 1 15'],
])('does not go on after it was frozen before %s', async (_, command) => {
  target = new Rig('standalone');
  after('PXAT', () => target.advance(LAPSE_MS));
  const commands = ['SET a 5 PXAT 5', 'SELECT 1', command, 'SELECT 0', 'INCR a', 'PERSIST a'];
  await expect(replay(commands)).rejects.toThrow('The copy is incomplete');
  expect(numberAt(0, 'EXISTS a')).toBe(0);
});

it('goes on without a retry after flushes and swaps', async () => {
  target = new Rig('standalone');
  const commands = ['FLUSHDB', 'INCR n', 'SWAPDB 0 1', 'SWAPDB 1 15', 'SELECT 15', 'INCR n', 'SWAPDB 15 2', 'FLUSHDB'];
  await replay(commands);
  expect([numberAt(2, 'INCR n'), target.call('HC.DBSIZES')]).toEqual([3, '*1\r\n*2\r\n:2\r\n:1\r\n']);
  expect(target.output).not.toContain('Retrying');
});

it('goes on after it was frozen without a held expiry', async () => {
  after('INCR', () => target.advance(LAPSE_MS));
  await replay(['INCR n', 'FUNCTION FLUSH', 'INCR n']);
  expect(numberAt(0, 'INCR n')).toBe(3);
});

it('keeps the expiries of a slow import, and restores those of a dead one in the same store', async () => {
  await replayAndDie(['SELECT 2', EXPIRING]);
  mock.timers.enable({ apis: ['setInterval'] });
  // The import waits for a reply that comes only at the end.
  let resume: (() => void) | undefined;
  const connect = async () => {
    const socket = await target.server.connect();
    const push = socket.push.bind(socket);
    socket.push = (...chunk) => (isSlow && resume === undefined ? !!(resume = () => push(...chunk)) : push(...chunk));
    return socket;
  };
  let isSlow = false;
  after('PXAT', () => (isSlow = true));
  const commands = ['SELECT 3', 'SET a 5 PXAT 5', 'FUNCTION FLUSH', 'INCR a', 'PERSIST a'];
  const slow = replay(commands, { database: 3 }, { server: { ...target.server, connect } });
  while (resume === undefined) await new Promise(setImmediate);
  for (let ms = 0; ms < LAPSE_MS; ms += 10_000) {
    mock.timers.tick(5_000);
    await new Promise(setImmediate);
    target.advance(10_000);
  }
  expect([numberAt(2, 'PEXPIRETIME a'), numberAt(3, 'PEXPIRETIME a')]).toEqual([LATER_MS, held(5)]);
  resume();
  await slow;
  expect([numberAt(3, 'INCR a'), numberAt(3, 'DBSIZE')]).toEqual([7, 1]);
});

it('does not let an import of one database delete the lease of all databases', async () => {
  await replayAndDie([EXPIRING]);
  const one = () => replay(['SELECT 15', 'SET b 1'], { database: 15, overwrite: true });
  await expect(one()).rejects.toThrow('an import of all databases has not ended');
  target.advance(LAPSE_MS);
  await one();
  expect([numberAt(0, 'PEXPIRETIME a'), numberAt(15, 'DBSIZE')]).toEqual([LATER_MS, 1]);
});
