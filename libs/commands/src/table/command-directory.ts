import type { Request } from '../arguments/request.js';
import type { CommandRow } from './command-row.js';

/** A view of the command table that exposes the rows without their handlers. */
export interface CommandDirectory {
  /** See `CommandTable.lookup`. */
  lookup(request: Request): CommandRow | undefined;
  byName(name: string): CommandRow | undefined;
  /** Whether `rename-command` has turned off the command or its container. */
  isOff(command: CommandRow): boolean;
  all(): readonly CommandRow[];
  topLevel(): readonly CommandRow[];
  subcommands(command: CommandRow): readonly CommandRow[];
}
