// What disks and people do to files.
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SeededRng } from '#libs/testing/test-ports';

export const DAMAGES = ['flipped', 'cut', 'missing'] as const;
export type Damage = (typeof DAMAGES)[number];

export function damageFile(path: string, how: Damage, rng: SeededRng): void {
  const at = rng.nextU32() % Math.max(1, statSync(path).size);
  if (how === 'missing') rmSync(path);
  else if (how === 'cut') truncateSync(path, at);
  else flipBit(path, at, rng.nextU32() % 8);
}

export function flipBit(path: string, at: number, bit = 0): void {
  const bytes = readFileSync(path);
  bytes[at] ^= 1 << bit;
  writeFileSync(path, bytes, { flag: 'r+' });
}

/** Returns the sorted paths of the files in and below a folder. */
export function filesIn(folder: string, pattern = /./): string[] {
  return (unlessRemoved(() => readdirSync(folder, { recursive: true, withFileTypes: true })) ?? [])
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => pattern.test(path))
    .sort();
}

export function bytesIn(folder: string): number {
  return filesIn(folder).reduce((sum, path) => sum + (unlessRemoved(() => statSync(path).size) ?? 0), 0);
}

/** A file that is removed meanwhile counts, because its content may have moved. */
export function filesWith(folder: string, content: Buffer | string): string[] {
  return filesIn(folder).filter((path) => unlessRemoved(() => readFileSync(path).includes(content)) ?? true);
}

function unlessRemoved<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
