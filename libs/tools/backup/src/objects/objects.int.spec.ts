import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderObjects } from './folder-objects.js';
import { expectObjectStore, MemoryObjects } from './object-store.support.spec.js';
import { openObjects } from './open-objects.js';
import { partBytesFor, partsOf } from './upload-parts.js';

const folder = mkdtempSync(join(tmpdir(), 'hc-objects-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('keeps objects in memory', () => expectObjectStore(new MemoryObjects()));

it('keeps objects in a private folder, and removes only abandoned partial files', async () => {
  const objects = new FolderObjects(join(folder, 'new'));
  await expectObjectStore(objects);
  expect(['', 'a', 'a/b2'].map((name) => statSync(join(objects.name, name)).mode & 0o777)).toEqual([
    0o700, 0o700, 0o600,
  ]);
  for (const name of ['old', 'new']) writeFileSync(join(objects.name, `a/b/${name}.0123abcd.partial`), '');
  await objects.abortUnfinished('a/b', (name) => name === 'old');
  expect(await objects.list('a/b')).toEqual(['new.0123abcd.partial']);
});

it.each(['s3://key:secret@bucket/a', 's3://bucket/a?key=secret', 's3:/bucket', 's3://', 'gs://bucket/a'])(
  'refuses %s without repeating it',
  (url) =>
    expect(openObjects(url, { retryMs: 0, signal: AbortSignal.abort() })).rejects.toThrow(
      /^use s3:\/\/bucket\/path(?!.*secret)/,
    ),
);

it.each([0, 9_000 * 2 ** 20, 2 ** 40, 5 * 2 ** 40])("holds %i bytes within S3's limits on parts", (bytes) => {
  expect(partBytesFor(bytes)).toBeGreaterThanOrEqual(Math.max(5 * 2 ** 20, (2 * bytes) / 10_000));
  expect(partBytesFor(bytes)).toBeLessThanOrEqual(5 * 2 ** 30);
});

it('gives all parts one size, and refuses more than 10,000', async () => {
  const sizesOf = async (bytes: number) =>
    (await Array.fromAsync(partsOf([Buffer.alloc(bytes)], 2))).map(({ length }) => length);
  expect(await sizesOf(19_999)).toEqual([...Array(9_999).fill(2), 1]);
  await expect(sizesOf(20_001)).rejects.toThrow('exceeds 10000 parts');
});
