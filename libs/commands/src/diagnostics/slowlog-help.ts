import { defineHelpCommand } from '../table/define-help-command.js';

/** SLOWLOG HELP */
export const slowlogHelp = defineHelpCommand({ id: 254, container: 'slowlog', group: 'server', since: '6.2.0' }, [
  'GET [<count> [WITHDETAILS]]',
  '    Return the newest <count> slow requests of all gateways (default 10, -1 for all).',
  '    An entry has an id, a Unix time, a duration in microseconds, the arguments, the client address,',
  '    and the client name. WITHDETAILS appends the gateway, storage node, store, trace id and error to the name.',
  'LEN',
  '    Return the number of entries.',
  'RESET',
  '    Remove all entries.',
]);
