/**
 * Databases that a redis.conf promises beyond the sixteen that exist. Some clients ignore a failed SELECT, and would
 * then use the keys of another database.
 */
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { hasKeys } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';

/** Returns the database of a SELECT if it is promised but does not exist. */
export function missingDatabaseOf(request: Request, promised = 0): number | undefined {
  const database = integerArgument(request, 1) ?? 0;
  return database >= DATABASE_COUNT && database < promised ? database : undefined;
}

export function missingDatabaseText(database: number): string {
  return `ERR DB index is out of range: database ${database} does not exist; SELECT 0 to ${DATABASE_COUNT - 1}, or use a named store (STORE CREATE, SELECT <name>)`;
}

/** Whether a command may read or change the keys of the selected database. */
export function usesDatabase(command: CommandRow): boolean {
  const { name, route, flags, group } = command;
  if (name.startsWith('store|') || group === 'pubsub') return false;
  return route !== 'gateway' || hasKeys(command) || flags.includes('write') || flags.includes('readonly');
}
