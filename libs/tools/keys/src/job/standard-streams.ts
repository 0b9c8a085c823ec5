/** Standard output and standard input in place of a file. */
import { randomUUID } from 'node:crypto';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { ToolError } from '#libs/tools/client';

/** The path that selects a standard stream. */
export const STANDARD_STREAM = '-';

export function refuseTerminal(stream: { readonly isTTY?: boolean }, name: string): void {
  if (stream.isTTY === true) throw new ToolError(`${name} is a terminal; redirect it, or name a file`);
}

/** Returns the number of bytes. It takes the next chunk only when the reader has accepted the previous one. */
export async function writeStandardOutput(chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
  const { stdout } = process;
  // The callback of the write reports the error.
  stdout.on('error', () => undefined);
  let bytes = 0;
  for await (const chunk of chunks) {
    signal.throwIfAborted();
    await new Promise<void>((resolve, reject) => {
      // A reader that has stalled must not keep an interrupted job from ending its cut.
      const onAbort = (): void => reject(signal.reason as Error);
      signal.addEventListener('abort', onAbort);
      stdout.write(chunk, (error) => {
        signal.removeEventListener('abort', onAbort);
        if (error) reject(error);
        else resolve();
      });
    });
    bytes += chunk.length;
  }
  return bytes;
}

/**
 * Copies standard input to a temporary file, so that it can be read more than once. The file has no name, and therefore
 * disappears however the process ends.
 */
export async function spoolStandardInput(signal: AbortSignal): Promise<FileHandle> {
  refuseTerminal(process.stdin, 'standard input');
  const path = join(tmpdir(), `hypercache-${randomUUID()}`);
  const file = await open(path, 'wx+', 0o600);
  try {
    await rm(path);
    for await (const chunk of addAbortSignal(signal, process.stdin)) await file.appendFile(chunk as Buffer);
    return file;
  } catch (error) {
    await file.close();
    signal.throwIfAborted();
    throw new ToolError(`cannot copy standard input to ${tmpdir()} (set TMPDIR): ${(error as Error).message}`);
  }
}
