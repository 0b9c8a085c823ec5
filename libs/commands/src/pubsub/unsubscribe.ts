import { defineGatewayCommand } from '../table/define-command.js';
import { unsubscribeAll } from './acknowledge.js';

/** UNSUBSCRIBE [channel …] */
export const unsubscribe = defineGatewayCommand({
  id: 801,
  name: 'unsubscribe',
  arity: -1,
  flags: ['pubsub', 'noscript', 'loading', 'stale'],
  allowedWhileSubscribed: true,
  group: 'pubsub',
  since: '2.0.0',
  summary: 'Ends listening to channels, or to all of them.',
  complexity: 'O(N) where N is the number of channels.',
  arguments: [{ name: 'channel', type: 'string', optional: true, multiple: true }],
  run: (context) => unsubscribeAll(context, 'channels'),
});
