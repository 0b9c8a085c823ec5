/** REPLICAOF NO ONE and its older name SLAVEOF. Start scripts send it to make sure that their server is a primary. */
import { argumentIs } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { failWith } from '../context/replies.js';
import { oneOf, word } from '../table/argument-docs.js';
import type { ArgumentDoc, CommandRow } from '../table/command-row.js';
import type { GatewayCommand } from '../table/command.js';
import { defineGatewayCommand } from '../table/define-command.js';

const CANNOT_FOLLOW = "ERR HyperCache cannot be a replica of another server: use 'hypercache import --follow'";
const CANNOT_PROMOTE =
  'ERR this gateway is announced as a replica, and only a failover changes that: it accepts writes';

const ADDRESS: ArgumentDoc = {
  name: 'host-port',
  type: 'block',
  arguments: [
    { name: 'host', type: 'string' },
    { name: 'port', type: 'integer' },
  ],
};

export const replicaof = defineReplicaof({ id: 1330, name: 'replicaof', since: '5.0.0' });
export const slaveof = defineReplicaof({
  id: 1331,
  name: 'slaveof',
  since: '1.0.0',
  deprecated: { since: '5.0.0', replacedBy: '`REPLICAOF`' },
});

function defineReplicaof(row: Pick<CommandRow, 'id' | 'name' | 'since' | 'deprecated'>): GatewayCommand {
  return defineGatewayCommand({
    ...row,
    arity: 3,
    flags: ['admin', 'noscript', 'stale', 'no_async_loading'],
    group: 'server',
    summary: 'Confirms that the server is a primary.',
    differences: 'An address is refused. `NO ONE` changes nothing, and fails where `ROLE` reports a replica.',
    complexity: 'O(1)',
    arguments: [oneOf('args', [ADDRESS, { name: 'no-one', type: 'block', arguments: [word('NO'), word('ONE')] }])],
    run,
  });
}

function run(context: GatewayContext): void {
  const { request, cluster, reply } = context;
  if (!argumentIs(request, 1, 'no') || !argumentIs(request, 2, 'one')) failWith(context, CANNOT_FOLLOW);
  else if (cluster.emulatedRole?.role === 'slave') failWith(context, CANNOT_PROMOTE);
  else reply.ok();
}
