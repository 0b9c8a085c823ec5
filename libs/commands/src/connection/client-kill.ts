import { oneOf } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { argumentText } from '../arguments/request.js';
import type { ClientFilter } from '../context/remote-clients.js';
import { FILTER_ARGUMENTS, filterArguments, matchingClients, type ParsedFilter } from './client-filter-arguments.js';
import { filterFor, unansweredText } from './client-filter.js';

/**
 * CLIENT KILL address, or CLIENT KILL with filters that must all match. The filter form returns the number of closed
 * clients.
 */
export const clientKill = defineGatewayCommand({
  id: 17,
  name: 'client|kill',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'connection',
  since: '2.4.0',
  summary: 'Closes client connections.',
  differences:
    "Has Valkey's filters. In the cluster scope it covers all gateways, except with `TYPE` alone, or with `ADDR` or `LADDR` but neither `ID` nor `USER`. An unknown `USER` is no error.",
  complexity: 'O(N) where N is the number of client connections.',
  arguments: [
    oneOf('filter', [
      { name: 'old-format', type: 'string' },
      oneOf('new-format', FILTER_ARGUMENTS, { multiple: true }),
    ]),
  ],
  run,
});

function run(context: GatewayContext<'remoteClients'>): void {
  const { reply, request } = context;
  if (request.count === 3) {
    const killed = killMatching(context, {
      conditions: new Map([['addr', argumentText(request, 2)]]),
      skipsSelf: false,
    });
    return killed === 0 ? reply.error('ERR No such client') : reply.ok();
  }
  const filter = filterArguments(context, 'kill');
  if (typeof filter === 'string') return reply.error(filter);
  const remote = reachesOthers(context, filter) ? context.services.remoteClients() : undefined;
  const killed = killMatching(context, filter);
  if (remote === undefined) return reply.integer(killed);
  context.proceed('server', function* ({ caller }) {
    const { count, unanswered } = yield* remote.kill(filterFor(caller.session, filter));
    return (later) => {
      if (unanswered.length === 0 || killed + count === filter.ids?.size) later.integer(killed + count);
      else later.error(unansweredText({ count, unanswered }));
    };
  });
}

/** An address is unique only at one gateway. Programs send TYPE alone to empty one gateway, as after a failover. */
function reachesOthers(context: GatewayContext, { ids, conditions }: ClientFilter): boolean {
  if (ids !== undefined) return [...context.clients()].filter(({ id }) => ids.has(id)).length < ids.size;
  if (conditions.has('user')) return true;
  return !conditions.has('addr') && !conditions.has('laddr') && conditions.size > (conditions.has('type') ? 1 : 0);
}

function killMatching(context: GatewayContext, filter: ParsedFilter): number {
  const killed = matchingClients(context, filter);
  for (const session of killed) context.closeClient(session.id);
  return killed.length;
}
