import type { Command } from 'commander';
import type { Invocation } from './invocation.js';
import { addAdminCommands } from './admin/admin-commands.js';
import { addClusterCommand } from './cluster/cluster-command.js';
import { addConfigCommand } from './config-command.js';
import { addMigrationCommands } from './migration/migration-commands.js';
import { addSanityCommand } from './sanity/sanity-command.js';
import { addToolCommands } from './tools/tool-commands.js';

/** Adds every subcommand that does not run a single service. */
export function addOtherCommands(program: Command, invocation: Invocation): void {
  addClusterCommand(program, invocation);
  addSanityCommand(program, invocation);
  addAdminCommands(program, invocation);
  addConfigCommand(program, invocation);
  addMigrationCommands(program, invocation);
  addToolCommands(program, invocation);
}
