import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { latin1Text, MAX_DATABASES } from '#libs/foundation/kernel';
import { DATABASE_ERRORS, databaseArgument, isDatabaseError } from '../arguments/database-argument.js';
import { wrongArityText } from '../table/command-errors.js';
import { SETS_CONNECTION_STATE } from '../table/command-order.js';
import { defineGatewayCommand } from '../table/define-command.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import { failUnknownStore } from '../store/known-store.js';
import { missingDatabaseOf, missingDatabaseText } from './missing-database.js';

/** SELECT index | store [index]. Without a name, the store is `default`, or that of a confined user. */
export const select = defineGatewayCommand({
  id: 5,
  name: 'select',
  order: SETS_CONNECTION_STATE,
  arity: -2,
  flags: ['loading', 'stale', 'fast'],
  group: 'connection',
  since: '1.0.0',
  uses: (request, _selected, ownStore) => [{ kind: 'store', name: storeOf(request, ownStore) }],
  databases: (request) => [databaseOf(request, MAX_DATABASES)].filter((database) => !isDatabaseError(database)),
  summary: 'Changes the database, or the store, of the connection.',
  complexity: 'O(1)',
  arguments: [
    { name: 'store', type: 'string', optional: true },
    { name: 'index', type: 'integer' },
  ],
  run,
});

const MAX_STORE_NAME_BYTES = 256;

/** The name of the store that the request selects. */
export function storeOf(request: Request, ownStore = DEFAULT_STORE_NAME): string {
  if (integerArgument(request, 1) !== undefined) return ownStore;
  return latin1Text(request.buffer, request.offsets[1], Math.min(request.lengths[1], MAX_STORE_NAME_BYTES));
}

/** Returns the number of the database that the request selects, or an error code of {@link databaseArgument}. */
export function databaseOf(request: Request, databases: number): number {
  const isOnlyName = request.count === 2 && integerArgument(request, 1) === undefined;
  return isOnlyName ? 0 : databaseArgument(request, request.count - 1, databases);
}

export function hasExtraArguments(request: Request): boolean {
  return request.count > (integerArgument(request, 1) === undefined ? 3 : 2);
}

function run(context: GatewayContext): void {
  const { reply, request, session, settings } = context;
  if (hasExtraArguments(request)) return void failWith(context, wrongArityText(select));
  const missing = missingDatabaseOf(request, settings);
  if (missing !== undefined) {
    session.missingDatabase = missing;
    return void failWith(context, missingDatabaseText(missing));
  }
  const name = storeOf(request, session.ownStore);
  const database = databaseOf(request, settings.databases());
  if (isDatabaseError(database)) return void failWith(context, DATABASE_ERRORS[database]);
  const isNamed = integerArgument(request, 1) === undefined;
  // A number is accepted while the store is unknown, because clients send it as they connect and may ignore an error.
  if ((isNamed || name !== session.store) && !context.selectStore(name)) return failUnknownStore(context, name);
  session.hasNamedStore = isNamed;
  session.database = database;
  session.missingDatabase = undefined;
  reply.ok();
}
