import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail, failWith } from '../context/replies.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { filterFor, unansweredText } from './client-filter.js';

const UNBLOCKED_TEXT = 'UNBLOCKED client unblocked via CLIENT UNBLOCK';

/** CLIENT UNBLOCK client-id [TIMEOUT | ERROR]: 1 if the client was blocked, else 0. */
export const clientUnblock = defineGatewayCommand({
  id: 699,
  name: 'client|unblock',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'connection',
  since: '5.0.0',
  summary: "Ends another connection's blocking command, as if it had timed out or with an error.",
  complexity: 'O(N) where N is the number of connections.',
  differences:
    'Covers all gateways or only this one, as `cluster.client_scope` selects. A client whose pop is already in flight gets its elements.',
  arguments: [
    { name: 'client-id', type: 'integer' },
    oneOf('timeout_error', [word('TIMEOUT'), word('ERROR')], { optional: true }),
  ],
  run,
});

function run(context: GatewayContext<'remoteClients'>): void {
  const { request, reply } = context;
  if (request.count > 4) {
    return reply.error("ERR unknown subcommand or wrong number of arguments for 'UNBLOCK'. Try CLIENT HELP.");
  }
  const withError = request.count === 4 && argumentIs(request, 3, 'error');
  if (request.count === 4 && !withError && !argumentIs(request, 3, 'timeout')) {
    return void failWith(context, 'ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
  }
  const id = integerArgument(request, 2);
  if (id === undefined) return void fail(context, 'NOT_AN_INTEGER');
  const error = withError ? UNBLOCKED_TEXT : undefined;
  const session = [...context.clients()].find((client) => client.id === id);
  const remote = session === undefined ? context.services.remoteClients() : undefined;
  if (remote === undefined) return reply.integer(session?.wait?.interrupt(error) === true ? 1 : 0);
  context.proceed('server', function* ({ caller }) {
    const filter = filterFor(caller.session, { ids: new Set([id]), conditions: new Map() });
    if (filter.conditions.size > 0 && (yield* remote.list(filter)).length === 0) return (later) => later.integer(0);
    const outcome = yield* remote.unblock(id, error);
    return (later) => {
      if (outcome.count > 0 || outcome.unanswered.length === 0) later.integer(Math.min(outcome.count, 1));
      else later.error(unansweredText(outcome));
    };
  });
}
