import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import { DATABASE_ERRORS, databaseArgument, isDatabaseError } from '../arguments/database-argument.js';
import { SETS_CONNECTION_STATE } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentText, type Request } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import { failUnknownStore } from '../store/known-store.js';
import { missingDatabaseOf, missingDatabaseText } from './missing-database.js';

/** SELECT index | store: one of the sixteen databases of the default store, or another store by its name. */
export const select = defineGatewayCommand({
  id: 5,
  name: 'select',
  order: SETS_CONNECTION_STATE,
  arity: 2,
  flags: ['loading', 'stale', 'fast'],
  group: 'connection',
  since: '1.0.0',
  uses: (request) => [{ kind: 'store', name: storeOf(request) }],
  summary: 'Changes the database, or the store, of the connection.',
  complexity: 'O(1)',
  arguments: [{ name: 'index', type: 'integer' }],
  run,
});

const MAX_STORE_NAME_BYTES = 256;

/** The name of the store that the request selects. */
export function storeOf(request: Request): string {
  return integerArgument(request, 1) === undefined ? argumentText(request, 1) : DEFAULT_STORE_NAME;
}

function run(context: GatewayContext): void {
  const { reply, request, session } = context;
  if (integerArgument(request, 1) === undefined) return selectByName(context);
  const missing = missingDatabaseOf(request, context.settings.promisedDatabases);
  if (missing !== undefined) {
    session.missingDatabase = missing;
    return void failWith(context, missingDatabaseText(missing));
  }
  const database = databaseArgument(request, 1);
  if (isDatabaseError(database)) return void failWith(context, DATABASE_ERRORS[database]);
  if (session.store !== DEFAULT_STORE_NAME && !context.selectStore(DEFAULT_STORE_NAME))
    return void fail(context, 'UNKNOWN_STORE');
  session.database = database;
  session.missingDatabase = undefined;
  reply.ok();
}

function selectByName(context: GatewayContext): void {
  const { reply, request, session } = context;
  const name = latin1Text(request.buffer, request.offsets[1], Math.min(request.lengths[1], MAX_STORE_NAME_BYTES));
  if (!context.selectStore(name)) return failUnknownStore(context, name);
  session.database = 0;
  session.missingDatabase = undefined;
  reply.ok();
}
