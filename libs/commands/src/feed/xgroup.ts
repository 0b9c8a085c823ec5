import { parseId } from '#libs/data/change-feed';
import { utf8Text } from '#libs/foundation/kernel';
import { keyRange } from '../table/command-row.js';
import { defineContainerCommand, defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentBytes, argumentIs, argumentText } from '../arguments/request.js';
import { feedStore, feedUses } from './feed-key.js';
import { replyGroupFailure } from './reply-group.js';
import { INVALID_ID, refuse } from './stream-options.js';

export const xgroup = defineContainerCommand({
  id: 964,
  name: 'xgroup',
  flags: [],
  group: 'stream',
  since: '5.0.0',
  summary: 'A container for commands of consumer groups.',
  complexity: 'Depends on subcommand.',
});

/** XGROUP CREATE __changes__:store group id|$ [MKSTREAM]: a group that begins behind the id, or now. */
export const xgroupCreate = defineGatewayCommand({
  id: 965,
  name: 'xgroup|create',
  arity: -5,
  flags: ['write', 'denyoom'],
  keys: keyRange(2, 2, 1),
  keyAccess: [['RW', 'insert']],
  group: 'stream',
  since: '5.0.0',
  uses: feedUses,
  summary: 'Creates a group of consumers that share the changes of a store.',
  complexity: 'O(1)',
  arguments: [
    { name: 'key', type: 'key' },
    { name: 'group', type: 'string' },
    { name: 'id', type: 'string' },
    { name: 'mkstream', type: 'pure-token', token: 'MKSTREAM', optional: true },
  ],
  run: create,
});

/** XGROUP DESTROY __changes__:store group. */
export const xgroupDestroy = defineGatewayCommand({
  id: 966,
  name: 'xgroup|destroy',
  arity: 4,
  flags: ['write'],
  keys: keyRange(2, 2, 1),
  keyAccess: [['RW', 'delete']],
  group: 'stream',
  since: '5.0.0',
  uses: feedUses,
  summary: 'Removes a group of consumers, with what it has not acknowledged.',
  complexity: 'O(1)',
  arguments: [
    { name: 'key', type: 'key' },
    { name: 'groupname', type: 'string' },
  ],
  run: destroy,
});

function create(context: GatewayContext): void {
  const { request } = context;
  const store = feedStore(context, 2);
  if (store === undefined) return;
  const isKnown = request.count === 5 || (request.count === 6 && argumentIs(request, 5, 'mkstream'));
  if (!isKnown) return refuse(context, 'ERR syntax error');
  const id = argumentText(request, 4);
  const after = id === '$' ? undefined : parseId(id);
  if (after === undefined && id !== '$') return refuse(context, INVALID_ID);
  context.useGroup({ type: 'create', store, group: utf8Text(argumentBytes(request, 3)), after }, (reply, outcome) => {
    if (outcome.ok) reply.ok();
    else replyGroupFailure(reply, outcome);
  });
}

function destroy(context: GatewayContext): void {
  const store = feedStore(context, 2);
  if (store === undefined) return;
  const group = utf8Text(argumentBytes(context.request, 3));
  context.useGroup({ type: 'destroy', store, group }, (reply, outcome) => {
    if (outcome.ok) reply.integer(outcome.count);
    else replyGroupFailure(reply, outcome);
  });
}
