// An isolated store outlives the process that holds its database.
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { LevelOrderedStores, loadLevel } from '#libs/adapters/ordered-level';
import type { OrderedStore } from '#libs/foundation/ports';
import { filesIn, flipBit } from '../support/file-damage.js';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';

const PROGRAM = join(ROOT, 'dist/apps/level-process/src/main.js');
const ALL = { from: Uint8Array.of(0), to: Uint8Array.of(255) };
const noise = (text: string, outputLength: number) => createHash('shake128', { outputLength }).update(text).digest();
const ROWS = Array.from({ length: 200 }, (_, i) => ({
  key: Buffer.concat([Buffer.from(`${1000 + i}`), noise(`key ${i}`, 8)]),
  value: noise(`${i}`, 300),
}));
const ROWS_PER_BLOCK = 14;

let root: string;
let stores: LevelOrderedStores;
let store: OrderedStore;
let crashes: string[];
let repairs: number;

const call = (method: keyof OrderedStore, ...args: unknown[]) => promisify(store[method]).call(store, ...args);

async function open(): Promise<void> {
  const options = { salvages: true, isIsolated: true, onSalvaged: () => repairs++ };
  store = await promisify<OrderedStore>((done) => stores.open('s', done, options))();
}

function useProgram(path: string): void {
  const isolation = { program: pathToFileURL(path), onCrash: (_: string, reason: string) => crashes.push(reason) };
  stores = new LevelOrderedStores(loadLevel(), root, undefined, isolation);
}

beforeEach(() => {
  ensureBuilt();
  root = temporaryFolder();
  [crashes, repairs] = [[], 0];
});

afterEach(async () => {
  await stores.close();
  rmSync(root, { recursive: true });
});

it.each([
  ['a key out of order', (path, file) => flipBit(path, file.indexOf(ROWS[5].key.subarray(4)) - 1, 6), ROWS_PER_BLOCK],
  ['a truncated table', (path, file) => truncateSync(path, (file.length / 2) >> 0), ROWS.length / 2 + ROWS_PER_BLOCK],
  ['a missing table', (path) => rmSync(path), ROWS.length],
  ['a damaged index', (path, file) => writeFileSync(path, file.fill(255, file.length - 120, file.length - 50)), 0],
])('keeps what is intact when a compaction meets %s', async (name, damage, mostLost) => {
  useProgram(PROGRAM);
  await open();
  await call('apply', ROWS);
  await call('sync');
  // LevelDB keeps the index of a table that it has written or read.
  await call('close');
  await open();
  const [table] = filesIn(root, /\.ldb$/);
  damage(table, readFileSync(table));
  const newer = { key: Buffer.from('1100 newer'), value: Buffer.from('value') };
  await call('apply', [newer]);
  await eventually('the compaction succeeds', () => call('compact', ALL).then(() => call('sync')));
  const found = await call('read', ALL, { maxEntries: 1e6, maxBytes: 1e9 });
  const intact = [...ROWS, newer].filter(({ key, value }) =>
    found.some((row) => key.equals(row.key) && value.equals(row.value)),
  );
  expect(intact).toContain(newer);
  expect(intact).toHaveLength(found.length);
  expect(ROWS.length + 1 - intact.length).toBeLessThanOrEqual(mostLost);
  expect([repairs, crashes.length]).toEqual([1, Number(name === 'a key out of order')]);
});

it('does not start a process for every call if each one crashes', async () => {
  const program = join(root, 'crash.cjs');
  writeFileSync(program, 'console.error("broken"); process.exit(3)');
  useProgram(program);
  for (let i = 0; i < 20; i++) await expect(open()).rejects.toThrow(/ended repeatedly: exit code 3 broken/);
  expect(crashes.length).toBeLessThanOrEqual(3);
});
