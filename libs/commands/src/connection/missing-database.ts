/**
 * Databases that the configuration promises, but that do not exist: those beyond the maximum, or beyond what the feature
 * level allows. Some clients ignore a failed SELECT, and would then use the keys of another database.
 */
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import type { RuntimeSettings } from '../context/gateway-context.js';

/** Returns the database of a SELECT if it is promised but does not exist. */
export function missingDatabaseOf(request: Request, settings: RuntimeSettings): number | undefined {
  const database = integerArgument(request, request.count - 1) ?? 0;
  return database < (settings.promisedDatabases ?? 0) && database >= settings.databases() ? database : undefined;
}

export function missingDatabaseText(database: number): string {
  return `ERR DB index is out of range: database ${database} does not exist; SELECT one below the value of CONFIG GET databases`;
}
