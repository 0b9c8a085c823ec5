import type { CommandTable } from '#libs/commands';
import type { PossibleCall } from '#libs/foundation/ports';

/** PUBLISH is not among these, because the messages of a connection's scripts keep their order. */
const WITHOUT_KEYS = new Set(['echo', 'ping', 'select', 'time']);

/** Whether a script with these calls is confined: it uses nothing but its declared keys. */
export function areConfined(table: CommandTable, calls: readonly PossibleCall[] | undefined): boolean {
  return calls?.every((call) => isConfined(table, call)) === true;
}

function isConfined(table: CommandTable, { name, areKeys, repeatsLast }: PossibleCall): boolean {
  const command = table.byName(name.toLowerCase());
  if (command === undefined || command.route === 'all' || command.route === 'cursor') return false;
  if (command.route === 'gateway') return WITHOUT_KEYS.has(command.name);
  const { first, last, step, numkeysIndex, streamsFrom, list, destination } = command.keys;
  const movesKeys = numkeysIndex > 0 || (streamsFrom ?? list ?? destination) !== undefined;
  if (first === 0 || movesKeys || command.readsOtherKeys !== undefined || command.followsUp === true) return false;
  // Enough repetitions to put one in every position at which it could be a key.
  const count = 1 + areKeys.length + (repeatsLast ? first + step + Math.abs(last) : 0);
  const end = last < 0 ? count + last : Math.min(last, count - 1);
  for (let at = first; at <= end; at += step) if (!areKeys[Math.min(at, areKeys.length) - 1]) return false;
  return true;
}
