/** The files in which Redis would keep its data under the given directives. */

export interface RedisFiles {
  /** Undefined if no directive says whether Redis used its append-only file. */
  readonly isAppendOnly: boolean | undefined;
  readonly rdbFile: string;
  readonly aofFolder: string;
  readonly aofFile: string;
}

export const DEFAULT_REDIS_FILES: RedisFiles = {
  isAppendOnly: undefined,
  rdbFile: 'dump.rdb',
  aofFolder: 'appendonlydir',
  aofFile: 'appendonly.aof',
};

export function redisFilesOf(merge: {
  last(name: string): { readonly words: readonly string[] } | undefined;
}): RedisFiles {
  const wordOf = (name: string): string | undefined => merge.last(name)?.words[0] || undefined;
  const appendOnly = wordOf('appendonly');
  return {
    isAppendOnly: appendOnly === undefined ? undefined : appendOnly.toLowerCase() === 'yes',
    rdbFile: wordOf('dbfilename') ?? DEFAULT_REDIS_FILES.rdbFile,
    aofFolder: wordOf('appenddirname') ?? DEFAULT_REDIS_FILES.aofFolder,
    aofFile: wordOf('appendfilename') ?? DEFAULT_REDIS_FILES.aofFile,
  };
}
