import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ToolError } from '#libs/tools/client';

/**
 * Opens a file for writing and reading. It has no name, so its contents vanish even if the process is killed.
 * On Windows, only the mode `write` can truncate, and only `append` can write while a read moves the file position.
 */
export async function openTemporaryFile(mode: 'append' | 'write'): Promise<FileHandle> {
  const path = join(tmpdir(), `hypercache-${randomUUID()}`);
  const handle = await open(path, mode === 'append' ? 'ax+' : 'wx+', 0o600).catch(failWithAdvice);
  await unlink(path);
  return handle;
}

export function append(handle: FileHandle, bytes: Uint8Array): Promise<void> {
  return handle.appendFile(bytes).catch(failWithAdvice);
}

function failWithAdvice(error: Error): never {
  throw new ToolError(`cannot write a temporary file in ${tmpdir()}: ${error.message}; TMPDIR chooses another folder`);
}
