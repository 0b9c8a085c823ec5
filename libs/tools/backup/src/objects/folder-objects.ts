/** Objects as files that only their owner can read. A hard link gives a complete file its name, and fails if that is taken. */
import { randomUUID } from 'node:crypto';
import { link, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { syncFolder } from '#libs/adapters/disk-files';
import type { ObjectStore } from './object-store.js';

const PARTIAL = /^(.+)\.[0-9a-f]{8}\.partial$/;

export class FolderObjects implements ObjectStore {
  readonly address: string;

  constructor(readonly name: string) {
    this.address = resolve(name);
  }

  list(folder: string): Promise<string[]> {
    return readdir(join(this.name, folder)).catch(fallback('ENOENT', []));
  }

  read(name: string): Promise<Buffer | undefined> {
    return readFile(join(this.name, name)).catch(fallback('ENOENT', undefined));
  }

  async create(name: string, bytes: Uint8Array): Promise<boolean> {
    const path = resolve(this.name, name);
    const partial = `${path}.${randomUUID().slice(0, 8)}.partial`;
    await makeFolder(dirname(path));
    try {
      await writeFile(partial, bytes, { flag: 'wx', mode: 0o600, flush: true });
      return await link(partial, path).then(() => true, fallback('EEXIST', false));
    } finally {
      await rm(partial, { force: true });
      syncFolder(dirname(path));
    }
  }

  remove(name: string): Promise<void> {
    return rm(join(this.name, name), { force: true });
  }

  async abortUnfinished(folder: string, isAbandoned: (name: string) => boolean): Promise<void> {
    for (const file of await this.list(folder)) {
      const name = PARTIAL.exec(file)?.[1];
      if (name !== undefined && isAbandoned(name)) await this.remove(`${folder}/${file}`);
    }
  }
}

async function makeFolder(folder: string): Promise<void> {
  const first = await mkdir(folder, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let made = folder; made.length >= first.length; made = dirname(made)) syncFolder(dirname(made));
}

function fallback<Value>(code: string, value: Value): (error: NodeJS.ErrnoException) => Value {
  return (error) => {
    if (error.code !== code) throw error;
    return value;
  };
}
