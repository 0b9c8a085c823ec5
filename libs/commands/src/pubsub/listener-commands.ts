import type { CommandRow } from '../table/command-row.js';

/** Whether a RESP2 client with subscriptions may send the command. Other replies would look like messages to it. */
export function isForListeners(command: CommandRow): boolean {
  return command.allowedWhileSubscribed === true;
}

/** The error for a command that {@link isForListeners} rejects. */
export function notForListenersText({ name }: CommandRow): string {
  return (
    `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this ` +
    'context'
  );
}
