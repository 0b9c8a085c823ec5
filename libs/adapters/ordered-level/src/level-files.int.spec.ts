/** What a store makes of damaged files, and what a purge leaves in them. */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { promisify } from 'node:util';
import type { OrderedEntry, OrderedStore } from '#libs/foundation/ports';
import { SeededRng } from '#libs/testing/test-ports';
import { damageFile, DAMAGES, filesIn, filesWith, flipBit } from '../../../../test/support/file-damage.js';
import { explorationSize } from '../../../../test/support/long-run.js';
import { until } from '../../../../test/support/until.js';
import { LevelFolder } from './files/level-folder.js';
import { decodeManifest, encodeManifest } from './files/manifest-file.js';
import { LevelOrderedStores, loadLevel } from './index.js';

const MIB = 1024 * 1024;
const ALL = { from: Uint8Array.of(0), to: Uint8Array.of(255) };
const ROWS_PER_FILE = 100;
const noise = (text: string, outputLength: number) => createHash('shake128', { outputLength }).update(text).digest();
/** Only the second table is compressed. */
const ROWS = Array.from({ length: 4 * ROWS_PER_FILE }, (_, i) => ({
  key: Buffer.concat([Buffer.from(`${1000 + i}`), noise(`key ${i}`, 8)]),
  value: Math.floor(i / ROWS_PER_FILE) === 1 ? Buffer.alloc(300, noise(`${i}`, 70)) : noise(`${i}`, 300),
}));
const ROWS_PER_BLOCK = 14;

let root: string;
let folder: string;
let stores: LevelOrderedStores;
let store: OrderedStore;
let repairs: number;

const call = (method: keyof OrderedStore, ...args: unknown[]) => promisify(store[method]).call(store, ...args);
const readAll = () => call('read', ALL, { maxEntries: 1e6, maxBytes: 1e9 });
const textOf = ({ key, value }: OrderedEntry) => Buffer.concat([key, value]).toString('hex');
const tables = () => filesIn(folder, /\.ldb$/);

async function open(): Promise<void> {
  store = await promisify<OrderedStore>((done) =>
    stores.open('s', done, { salvages: true, onSalvaged: () => repairs++ }),
  )();
}

/** Returns the number of missing rows. No row may be altered, and writes and compactions must work. */
async function lostRows(): Promise<number> {
  const found = (await readAll()).map(textOf);
  const written = new Set(ROWS.map(textOf));
  expect(found.filter((row) => !written.has(row))).toEqual([]);
  await call('apply', ROWS);
  await call('purge', ALL);
  expect((await readAll()).map(textOf)).toEqual([...written]);
  return ROWS.length - found.length;
}

/** Flips a bit at this distance from the random part of a key in the first table. */
function alterKey(offset: number, bit: number): void {
  const [table] = tables();
  flipBit(table, readFileSync(table).indexOf(ROWS[5].key.subarray(4)) + offset, bit);
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'hc-ordered-'));
  folder = join(root, 's');
  stores = new LevelOrderedStores(loadLevel(), root);
  repairs = 0;
  await open();
  for (let at = 0; at < ROWS.length; at += ROWS_PER_FILE) {
    await call('compact', { from: ALL.from, to: ALL.from });
    await call('apply', ROWS.slice(at, at + ROWS_PER_FILE));
  }
});

afterEach(async () => {
  mock.restoreAll();
  await stores.close();
  rmSync(root, { recursive: true });
});

