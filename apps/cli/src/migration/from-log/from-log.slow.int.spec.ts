import { appendFileSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PastCluster } from './past-cluster.support.spec.js';

let world: PastCluster;
afterEach(() => world.remove());

const ALONE = { storageNodes: 1, replicas: 1 };
const names = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => prefix + i);
const mset = (keys: string[], value = 'v'): string => `MSET ${keys.map((key) => `${key} ${value}`).join(' ')}`;
const held = (keys: string[], value = 'v') => Object.fromEntries(keys.map((key) => [`default 0 ${key}`, value]));
const KEYS = names('user:', 12);

function segmentsOf(node: string): string[] {
  const folder = join(world.folder, node, 'events/log');
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .filter((path) => statSync(path).size > 0);
}

it('keeps expiries, matches renamed keys, and names the stores that it leaves out', async () => {
  world = new PastCluster(1, { ...ALONE, allowsHistory: true });
  const elements = names('a-long-element-of-a-large-list-', 300);
  const endMs = world.nowMs + 3_600_000;
  world.call(
    'STORE CREATE cold ENGINE tiered MAXMEMORY 1mb',
    'STORE CREATE gone MAXMEMORY 1mb',
    'SELECT gone',
    'SET a 1',
  );
  world.call(
    `RPUSH {q}old ${elements.join(' ')}`,
    'RENAME {q}old {q}new',
    `SET long 1 PXAT ${endMs}`,
    'SET short 1 PX 1',
  );
  const atMs = world.mark();
  world.call('FLUSHALL', 'STORE DROP gone');
  world.wait(100);
  world.copyFolders();
  const list = { 'default 0 {q}new': elements };
  expect(await world.backup(atMs)).toEqual({ ...list, ...held(['long'], '1'), 'default 0 long expires': `${endMs}` });
  expect(world.output).toMatch(/cold is left out: it is tiered[^]*with the id 2 is left out: it has been dropped/);
  expect(await world.backup(atMs, { patterns: ['*old', '*new'], storeNames: ['default'] })).toEqual(list);
  await expect(world.backup(atMs, { storeNames: ['cold'] })).rejects.toThrow('no store is left');
  await expect(world.backup(atMs, { storeNames: ['other'] })).rejects.toThrow('the log has no store other');
  await expect(world.backup(atMs, { nodes: ['st1/events'] })).rejects.toThrow('holds no log');
  for (const node of ['absent', 'st1/stores.table'])
    await expect(world.backup(atMs, { nodes: [node] })).rejects.toThrow('is not a folder; give the data folder');
});

it('lists a large deletion once although it stalls', async () => {
  world = new PastCluster(2);
  const users = names('user:', 300);
  world.call(mset(users));
  world.wait(50);
  for (const [part, pauseMs] of [3_000, 8_000, 50].entries()) {
    world.call(`DEL ${users.slice(100 * part, 100 * (part + 1)).join(' ')}`);
    world.wait(pauseMs);
  }
  world.copyFolders();
  expect((await world.moments()).map((line) => /\d+ keys/.exec(line)?.[0])).toEqual(['200 keys', '100 keys']);
});

it('lists each deletion and flush once, with a time before it, also beside steady deletions', async () => {
  world = new PastCluster(2);
  const [users, carts] = [names('user:', 150), names('cart', 20)];
  world.call(mset([...users, ...carts]));
  for (let i = 0; i < 8; i++) {
    world.call('SET user:session 1', 'DEL user:session');
    world.wait(500);
  }
  world.call(`DEL ${[...users, ...carts].join(' ')}`, mset(KEYS));
  world.wait(50);
  world.call('FLUSHALL');
  world.copyFolders();
  const lines = await world.moments();
  expect(lines).toEqual([
    expect.stringMatching(/^--at \S+ {2}store default: 17\d keys deleted in \S+ s \("user:\*" 15\d, "cart\*" 20\)$/),
    expect.stringMatching(/^--at \S+ {2}store default: flushed$/),
  ]);
  const [deleted, flushed] = lines.map((line) => Date.parse(line.split(' ')[1]));
  expect(await world.backup(deleted)).toEqual({ ...held([...users, ...carts]), ...held(['user:session'], '1') });
  expect(await world.backup(flushed)).toEqual(held(KEYS));
});

it('names the partitions that the folders lack, and does not trust a node that was down', async () => {
  world = new PastCluster(3, { hasSingleStore: true });
  world.call(mset(KEYS, 'old'));
  world.wait(50);
  world.cluster.crash('st3');
  world.wait(2_500);
  world.call(mset(KEYS));
  const atMs = world.mark();
  world.call(`DEL ${KEYS.join(' ')}`);
  world.copyFolders();
  const storeNames = ['default'];
  expect(await world.backup(atMs, { nodes: ['st1'], storeNames })).toEqual(held(KEYS));
  expect(await world.backup(atMs, { nodes: ['st3', 'st1'], storeNames })).toEqual(held(KEYS));
  await expect(world.backup(atMs, { nodes: ['st3'], storeNames })).rejects.toThrow(
    'lack 4 of 4 partitions at that moment: 0, 1, 2, 3. Give the folders of all their owners, now st1, st2, st3',
  );
  await expect(world.backup(atMs, { nodes: ['st1'] })).rejects.toThrow(/lack [23] of 4 partitions/);
});

