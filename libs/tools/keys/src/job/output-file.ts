import { randomUUID } from 'node:crypto';
import { lstat, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncFolder } from '#libs/adapters/disk-files';
import { ToolError } from '#libs/tools/client';
import { refuseTerminal, STANDARD_STREAM, writeStandardOutput } from './standard-streams.js';

/** Where a backup or an export goes. */
export interface Output {
  readonly name: string;
  /** The sentence that says what a failure leaves behind. */
  readonly failureText: string;
  /** Returns the number of bytes. */
  write(chunks: AsyncIterable<Uint8Array>): Promise<number>;
}

export function outputAt(path: string, signal: AbortSignal): Output {
  if (path !== STANDARD_STREAM) {
    return { name: path, failureText: 'No file was written.', write: (chunks) => writeOutputFile(path, chunks) };
  }
  refuseTerminal(process.stdout, 'standard output');
  return {
    name: 'standard output',
    failureText: 'The output is incomplete.',
    write: (chunks) => writeStandardOutput(chunks, signal),
  };
}

/**
 * Writes a file that only its owner can read, and returns its size. It appears under its name once it is complete and
 * durable, so a failure leaves an earlier file of that name intact.
 */
export async function writeOutputFile(path: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  // The rename would replace a link, a pipe or a device. If `lstat` fails, the file is new or `open` reports the problem.
  const existing = await lstat(path).catch(() => undefined);
  if (existing?.isFile() === false) throw new ToolError(`${path} exists and is not a regular file`);
  const partial = `${path}.${randomUUID().slice(0, 8)}.partial`;
  const file = await open(partial, 'wx', 0o600);
  let bytes = 0;
  try {
    for await (const chunk of chunks) {
      await file.appendFile(chunk);
      bytes += chunk.length;
    }
    await file.sync();
    await rename(partial, path);
  } finally {
    await file.close();
    await rm(partial, { force: true });
  }
  syncFolder(dirname(path));
  return bytes;
}
