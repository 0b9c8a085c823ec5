import type { CommandRow } from './command-row.js';
import type { CommandTable } from './command-table.js';
import { quotedText } from '../arguments/request.js';
import type { Request } from '../arguments/request.js';

/** Errors about a request as a whole, worded as in Redis 7.0 and without the leading `-`. */

const MAX_NAME_CHARS = 128;
const MAX_ARGUMENTS_CHARS = 128;

/** The error for a request that {@link CommandTable.lookup} does not find. */
export function unknownCommandText(table: CommandTable, request: Request): string {
  const name = quotedText(request, 0, MAX_NAME_CHARS);
  if (request.count > 1 && table.namesContainer(request)) {
    const subcommand = quotedText(request, 1, MAX_NAME_CHARS);
    return `ERR unknown subcommand '${subcommand}'. Try ${name.toUpperCase()} HELP.`;
  }
  let shown = '';
  for (let i = 1; i < request.count && shown.length < MAX_ARGUMENTS_CHARS; i++) {
    shown += `'${quotedText(request, i, MAX_ARGUMENTS_CHARS - shown.length)}' `;
  }
  return `ERR unknown command '${name}', with args beginning with: ${shown}`;
}

/** The error for a request that `arityMatches` rejects. */
export function wrongArityText(command: Pick<CommandRow, 'name'>): string {
  return `ERR wrong number of arguments for '${command.name}' command`;
}
