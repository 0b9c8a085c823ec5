import { defineContainerCommand } from '../table/define-command.js';
import { defineHelpCommand } from '../table/define-help-command.js';

export const xinfo = defineContainerCommand({
  id: 832,
  name: 'xinfo',
  flags: [],
  group: 'stream',
  since: '5.0.0',
  summary: 'A container for the commands that describe streams.',
  complexity: 'Depends on the subcommand.',
});

export const xinfoHelp = defineHelpCommand({ id: 833, container: 'xinfo', group: 'stream', since: '5.0.0' }, [
  'CONSUMERS <key> <group>',
  '    List the consumers of a group.',
  'GROUPS <key>',
  '    List the consumer groups of a stream.',
  'STREAM <key> [FULL [COUNT <count>]]',
  '    Describe a stream. FULL adds its entries, groups, consumers and pending entries.',
]);
