/** Finds the file in a data folder that Redis would have loaded. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RedisFiles } from '#libs/server/config';
import { StartError } from '#libs/server/service';

export interface RedisData {
  readonly path: string;
  readonly isAppendOnly: boolean;
}

/** Redis writes such a file while it saves, and never loads it. */
const TEMPORARY_FILE = /^temp-/;

/** Returns undefined if the folder has no data of Redis. Throws a StartError if it is unclear which file is current. */
export function findRedisData(folder: string, files: RedisFiles): RedisData | undefined {
  const { isAppendOnly, rdbFile, aofFolder, aofFile } = files;
  const refuse = (problem: string, flags: string): StartError =>
    new StartError(
      `${folder} has ${problem}. Start with ${flags}, or move what must not be imported out of the folder`,
    );
  // A folder that cannot be read must not count as an empty one, so it is listed.
  const names = readdirSync(folder).filter((name) => !TEMPORARY_FILE.test(name));
  const parts = names.includes(aofFolder) ? readdirSync(join(folder, aofFolder)) : [];
  const manifest = parts.includes(`${aofFile}.manifest`) ? join(aofFolder, `${aofFile}.manifest`) : undefined;
  const aof = manifest ?? (existsSync(join(folder, aofFile)) ? aofFile : undefined);
  const hasRdb = names.includes(rdbFile);
  if (aof === undefined && parts.length > 0 && isAppendOnly !== false)
    throw refuse(`${aofFolder} without ${aofFile}.manifest`, "Redis's --appendfilename");
  if (aof !== undefined && hasRdb && isAppendOnly === undefined)
    throw refuse(`both ${rdbFile} and ${aof}, and either may be outdated`, '--appendonly yes or no, as Redis ran');
  if (aof !== undefined && isAppendOnly !== false) return { path: join(folder, aof), isAppendOnly: true };
  if (hasRdb) return { path: join(folder, rdbFile), isAppendOnly: false };
  if (aof !== undefined) throw refuse(`${aof}, but appendonly is no`, '--appendonly yes');
  const other = names.find((name) => /\.(?:rdb|aof)$/.test(name));
  if (other !== undefined)
    throw refuse(`${other}, which no directive names`, "Redis's --dbfilename or --appendfilename");
  return undefined;
}