it('leaves out what a failed primary has not replicated', async () => {
  world = new PastCluster(4, { consistency: 'ONE', isSafe: true });
  world.call(`CONSISTENCY ALL ${mset(KEYS)}`);
  const primary = world.cluster.primaryOf(KEYS[0]);
  world.cluster.network.interfere = ({ from, to }) => ({ drop: from === primary && to.startsWith('st') });
  world.call(`SET ${KEYS[0]} lost`);
  const atMs = world.mark();
  world.cluster.crash(primary);
  world.copyFolders();
  expect(await world.backup(atMs)).toEqual({ ...held(KEYS), ...held([KEYS[0]], 'lost') });
  world.wait(2_500);
  world.copyFolders();
  expect(await world.backup(atMs)).toEqual(held(KEYS));
});

it('names the earliest moment, which then works', async () => {
  world = new PastCluster(5, {
    ...ALONE,
    tuning: { checkpointBytes: 2 ** 20, retentionBytes: 0, backlogBytes: 2 ** 20 },
  });
  world.copyFolders();
  await expect(world.backup(world.nowMs - 60_000)).rejects.toThrow('the earliest moment is 2026-01-01T00:00:0');
  await expect(world.backup(Math.floor(world.nowMs / 1_000))).rejects.toThrow('looks like Unix seconds');
  const atMs = world.mark();
  world.call(mset(KEYS, 'v'.repeat(1_000)), mset(KEYS), 'SAVE');
  world.wait(100);
  world.copyFolders();
  const { message } = await world.backup(atMs).catch((error) => error);
  expect(await world.backup(Date.parse(/the earliest moment is (\S+)$/.exec(message)[1]))).toEqual(held(KEYS));
});

it('takes an unfinished batch as the end, changes no file, and refuses a moment behind damage', async () => {
  world = new PastCluster(6, ALONE);
  world.call(mset(KEYS));
  const atMs = world.mark();
  world.call(mset(KEYS, 'marker'), mset(KEYS, 'v'.repeat(1_000)));
  world.wait(1_500);
  world.call(mset(KEYS));
  const lastMs = world.mark();
  world.copyFolders();
  appendFileSync(segmentsOf('st1').at(-1), Buffer.of(200, 0, 0, 0, 1, 2, 3));
  const before = segmentsOf('st1').map((path) => readFileSync(path));
  expect(await world.backup(lastMs)).toEqual(held(KEYS));
  expect(world.output).not.toContain('damage');
  expect(segmentsOf('st1').map((path) => readFileSync(path))).toEqual(before);

  const index = before.findIndex((bytes) => bytes.includes('v'.repeat(1_000)));
  before[index][before[index].indexOf('v'.repeat(1_000))] ^= 1;
  writeFileSync(segmentsOf('st1')[index], before[index]);
  expect(await world.backup(atMs)).toEqual(held(KEYS));
  expect(world.output).toContain('is read only up to its damage');
  await expect(world.backup(lastMs)).rejects.toThrow('lack 4 of 4 partitions');
});

it('never brings back a value that was erased after the moment, and keeps those that were still current then', async () => {
  world = new PastCluster(7, { allowsHistory: true });
  const list = names('a-long-element-of-a-large-list-', 300).join(' ');
  world.call('STORE ALTER default HISTORY 1h');
  world.wait(1_000);
  world.call(mset(['s:deleted', 's:changed', 's:current', 'other'], 'secret'), 'SET s:expired secret PX 500');
  world.call(`RPUSH {s:list}draft ${list}`, 'RENAME {s:list}draft s:list', 'SAVE');
  const atMs = world.mark();
  world.call('DEL s:deleted other', 'SET s:changed v', 'LPOP s:list');
  world.wait(600);
  world.call('HISTORY-FORGET MATCH s:*');
  const laterMs = world.mark();
  world.call('FLUSHALL');
  world.wait(50);
  world.copyFolders();
  expect(await world.backup(atMs)).toEqual(held(['s:current', 'other'], 'secret'));
  expect(world.output).toContain('erased the values of 4 keys');
  expect(await world.backup(laterMs, { patterns: ['s:c*'] })).toEqual({
    ...held(['s:changed']),
    ...held(['s:current'], 'secret'),
  });

  world.call('HISTORY-FORGET MATCH *', 'SET last 1');
  world.copyFolders();
  for (const ms of [atMs, laterMs]) expect(await world.backup(ms)).toEqual({});
});
