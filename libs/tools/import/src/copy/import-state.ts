/** The file in which an import records its position, so that `--resume` can continue it. It holds no keys or credentials. */
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { ToolError } from '#libs/tools/client';

export interface ImportState {
  /** Identifies the source, the target and the options that choose keys. */
  readonly subject: string;
  readonly identity: string;
  readonly position: string;
  /** The number of keys that were written before the position. */
  readonly keys: number;
}

/** Returns undefined if the file does not exist. */
export async function readState(path: string | undefined): Promise<ImportState | undefined> {
  if (path === undefined) return undefined;
  let state: Partial<ImportState> | null;
  try {
    state = JSON.parse(await readFile(path, 'utf8')) as typeof state;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    if (!(error instanceof SyntaxError)) throw error;
    state = null;
  }
  const { subject, identity, position, keys } = state ?? {};
  if (subject === undefined || identity === undefined || keys === undefined || !/^\d+( \d+)?$/.test(position ?? '')) {
    throw new ToolError(`${path} is not the state file of an import; choose another with --state-file`);
  }
  return { subject, identity, position: position!, keys };
}

/** Removes the file if there is no state. */
export async function writeState(path: string | undefined, state: ImportState | undefined): Promise<void> {
  if (path === undefined) return;
  if (state === undefined) return rm(path, { force: true });
  await writeFile(`${path}.new`, `${JSON.stringify(state)}\n`, { flush: true });
  await rename(`${path}.new`, path);
}
