import { RespError } from '#libs/protocol/resp';
import { argumentIs } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { settled } from '../context/procedure.js';
import { fail } from '../context/replies.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';

/** SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]: stops a standalone server, without a reply. */
export const shutdown = defineGatewayCommand({
  id: 1304,
  name: 'shutdown',
  arity: -1,
  flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'allow_busy'],
  group: 'server',
  since: '1.0.0',
  summary: 'Stops a standalone server, as SIGTERM does.',
  differences:
    'A cluster refuses it. The log is synced even with `NOSAVE`, and `SAVE` writes a checkpoint first. The connection closes shortly before the process exits.',
  complexity: 'O(N) with SAVE, where N is the number of keys. Otherwise O(1).',
  arguments: [
    oneOf('nosave_save', [word('NOSAVE'), word('SAVE')], { optional: true }),
    ...['NOW', 'FORCE', 'ABORT'].map((token) => ({ ...word(token), optional: true, since: '7.0.0' })),
  ],
  run,
});

/** NOW and Valkey's SAFE concern replicas and slots, which a standalone server does not have. */
const OPTIONS = ['nosave', 'save', 'now', 'force', 'safe', 'abort'] as const;
const IN_CLUSTER =
  'ERR SHUTDOWN works only on a standalone server; stop the members of a cluster with SIGTERM or their service manager';

function run(context: GatewayContext<'saves' | 'stopProcess'>): void {
  const { request, reply } = context;
  const given = new Set<(typeof OPTIONS)[number]>();
  for (let i = 1; i < request.count; i++) {
    const option = OPTIONS.find((name) => argumentIs(request, i, name));
    if (option === undefined) return void fail(context, 'SYNTAX');
    given.add(option);
  }
  if ((given.has('abort') && given.size > 1) || (given.has('save') && given.has('nosave'))) {
    return void fail(context, 'SYNTAX');
  }
  if (given.has('abort')) return reply.error('ERR No shutdown in progress.');
  if (context.cluster.mode === 'cluster') return reply.error(IN_CLUSTER);
  if (!context.hasConnection) return reply.error('ERR SHUTDOWN needs a RESP connection');
  const { saves, stopProcess } = context.services;
  if (stopProcess === undefined) return reply.error('ERR this process cannot be stopped by a command');
  context.proceed('process', function* (procedure) {
    const error = given.has('save') ? yield* settled(saves.run(procedure)) : undefined;
    if (error !== undefined && !given.has('force'))
      throw new RespError(`ERR Errors trying to SHUTDOWN. ${error.message}`);
    return () => {
      procedure.caller.session.closeAfterReplies();
      stopProcess();
    };
  });
}
