import { DiskError, type DiskErrorCode } from '#libs/foundation/ports';

/** Matches LevelDB's errors for a full disk, which quote the system's messages. */
const NO_SPACE = /no space left|quota exceeded/i;
const DAMAGE = /^Corruption: |\.(ldb|sst): (No such file|Invalid argument|The system cannot find)/;

/** The library has its own error codes, and reports why a store did not open in the error's cause. */
export function levelErrorOf(error: unknown, name: string): DiskError {
  const { code, message, cause } = error as { code?: string; message?: string; cause?: unknown };
  const reason = cause instanceof Error ? cause.message : (message ?? String(error));
  return new DiskError(codeOf(code, reason), name, `ordered store ${name}: ${reason}`, { cause: error });
}

function codeOf(code: string | undefined, reason: string): DiskErrorCode {
  if (NO_SPACE.test(reason)) return 'no-space';
  return code === 'LEVEL_DATABASE_NOT_OPEN' ? 'closed' : 'io';
}

export function corruption(message: string): Error {
  return new Error(`Corruption: ${message}`);
}

/** Includes a missing table, which LevelDB reports as an I/O error. */
export function isCorruption(error: unknown): boolean {
  const { message = '', cause } = (error ?? {}) as { message?: string; cause?: unknown };
  return DAMAGE.test(message) || (cause !== undefined && isCorruption(cause));
}
