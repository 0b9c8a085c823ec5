import { defineContainerCommand } from '../table/define-command.js';
import { defineHelpCommand } from '../table/define-help-command.js';

export const xgroup = defineContainerCommand({
  id: 964,
  name: 'xgroup',
  flags: [],
  group: 'stream',
  since: '5.0.0',
  summary: 'A container for the commands that manage consumer groups.',
  complexity: 'Depends on the subcommand.',
});

export const xgroupHelp = defineHelpCommand({ id: 967, container: 'xgroup', group: 'stream', since: '5.0.0' }, [
  'CREATE <key> <group> <id>|$ [MKSTREAM] [ENTRIESREAD <count>]',
  '    Create a group that starts after the id. The key __changes__:<store> names the change feed of a store.',
  'CREATECONSUMER <key> <group> <consumer>',
  '    Add a consumer to a group.',
  'DELCONSUMER <key> <group> <consumer>',
  '    Remove a consumer and its pending entries.',
  'DESTROY <key> <group>',
  '    Remove a group with its consumers and pending entries.',
  'SETID <key> <group> <id>|$ [ENTRIESREAD <count>]',
  '    Make a group continue after the id.',
]);
