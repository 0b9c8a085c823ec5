import type { CommandRow } from '../table/command-row.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentText } from '../arguments/request.js';

const MAX_NAME_BYTES = 64;

/**
 * Returns the command that an argument names, with subcommands written as `client|id`. A long argument matches nothing.
 */
export function namedCommand(context: GatewayContext, index: number): CommandRow | undefined {
  if (context.request.lengths[index] > MAX_NAME_BYTES) return undefined;
  const command = context.table.byName(argumentText(context.request, index));
  return command === undefined || context.table.isOff(command) ? undefined : command;
}