describe('a store that salvages', () => {
  const seeds = Array.from({ length: explorationSize({ short: 1, long: 30 }) }, (_, i) => i + 1);
  const cases = seeds.flatMap((seed) =>
    ['\\.ldb', '\\.log', 'MANIFEST', 'CURRENT'].flatMap((file) =>
      DAMAGES.flatMap((how) => ['closed', 'open'].map((state) => ({ file, how, state, seed }))),
    ),
  );

  it.each(cases)('survives $file, $how while it is $state (seed $seed)', async ({ file, how, state, seed }) => {
    if (state === 'closed') await stores.close();
    const paths = filesIn(folder, new RegExp(file));
    damageFile(paths[seed % paths.length], how, new SeededRng(seed));
    if (state === 'open') expect((await readAll()).length).toBeGreaterThanOrEqual(ROWS.length - ROWS_PER_FILE);
    await stores.close();
    await open();
    expect(await lostRows()).toBeLessThanOrEqual(file.includes('.') ? ROWS_PER_FILE : 0);
  });

  it('leaves intact files alone, and removes what an earlier release has set aside', async () => {
    await stores.close();
    mkdirSync(join(folder, 'lost'));
    await open();
    expect([await lostRows(), repairs, existsSync(join(folder, 'lost'))]).toEqual([0, 0, false]);
  });

  it.each([
    ['a check', () => call('check').then(() => call('purge', ALL))],
    [
      'a restart',
      () =>
        stores
          .close()
          .then(open)
          .then(() => call('purge', ALL)),
    ],
  ])('loses one block if %s meets a key that is out of order', async (_, meet) => {
    alterKey(-1, 6);
    await meet();
    expect(await lostRows()).toBeLessThanOrEqual(ROWS_PER_BLOCK);
    expect(repairs).toBe(1);
  });

  it.each([
    ['its index is damaged', (path: string, bytes: number) => flipBit(path, bytes - 60), 0],
    ['its footer is cut off', (path: string, bytes: number) => truncateSync(path, bytes - 10), 0],
    ['its last quarter is cut off', (path: string, bytes: number) => truncateSync(path, (3 * bytes) >> 2), 40],
  ])('keeps the intact blocks of a table if %s', async (_, damage, mostLost) => {
    await stores.close();
    for (const path of tables().slice(0, 2)) damage(path, readFileSync(path).length);
    await open();
    expect(await lostRows()).toBeLessThanOrEqual(2 * mostLost);
    expect(repairs).toBe(1);
  });

  it('repairs once for the reads that meet an invalid key, and repeats them', async () => {
    alterKey(8, 4);
    const [first, second] = await Promise.all([readAll(), readAll()]);
    expect([first.length, repairs]).toEqual([second.length, 1]);
    expect(await lostRows()).toBeLessThanOrEqual(ROWS_PER_BLOCK);
  });

  it('removes an invalid key that a compaction has given a valid checksum', async () => {
    alterKey(8, 4);
    await call('apply', [ROWS[0]]);
    await call('compact', ALL);
    expect(await lostRows()).toBeLessThanOrEqual(ROWS_PER_BLOCK);
  });

  it.each([
    ['read', 'EMFILE: too many open files'],
    ['replace', 'ENOSPC: no space left on device'],
  ] as const)('discards nothing if a repair cannot %s a table', async (method, message) => {
    await stores.close();
    alterKey(-1, 6);
    rmSync(join(folder, 'CURRENT'));
    const real = LevelFolder.prototype[method];
    mock.method(LevelFolder.prototype, method, function (name: string, content: Buffer) {
      return name.endsWith('.ldb') ? Promise.reject(new Error(message)) : real.call(this, name, content);
    });
    await expect(open()).rejects.toThrow(message);
    mock.restoreAll();
    await open();
    expect(await lostRows()).toBeLessThanOrEqual(ROWS_PER_BLOCK);
  });

  it('returns the newest value, although an older one is in a table with a higher number', async () => {
    await call('purge', ALL);
    const older = readFileSync(tables()[0]);
    await call('apply', [{ key: ROWS[0].key, value: Uint8Array.of(7) }]);
    await call('purge', ALL);
    await stores.close();
    writeFileSync(join(folder, '000900.ldb'), older);
    rmSync(join(folder, 'CURRENT'));
    await open();
    expect([...(await call('get', ROWS[0].key))]).toEqual([7]);
  });

  it.each([false, true])(
    'checks a large folder first only if a process has ended during the check (%s)',
    async (hasEnded) => {
      await stores.close();
      alterKey(-1, 6);
      truncateSync(join(folder, 'LOG'), 300 * MIB);
      if (hasEnded) writeFileSync(join(folder, 'UNCHECKED'), '');
      await open();
      expect(repairs).toBe(Number(hasEnded));
      await until('the table is repaired', () => repairs === 1);
      expect(await lostRows()).toBeLessThanOrEqual(ROWS_PER_BLOCK);
    },
  );

  it('writes a manifest of several fragments', () => {
    const list = ROWS.map(({ key, value }, number) => ({
      level: 2,
      number,
      bytes: MIB,
      smallest: key,
      largest: value,
    }));
    const manifest = { log: 500, lastSequence: 2 ** 40, tables: list };
    expect(decodeManifest(encodeManifest(manifest, 501))).toEqual(manifest);
  });
});

describe('a purge', () => {
  it('removes a value that shares a table of the deepest level with its deletion', async () => {
    const { key, value } = ROWS.at(-5)!;
    await call('apply', [{ key, value: undefined }]);
    await call('compact', ALL);
    expect(filesWith(folder, value)).toHaveLength(1);
    await call('purge', ALL);
    expect(filesWith(folder, value)).toEqual([]);
    expect(await lostRows()).toBe(1);
  });

  it('frees a large range in parts', async () => {
    const value = randomBytes(MIB);
    const range = { from: Uint8Array.of(100), to: Uint8Array.of(200) };
    for (let i = 0; i < 60; i++) await call('apply', [{ key: Uint8Array.of(100 + i), value }]);
    await call('deleteRange', range);
    let parts = 0;
    for (; Buffer.compare(range.from, range.to) < 0; parts++) range.from = await call('purge', range);
    expect(parts).toBeGreaterThan(1);
    expect(await call('fileBytes')).toBeLessThan(MIB);
    expect(await lostRows()).toBe(0);
  });
});
