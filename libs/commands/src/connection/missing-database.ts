/**
 * Databases that the configuration promises, but that do not exist. Some clients ignore a failed SELECT, and would
 * then use the keys of another database.
 */
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import type { RuntimeSettings } from '../context/gateway-context.js';
import { hasKeys } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';

/** Returns the database of a SELECT if it is promised but does not exist. */
export function missingDatabaseOf(
  request: Request,
  { databases, promisedDatabases = 0 }: RuntimeSettings,
): number | undefined {
  const database = integerArgument(request, request.count - 1) ?? 0;
  return database >= databases && database < promisedDatabases ? database : undefined;
}

export function missingDatabaseText(database: number): string {
  return `ERR DB index is out of range: database ${database} does not exist; SELECT one below CONFIG GET databases, or use a named store (STORE CREATE, SELECT <name>)`;
}

/** Whether a command may read or change the keys of the selected database. */
export function usesDatabase(command: CommandRow): boolean {
  const { name, route, flags, group } = command;
  if (name.startsWith('store|') || group === 'pubsub') return false;
  return route !== 'gateway' || hasKeys(command) || flags.includes('write') || flags.includes('readonly');
}
