import { latin1Bytes } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { FILTER_ARGUMENTS, filterArguments, matchingClients } from './client-filter-arguments.js';
import { filterFor } from './client-filter.js';
import { clientLine } from './client-line.js';

/** CLIENT LIST [filter…]: one line per client that matches all filters, those of this gateway first. */
export const clientList = defineGatewayCommand({
  id: 15,
  name: 'client|list',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'connection',
  since: '2.4.0',
  summary: 'Lists the client connections.',
  differences: "Has Valkey's filters. Covers all gateways or only this one, as `cluster.client_scope` selects.",
  complexity: 'O(N) where N is the number of client connections.',
  arguments: FILTER_ARGUMENTS,
  tips: ['nondeterministic_output'],
  run,
});

function run(context: GatewayContext<'remoteClients'>): void {
  const filter = filterArguments(context, 'list');
  if (typeof filter === 'string') return context.reply.error(filter);
  const local = matchingClients(context, filter).map((session) => clientLine(session, context.nowMs));
  const remote = local.length === filter.ids?.size ? undefined : context.services.remoteClients();
  if (remote === undefined) return writeLines(context.reply, local);
  context.proceed('server', function* ({ caller }) {
    const lines = yield* remote.list(filterFor(caller.session, filter));
    return (reply) => writeLines(reply, local.concat(lines));
  });
}

function writeLines(reply: ReplyWriter, lines: readonly string[]): void {
  reply.verbatim('txt', latin1Bytes(lines.map((line) => `${line}\n`).join('')));
}
