/** MODULE and its subcommands. Modules cannot be loaded, but some of their types are built in. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { writeData } from '../context/reply-data.js';
import { MODULE_VERSIONS } from '../module-types/registry.js';
import { defineContainerCommand, defineGatewayCommand } from '../table/define-command.js';
import { defineHelpCommand } from '../table/define-help-command.js';

export const moduleContainer = defineContainerCommand({
  id: 1305,
  name: 'module',
  flags: [],
  group: 'server',
  since: '4.0.0',
  summary: 'A container for the commands about modules.',
  complexity: 'Depends on the subcommand.',
});

export const moduleList = defineGatewayCommand({
  id: 1306,
  name: 'module|list',
  arity: 2,
  flags: ['admin', 'noscript'],
  group: 'server',
  since: '4.0.0',
  summary: 'Returns the modules of Redis whose data types are built in.',
  complexity: 'O(1)',
  tips: ['nondeterministic_output_order'],
  run: ({ reply }) => writeModules(reply),
});

export function writeModules(reply: ReplyWriter): void {
  const modules = [...MODULE_VERSIONS].map(([name, ver]) => ({ name, ver, path: '', args: [] }));
  writeData(reply, modules);
}

export const moduleHelp = defineHelpCommand({ id: 1307, container: 'module', group: 'server', since: '5.0.0' }, [
  'LIST',
  '    Return the modules whose data types are built in. Others cannot be loaded.',
]);
