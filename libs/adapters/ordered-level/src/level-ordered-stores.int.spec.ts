import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { promisify } from 'node:util';
import { join } from 'node:path';
import type { DiskError, OrderedStore } from '#libs/foundation/ports';
import { orderedStoreContract } from '#libs/testing/ports-contract';
import { LevelOrderedStores, loadLevel } from './index.js';
import { levelErrorOf } from './level-errors.js';
import { LevelOrderedStore } from './level-ordered-store.js';

orderedStoreContract('LevelDB', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hc-ordered-'));
  return {
    stores: new LevelOrderedStores(loadLevel(), folder),
    close: () => rm(folder, { recursive: true, force: true }),
  };
});

it('reports io if its folder cannot be created', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hc-ordered-'));
  await writeFile(join(folder, 'taken'), '');
  const error = await new Promise<DiskError | undefined>((resolve) =>
    new LevelOrderedStores(loadLevel(), folder).open('taken', resolve),
  );
  expect(error?.code).toBe('io');
  await rm(folder, { recursive: true });
});

it('salvages the rest of a store that has lost a table, if asked to', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hc-ordered-'));
  const stores = new LevelOrderedStores(loadLevel(), folder);
  const open = (salvages: boolean) => promisify<OrderedStore>((done) => stores.open('s', done, { salvages }))();
  const keys = [Uint8Array.of(1), Uint8Array.of(2)];
  try {
    const store = await open(false);
    for (const key of keys) {
      store.apply([{ key, value: key }], () => undefined);
      await promisify<void>((done) => store.sync(done))();
    }
    await stores.close();
    const [oldest] = (await readdir(join(folder, 's'))).filter((name) => name.endsWith('.ldb')).sort();
    await rm(join(folder, 's', oldest));
    await expect(open(false)).rejects.toThrow('Corruption');
    const salvaged = await open(true);
    expect(keys.map((key) => salvaged.getNow(key)?.[0])).toEqual([undefined, 2]);
  } finally {
    await stores.close();
    await rm(folder, { recursive: true });
  }
});

it('maps no table of a store, and frees the space of deleted values when it is compacted', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hc-ordered-'));
  const stores = new LevelOrderedStores(loadLevel(), folder);
  const range = { from: Uint8Array.of(0), to: Uint8Array.of(9) };
  const key = Uint8Array.of(1);
  try {
    const store = await promisify<OrderedStore>((done) => stores.open('s', done, { savesMemory: true }))();
    const size = promisify<number>((done) => store.approximateBytes(range, done));
    for (const value of [randomBytes(100_000), undefined]) {
      store.apply([{ key, value }], () => undefined);
      await promisify<void>((done) => store.sync(done))();
      expect(store.getNow(key)?.length).toBe(value?.length);
    }
    if (process.platform === 'linux') expect(await readFile('/proc/self/maps', 'utf8')).not.toContain(`${folder}/s/`);
    expect(await readdir(folder)).toEqual(['s']);
    expect(await size()).toBeGreaterThan(100_000);
    await promisify<void>((done) => store.compact(range, done))();
    expect(await size()).toBeLessThan(1_000);
  } finally {
    await stores.close();
    await rm(folder, { recursive: true });
  }
});

// LevelDB 1.20 crashes if it fails to flush a write buffer during a manual compaction.
it('never writes or flushes during a compaction', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hc-ordered-'));
  const calls: string[] = [];
  const level = new (loadLevel())(folder, { keyEncoding: 'view', valueEncoding: 'view' });
  await level.open();
  for (const name of ['compactRange', 'batch']) {
    const run = level[name].bind(level);
    level[name] = (...args) => (calls.push(name), run(...args).finally(() => calls.push('end')));
  }
  const store = new LevelOrderedStore('s', level);
  const key = Uint8Array.of(1);
  try {
    await Promise.all([
      promisify<void>((done) => store.apply([{ key, value: key }], done))(),
      promisify<void>((done) => store.compact({ from: Uint8Array.of(0), to: Uint8Array.of(9) }, done))(),
      promisify<void>((done) => store.apply([{ key, value: key }], done))(),
      promisify<void>((done) => store.sync(done))(),
    ]);
    expect(calls).toEqual(['batch', 'end', 'compactRange', 'end', 'batch', 'end', 'compactRange', 'end']);
  } finally {
    await level.close();
    await rm(folder, { recursive: true });
  }
});

it('distinguishes a full disk from other errors', () => {
  const full = new Error('IO error: /data/tier/000012.log: No space left on device');
  expect(levelErrorOf(full, 'tier').code).toBe('no-space');
  expect(levelErrorOf(new Error('Corruption: bad block'), 'tier').code).toBe('io');
});

it('reports the opening of any store, so that the service collects the garbage of a history early', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'hc-level-'));
  let calls = 0;
  const stores = new LevelOrderedStores(loadLevel(), folder, () => calls++);
  const error = await new Promise((resolve) => stores.open('history', resolve));
  await stores.close();
  await rm(folder, { recursive: true });
  expect([error, calls]).toEqual([undefined, 1]);
});
