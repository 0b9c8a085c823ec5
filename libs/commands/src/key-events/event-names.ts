/** Reads the names of keyspace notifications from a command's row. */
import type { Request } from '../arguments/request.js';
import { type CommandRow, holdsFor, type NamedNotifications } from '../table/command-row.js';

/** The event for a key whose value was stored while the command ran. */
export function writeEventName(command: CommandRow, request?: Request): string {
  const names = namedNotifications(command);
  return (request && names?.storedBy?.(request)) ?? names?.stored ?? command.name;
}

/** The event for a key that was deleted while the command, if any, ran. Expiry and eviction have their own events. */
export function removalEventName(command: CommandRow | undefined): string {
  return namedNotifications(command)?.removed ?? 'del';
}

/** Whether the request stores its value with an expiry of its own, for which Redis sends an extra `expire` event. */
export function setsExpiry(command: CommandRow, request: Request): boolean {
  return holdsFor(namedNotifications(command)?.setsExpiry, request);
}

export function isExpiryFirst(command: CommandRow): boolean {
  return namedNotifications(command)?.isExpiryFirst === true;
}

function namedNotifications(command: CommandRow | undefined): NamedNotifications | undefined {
  const notifications = command?.notifications;
  return typeof notifications === 'object' ? notifications : undefined;
}
