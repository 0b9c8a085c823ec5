import { type OpenFile, type RdbSource, rdbSourceOf, type Reporter } from '#libs/tools/keys';
import type { ReplayTarget } from './replay-target.js';

/** Checks the RDB file that precedes the commands. The caller closes the file. */
export function openSnapshot(
  file: OpenFile,
  { scope, options }: ReplayTarget,
  signal: AbortSignal,
  reporter: Reporter,
): Promise<RdbSource> {
  const needsAllKeys = (database: number): boolean =>
    options.skipUnsupported !== true && scope.placeOf(database) !== undefined;
  return rdbSourceOf(file, { needsAllKeys, allowsSlotImport: true, signal, warn: (text) => reporter.warn(text) });
}
