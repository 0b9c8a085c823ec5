import type { CommandRow } from '../table/command-row.js';
import type { Request } from '../arguments/request.js';
import { parseStringOptions, OPTION, SET_OPTIONS } from '../string/string-options.js';

/** What Redis calls the change that a command makes to a key, where that is not the command's own name. */
const NAMES: ReadonlyMap<string, string> = new Map([
  ...['setnx', 'setex', 'psetex', 'getset', 'mset', 'msetnx', 'hc.set'].map((name) => [name, 'set'] as const),
  ...['incr', 'decr', 'decrby'].map((name) => [name, 'incrby'] as const),
  ['copy', 'copy_to'],
  ['rename', 'rename_to'],
  ['renamenx', 'rename_to'],
]);
const TIMES = OPTION.ex | OPTION.px | OPTION.exAt | OPTION.pxAt;

/** The event of a key that the command has written. */
export function writeEventName({ name }: CommandRow): string {
  return NAMES.get(name) ?? name;
}

/** Whether the command moves entries to other names: their events are of no class of values, and tell of both names. */
export function isRename({ name }: CommandRow): boolean {
  return name === 'rename' || name === 'renamenx';
}

/** Whether the command gives what it writes an expiry of its own, of which Redis tells by a second event. */
export function setsExpiry({ name }: CommandRow, request: Request): boolean {
  if (name === 'setex' || name === 'psetex') return true;
  return name === 'set' && (parseStringOptions(request, 3, SET_OPTIONS) & TIMES) !== 0;
}
