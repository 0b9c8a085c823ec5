import { type DiskCallback, DiskError, type DiskErrorCode, failWith } from '#libs/foundation/ports';

/** The operating system's error codes that hosts distinguish. All others map to `io`. */
const CODES: Readonly<Record<string, DiskErrorCode>> = {
  ENOENT: 'not-found',
  EEXIST: 'exists',
  ENOSPC: 'no-space',
  EDQUOT: 'no-space',
};

/** `path` is relative to the disk. The root folder appears only in the cause. */
export function diskErrorOf(error: NodeJS.ErrnoException, path: string): DiskError {
  const code = CODES[error.code ?? ''] ?? 'io';
  const call = error.syscall ?? 'file operation';
  return new DiskError(code, path, `${call} of ${path} failed: ${error.code ?? error.message}`, { cause: error });
}

export function tooManyWaiting(path: string): DiskError {
  return new DiskError('io', path, `${path} has too many operations waiting`);
}

/** Defers an error that is known at once, because the port's callbacks never run before the call has returned. */
export function failLater<T>(done: DiskCallback<T>, error: DiskError): void {
  queueMicrotask(() => failWith(done, error));
}
