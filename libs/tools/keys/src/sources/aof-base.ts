/** An AOF base is an RDB file with the data as of the last rewrite. Later writes are in the incremental files beside it. */
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { counted } from '#libs/tools/client';

/** Says which writes the base lacks. Returns undefined if its incremental files show that there were none. */
export async function describeMissingWrites(path: string): Promise<string | undefined> {
  const files = await incrementalFiles(path);
  const written = files.filter(({ bytes }) => bytes > 0);
  if (files.length > 0 && written.length === 0) return undefined;
  const names = written.map(({ name, bytes }) => `${name} (${counted(bytes, 'byte')})`).join(', ');
  return `${path} is the base of an append-only file, and lacks the later writes in ${names || 'its *.incr.aof files'}`;
}

async function incrementalFiles(path: string): Promise<{ readonly name: string; readonly bytes: number }[]> {
  const prefix = /^(.+)\.\d+\.base\.rdb$/.exec(basename(path))?.[1];
  if (prefix === undefined) return [];
  const folder = dirname(path);
  const names = (await readdir(folder)).filter((name) => /^(.+)\.\d+\.incr\.aof$/.exec(name)?.[1] === prefix);
  return Promise.all(names.toSorted().map(async (name) => ({ name, bytes: (await stat(join(folder, name))).size })));
}
