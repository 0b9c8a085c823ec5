/** ACL LOAD and ACL SAVE, which read and write the `aclfile` of the gateway that receives them. */
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import { RespError } from '#libs/protocol/resp';
import type { GatewayContext, UserFilePlan } from '../context/gateway-context.js';
import { OK } from '../context/procedure.js';
import { failWith } from '../context/replies.js';
import { changeErrorText } from '../store/change-reply.js';
import { defineGatewayCommand } from '../table/define-command.js';

export const aclLoad = defineGatewayCommand({
  id: 182,
  name: 'acl|load',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Reads the ACL file again, and discards the changes made at run time, for every gateway.',
  complexity: 'O(N) where N is the number of users.',
  run: (context) => complete(context, context.userStorage.load()),
});

export const aclSave = defineGatewayCommand({
  id: 183,
  name: 'acl|save',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '6.0.0',
  summary: 'Writes the users into the ACL file of this gateway.',
  complexity: 'O(N) where N is the number of users.',
  run: (context) => complete(context, context.userStorage.save()),
});

function complete(context: GatewayContext, plan: UserFilePlan | string): void {
  if (typeof plan === 'string') return void failWith(context, `ERR ${plan}`);
  if (plan.changes.length === 0) return context.reply.ok();
  context.proceed('server', function* ({ caller }) {
    for (const left = [...plan.changes]; left.length > 0;) {
      const outcome = yield* caller.change(...left.splice(0, CLUSTER_LIMITS.maxChangesAtOnce));
      if (outcome.ok) continue;
      plan.undo?.();
      throw new RespError(changeErrorText(outcome));
    }
    return OK;
  });
}
