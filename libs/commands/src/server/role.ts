import type { GatewayContext } from '../context/gateway-context.js';
import { writeData } from '../context/reply-data.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** ROLE: the role, offset and replicas that INFO replication reports. */
export const role = defineGatewayCommand({
  id: 1302,
  name: 'role',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast'],
  group: 'server',
  since: '2.8.12',
  summary: 'Returns the replication role and offset.',
  differences:
    'Every gateway is a `master` without replicas, unless `sentinel.emulate_replication` is set. The offset is as of the last heartbeats.',
  complexity: 'O(N) where N is the number of storage nodes.',
  categories: ['admin', 'dangerous'],
  run,
});

/** Clients send ROLE as they connect, so it does not wait for the storage nodes. */
function run({ reply, services: { info }, cluster: { emulatedRole } }: GatewayContext<'info'>): void {
  const offset = Number(new Map(info.render('replication')).get('master_repl_offset') ?? 0);
  if (emulatedRole?.role === 'slave') {
    return writeData(reply, ['slave', emulatedRole.master.host, emulatedRole.master.respPort, 'connected', offset]);
  }
  const replicas = (emulatedRole?.replicas ?? []).map(({ host, respPort }) => [host, respPort, offset].map(String));
  writeData(reply, ['master', offset, replicas]);
}
