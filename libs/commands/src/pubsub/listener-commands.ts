import type { CommandRow } from '../table/command-row.js';

/** What a RESP2 client may send while it listens: its replies could not be told from messages otherwise. */
const ALLOWED: ReadonlySet<string> = new Set([
  ...['subscribe', 'psubscribe', 'ssubscribe', 'unsubscribe', 'punsubscribe', 'sunsubscribe'],
  ...['ping', 'quit', 'reset'],
]);

export function isForListeners({ name }: CommandRow): boolean {
  return ALLOWED.has(name);
}

export function notForListenersText({ name }: CommandRow): string {
  return (
    `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this ` +
    'context'
  );
}
