import { randomUUID } from 'node:crypto';
import { lstat, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ToolError } from '../tools/tool-error.js';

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
  const folder = await open(dirname(path));
  await folder.sync().finally(() => folder.close());
  return bytes;
}
