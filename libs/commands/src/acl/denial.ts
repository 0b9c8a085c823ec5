/**
 * The reasons why ACL rules refuse a request, and their error texts. The texts for commands, keys and channels are
 * Redis 7.0's, and those for databases are Valkey's.
 */
import { errorText } from '#libs/foundation/kernel';

/** In the order in which they are checked. */
export const DENIAL_REASONS = ['database', 'command', 'store', 'key', 'channel'] as const;

export interface Denial {
  readonly reason: (typeof DENIAL_REASONS)[number];
  /**
   * The name of the command, store, key or channel. For a set of keys or stores, the pattern that describes it. For a
   * database, its number if the request names it, and otherwise the command.
   */
  readonly object: string;
  /** True if `object` is a pattern that the request needs completely. */
  readonly isPattern?: true;
  /** The index of the refused key argument. */
  readonly argument?: number;
}

export const NO_DATABASE_ACCESS = 'No permissions to access database';

/** Returns the error line of a refused request. */
export function denialError(denial: Denial): string {
  const { reason, isPattern } = denial;
  if (reason === 'database') return `NOPERM ${NO_DATABASE_ACCESS}`;
  const isArgument = (reason === 'key' || reason === 'channel') && isPattern === undefined;
  const action = isArgument ? `access one of the ${reason}s used as arguments` : actionOf(denial);
  return `${errorText('NO_PERMISSION')} to ${action}`;
}

/** Returns the explanation that ACL DRYRUN gives. */
export function denialText(denial: Denial, user: string): string {
  if (denial.reason === 'database') return `User ${user} has no permissions to access database ${denial.object}`;
  return `This user has no permissions to ${actionOf(denial)}`;
}

function actionOf({ reason, object, isPattern }: Denial): string {
  if (reason === 'command') return `run the '${object}' command`;
  return isPattern === true ? `access all ${reason}s that match '${object}'` : `access the '${object}' ${reason}`;
}
