import { DiskError, type DiskErrorCode } from '#libs/foundation/ports';

/** What LevelDB says of a disk without space, as the system's own words. */
const NO_SPACE = /no space left|quota exceeded/i;

/** The library answers with codes of its own, and the reason why a store does not open as the error's cause. */
export function levelErrorOf(error: unknown, name: string): DiskError {
  const { code, message, cause } = error as { code?: string; message?: string; cause?: unknown };
  const reason = cause instanceof Error ? cause.message : (message ?? String(error));
  return new DiskError(codeOf(code, reason), name, `ordered store ${name}: ${reason}`, { cause: error });
}

function codeOf(code: string | undefined, reason: string): DiskErrorCode {
  if (NO_SPACE.test(reason)) return 'no-space';
  return code === 'LEVEL_DATABASE_NOT_OPEN' ? 'closed' : 'io';
}
