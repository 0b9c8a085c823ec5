/** Redis's `pidfile` and `logfile`. Packaged files name folders that only Redis's user can write, so failures only warn. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Logger } from '#libs/foundation/ports';
import { reasonOf, type HyperCacheConfig } from '#libs/server/config';

/** Returns the log file if it can be written, and otherwise adds a warning. */
export function usableLogFile({ origin, persistence }: HyperCacheConfig, warnings: string[]): string | undefined {
  const file = origin.process?.logFile;
  if (file === undefined) return undefined;
  try {
    // The data folder is otherwise created later.
    const folder = dirname(file);
    if (folder === resolve(persistence.dataDir) && !existsSync(folder)) mkdirSync(folder);
    appendFileSync(file, '');
    return file;
  } catch (error) {
    warnings.push(`logfile: ${file} cannot be written, so the log goes to the standard output: ${reasonOf(error)}`);
    return undefined;
  }
}

/** Returns a function that removes the file, unless another server has replaced it. */
export function writePidFile(file: string, logger: Logger): () => void {
  const text = `${process.pid}\n`;
  try {
    writeFileSync(file, text);
  } catch (error) {
    logger.log('WARN', 'LIFECYCLE', `pidfile: ${file} cannot be written: ${reasonOf(error)}`);
  }
  return () => {
    try {
      if (readFileSync(file, 'utf8') === text) rmSync(file);
    } catch {
      // The file is gone, or its folder cannot be written.
    }
  };
}
