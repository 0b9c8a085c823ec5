import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from './number-arguments.js';
import type { Request } from './request.js';

/** Parses the number of a database, for SELECT and COPY. */

const NO_INTEGER = -1;
const NO_INT32 = -2;
const NO_DATABASE = -3;
type DatabaseError = typeof NO_INTEGER | typeof NO_INT32 | typeof NO_DATABASE;

/** The error texts for the negative results of {@link databaseArgument}. */
export const DATABASE_ERRORS: Readonly<Record<DatabaseError, string>> = {
  [NO_INTEGER]: errorText('NOT_AN_INTEGER'),
  [NO_INT32]: 'ERR value is out of range, value must between -2147483648 and 2147483647',
  [NO_DATABASE]: 'ERR DB index is out of range',
};

/** Returns a number below `databases`, or an error code that {@link isDatabaseError} recognizes. */
export function databaseArgument(request: Request, index: number, databases: number): number {
  const value = integerArgument(request, index);
  if (value === undefined) return NO_INTEGER;
  if (value !== (value | 0)) return NO_INT32;
  return value < 0 || value >= databases ? NO_DATABASE : value;
}

export function isDatabaseError(database: number): database is DatabaseError {
  return database < 0;
}
