import type { NoParamCallback } from 'node:fs';
import type { FileSystemCalls } from './file-system-calls.js';

interface AppendingFile {
  readonly fd: number;
  readonly absolutePath: string;
}

/** Truncates a file that is open for appending. Windows refuses that, so there a second descriptor does it. */
export function truncateAppending(
  calls: FileSystemCalls,
  file: AppendingFile,
  length: number,
  done: NoParamCallback,
): void {
  if (process.platform !== 'win32') return calls.ftruncate(file.fd, length, done);
  calls.open(file.absolutePath, 'r+', (openError, second) => {
    if (openError) return done(openError);
    const finish: NoParamCallback = (error) => calls.close(second, (closeError) => done(error ?? closeError));
    checkSameFile(calls, file.fd, second, (error) => (error ? finish(error) : calls.ftruncate(second, length, finish)));
  });
}

function checkSameFile(calls: FileSystemCalls, first: number, second: number, done: NoParamCallback): void {
  calls.fstat(first, { bigint: true }, (firstError, expected) => {
    if (firstError) return done(firstError);
    calls.fstat(second, { bigint: true }, (error, found) => {
      done(error ?? (found.ino === expected.ino ? null : new Error('another file has taken its name')));
    });
  });
}
