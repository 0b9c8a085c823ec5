/** The files of one LevelDB database. A missing file is a result, and any other error is thrown. */
import { mkdir, open, readdir, readFile, rename, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { unlessMalformed } from '#libs/foundation/kernel';
import { volumeSizeOf } from '#libs/foundation/ports';
import { decodeManifest, encodeManifest, type Manifest } from './manifest-file.js';

/** LevelDB deletes a file of this name when it opens. */
const TEMPORARY = '000000.dbtmp';

const padded = (number: number): string => String(number).padStart(6, '0');
export const tableName = (number: number): string => `${padded(number)}.ldb`;
export const logName = (number: number): string => `${padded(number)}.log`;

export class LevelFolder {
  constructor(readonly path: string) {}

  /** Returns the size of each file by its name. */
  async sizes(): Promise<ReadonlyMap<string, number>> {
    const names = (await readdir(this.path).catch(unlessMissing)) ?? [];
    const stats = await Promise.all(names.map((name) => stat(join(this.path, name)).catch(unlessMissing)));
    return new Map(stats.flatMap((each, i) => (each === undefined ? [] : [[names[i], each.size]])));
  }

  async bytes(names = /./): Promise<number> {
    return [...(await this.sizes())].reduce((sum, [name, bytes]) => sum + (names.test(name) ? bytes : 0), 0);
  }

  async freeBytes(): Promise<number> {
    await mkdir(this.path, { recursive: true });
    return volumeSizeOf(await statfs(this.path)).freeBytes;
  }

  read(name: string): Promise<Buffer | undefined> {
    return readFile(join(this.path, name)).catch(unlessMissing);
  }

  remove(name: string): Promise<void> {
    return rm(join(this.path, name), { recursive: true, force: true });
  }

  /** Replaces a file atomically. The database must be closed. */
  async replace(name: string, content: Buffer | string): Promise<void> {
    const temporary = join(this.path, TEMPORARY);
    try {
      const file = await open(temporary, 'w');
      await file
        .writeFile(content)
        .then(() => file.sync())
        .finally(() => file.close());
      await rename(temporary, join(this.path, name));
    } finally {
      await this.remove(TEMPORARY);
    }
  }

  /** Returns undefined if CURRENT or the manifest that it names is missing or damaged. */
  async manifest(): Promise<Manifest | undefined> {
    const name = /^(MANIFEST-\d{1,20})\n$/.exec(String(await this.read('CURRENT')))?.[1];
    const file = name === undefined ? undefined : await this.read(name);
    return file && unlessMalformed(() => decodeManifest(file));
  }

  async replaceManifest(manifest: Manifest): Promise<void> {
    const used = (await readdir(this.path)).map((name) => Number(/\d+/.exec(name)?.[0] ?? 0));
    const number = 1 + used.reduce((highest, each) => Math.max(highest, each), manifest.log);
    const name = `MANIFEST-${padded(number)}`;
    await this.replace(name, encodeManifest(manifest, number + 1));
    await this.replace('CURRENT', `${name}\n`);
  }
}

function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}
