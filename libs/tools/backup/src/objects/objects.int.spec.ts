import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FolderObjects } from './folder-objects.js';
import { expectObjectStore, MemoryObjects } from './object-store.support.spec.js';
import { openObjects } from './open-objects.js';
import { partBytes } from './upload-parts.js';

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

it("reaches 5 TiB within S3's limits on parts", () => {
  const sizes = Array.from({ length: 10_000 }, (_, i) => partBytes(i + 1));
  expect(sizes.filter((bytes) => bytes < 5 * 2 ** 20 || bytes > 5 * 2 ** 30)).toEqual([]);
  expect(sizes.reduce((a, b) => a + b)).toBeGreaterThan(5 * 2 ** 40);
});
