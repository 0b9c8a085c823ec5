import { type DiskCallback, DiskError, type DiskErrorCode, failWith } from '#libs/foundation/ports';

/**
 * Schedules an operation. It must not run the operation synchronously. Calls on one file take effect in order, however
 * they are scheduled.
 */
export type RunLater = (operation: () => void) => void;

export type DiskOperation =
  | 'open'
  | 'readFile'
  | 'writeFileAtomic'
  | 'list'
  | 'remove'
  | 'rename'
  | 'rewriteInPlace'
  | 'append'
  | 'read'
  | 'sync'
  | 'truncate'
  | 'size';

/** Called before every operation. Returning an error code makes the operation fail with no effect. */
export type DiskFault = (operation: DiskOperation, path: string) => DiskErrorCode | undefined;

/** Schedules each operation, applies its injected fault and delivers its result. */
export class DiskExecutor {
  constructor(
    readonly runLater: RunLater,
    private readonly fault: DiskFault,
  ) {}

  /** Runs `operation` and calls back with its result, or with the DiskError that it throws. */
  perform<T>(name: DiskOperation, path: string, done: DiskCallback<T>, operation: () => T): void {
    let value: T;
    try {
      const code = this.fault(name, path);
      if (code) throw new DiskError(code, path, `${name} of ${path} failed`);
      value = operation();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return failWith(done, error);
    }
    done(undefined, value);
  }
}
