import { type ChangeId, parseId } from '#libs/data/change-feed';
import { utf8Text } from '#libs/foundation/kernel';
import { ONE_KEY } from '../table/command-row.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentBytes, argumentText } from '../arguments/request.js';
import { feedStore, feedUses } from './feed-key.js';
import { replyGroupFailure } from './reply-group.js';
import { INVALID_ID, refuse } from './stream-options.js';

/** XACK __changes__:store group id …: these changes have been dealt with. */
export const xack = defineGatewayCommand({
  id: 963,
  name: 'xack',
  arity: -4,
  flags: ['write', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  group: 'stream',
  since: '5.0.0',
  uses: feedUses,
  summary: 'Returns how many of the changes were waiting to be acknowledged in the group, and acknowledges them.',
  complexity: 'O(N) where N is the number of changes of the group that are not acknowledged.',
  arguments: [
    { name: 'key', type: 'key' },
    { name: 'group', type: 'string' },
    { name: 'id', type: 'string', multiple: true },
  ],
  run,
});

function run(context: GatewayContext): void {
  const { request } = context;
  const store = feedStore(context, 1);
  if (store === undefined) return;
  const ids: ChangeId[] = [];
  for (let index = 3; index < request.count; index++) {
    const id = parseId(argumentText(request, index));
    if (id === undefined) return refuse(context, INVALID_ID);
    ids.push(id);
  }
  const group = utf8Text(argumentBytes(request, 2));
  context.useGroup({ type: 'acknowledge', store, group, ids }, (reply, outcome) => {
    if (outcome.ok) reply.integer(outcome.count);
    // As Redis has it: a group that there is not has nothing to acknowledge.
    else if (outcome.reason === 'no group') reply.integer(0);
    else replyGroupFailure(reply, outcome);
  });
}
