/** The destructive commands, which leave a log line and a cluster event. */
import { latin1Text } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import type { CommandRow } from '../table/command-row.js';

const FUNCTION_CHANGES = ['function|load', 'function|delete', 'function|flush', 'function|restore', 'script|flush'];
const AUDITED = new Set(['flushall', 'flushdb', 'swapdb', 'unlink-match', 'undo', 'restore-to', ...FUNCTION_CHANGES]);
const MAX_TEXT_BYTES = 512;

/** Returns the request as it is recorded, with one character per byte, or undefined if it is not audited. */
export function auditedText({ name }: CommandRow, { buffer, count, offsets, lengths }: Request): string | undefined {
  if (!AUDITED.has(name) || (name === 'unlink-match' && count > 2)) return undefined;
  let text = name.replace('|', ' ').toUpperCase();
  // Code may hold secrets, so a dump is left out, and a library is cut after its name.
  for (let i = name.split('|').length; i < count && text.length < MAX_TEXT_BYTES; i++)
    if (name !== 'function|restore' || i > 2)
      text += ` ${latin1Text(buffer, offsets[i], Math.min(lengths[i], MAX_TEXT_BYTES))}`;
  return (name === 'function|load' ? text.split('\n')[0] : text).slice(0, MAX_TEXT_BYTES);
}
