/**
 * Redis servers can share a folder if their files have different names, but a data folder holds only one set of keys.
 * The folder therefore records the names that its server has, and refuses a server with others.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RedisFiles } from '#libs/server/config';
import { StartError } from '#libs/server/service';

const OWNER_FILE = 'redis-file-names';

function textOf({ rdbFile, aofFolder, aofFile }: RedisFiles): string {
  const names = { dbfilename: rdbFile, appenddirname: aofFolder, appendfilename: aofFile };
  return Object.entries(names)
    .map(([directive, name]) => `${directive} ${JSON.stringify(name)}\n`)
    .join('');
}

/** Throws a StartError if the folder has recorded other names. */
export function checkOwner(folder: string, files: RedisFiles): void {
  const path = join(folder, OWNER_FILE);
  if (!existsSync(path)) return;
  const own = textOf(files).split('\n');
  const others = readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => !own.includes(line));
  if (others.length === 0) return;
  throw new StartError(
    `${folder} holds the keys of a server with ${others.join(' and ')}. Give this server a dir of its own. ` +
      `To use those keys instead, set the same names, or delete the file ${OWNER_FILE} there`,
  );
}

/** Does nothing if the folder has a record. Throws if it cannot be written. */
export function recordOwner(folder: string, files: RedisFiles): void {
  const path = join(folder, OWNER_FILE);
  if (existsSync(path)) return;
  writeFileSync(`${path}.new`, textOf(files), { flush: true });
  renameSync(`${path}.new`, path);
}
