import { defineHelpCommand } from '../table/define-help-command.js';

/** LATENCY HELP */
export const latencyHelp = defineHelpCommand({ id: 262, container: 'latency', group: 'server', since: '2.8.13' }, [
  'DOCTOR',
  '    Return a report on the latency events.',
  'GRAPH <event>',
  '    Return a text graph of an event.',
  'HISTORY <event>',
  '    Return the time and length of each sample of an event.',
  'LATEST',
  '    Return the latest sample of each event.',
  'RESET [<event> ...]',
  '    Remove these events, or all of them.',
  'HISTOGRAM [<command> ...]',
  '    Return the cumulative latency distribution of these commands, or of all of them.',
]);
