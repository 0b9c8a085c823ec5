import { latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import { aclCategories } from '../table/acl-categories.js';
import { oneOf } from '../table/argument-docs.js';
import type { CommandRow } from '../table/command-row.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { fail } from '../context/replies.js';
import { argumentIs, argumentText } from '../arguments/request.js';

/** COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]: the names of commands and subcommands. */
export const commandList = defineGatewayCommand({
  id: 104,
  name: 'command|list',
  arity: -2,
  flags: ['loading', 'stale'],
  group: 'server',
  since: '7.0.0',
  summary: 'Returns the names of commands and subcommands.',
  complexity: 'O(N) where N is the number of commands.',
  arguments: [
    oneOf(
      'filterby',
      [
        { name: 'module-name', type: 'string', token: 'MODULE' },
        { name: 'category', type: 'string', token: 'ACLCAT' },
        { name: 'pattern', type: 'pattern', token: 'PATTERN' },
      ],
      { token: 'FILTERBY', optional: true },
    ),
  ],
  categories: ['connection'],
  tips: ['nondeterministic_output_order'],
  run,
});

function run(context: GatewayContext): void {
  const { reply, request, table } = context;
  const filtered = request.count === 5 && argumentIs(request, 2, 'filterby') ? filterRows(context) : undefined;
  if (request.count !== 2 && filtered === undefined) return void fail(context, 'SYNTAX');
  const rows = (filtered ?? table.all()).filter((row) => !table.isOff(row));
  reply.arrayHeader(rows.length);
  for (const row of rows) reply.bulkText(row.name);
}

/** Returns undefined if the filter is invalid. */
function filterRows(context: GatewayContext): readonly CommandRow[] | undefined {
  const { request, table } = context;
  if (argumentIs(request, 3, 'module')) return [];
  if (argumentIs(request, 3, 'aclcat')) {
    return table.all().filter((row) => aclCategories(row).some((category) => argumentIs(request, 4, category)));
  }
  if (!argumentIs(request, 3, 'pattern')) return undefined;
  const pattern = latin1Bytes(argumentText(request, 4));
  return table.all().filter((row) => globMatch(pattern, latin1Bytes(row.name), 0, row.name.length));
}
