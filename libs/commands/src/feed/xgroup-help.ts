import { defineHelpCommand } from '../table/define-help-command.js';

/** XGROUP HELP */
export const xgroupHelp = defineHelpCommand({ id: 967, container: 'xgroup', group: 'stream', since: '5.0.0' }, [
  'CREATE __changes__:<store> <group> <id>|$ [MKSTREAM]',
  '    Create a group of consumers that share the changes of a store from behind an id on, or from now on.',
  'DESTROY __changes__:<store> <group>',
  '    Remove a group, with what it has not acknowledged.',
]);
