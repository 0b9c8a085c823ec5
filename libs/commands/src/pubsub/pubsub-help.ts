import { defineHelpCommand } from '../table/define-help-command.js';

/** PUBSUB HELP */
export const pubsubHelp = defineHelpCommand({ id: 814, container: 'pubsub', group: 'pubsub', since: '6.2.0' }, [
  'CHANNELS [<pattern>]',
  '    Return the channels that clients of this gateway listen to.',
  'NUMPAT',
  '    Return how many different patterns they listen to.',
  'NUMSUB [<channel> ...]',
  '    Return how many of them listen to each channel, patterns left out.',
  'SHARDCHANNELS [<pattern>]',
  '    Return the shard channels that they listen to.',
  'SHARDNUMSUB [<shardchannel> ...]',
  '    Return how many of them listen to each shard channel.',
]);
