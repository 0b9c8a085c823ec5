/**
 * The rules for which commands may be queued after MULTI. Gateway commands run after the commit, so the effect of one
 * on the storage commands that follow it must be known in advance. A command for which it cannot be known is refused.
 */
import { isDatabaseError } from '../arguments/database-argument.js';
import { integerArgument } from '../arguments/number-arguments.js';
import type { Request } from '../arguments/request.js';
import { databaseOf, hasExtraArguments, storeOf } from '../connection/select.js';
import type { ClientSession } from '../context/client-session.js';
import { wrongArityText } from '../table/command-errors.js';
import { hasKeys } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';

const NOT_ALLOWED = 'ERR Command not allowed inside a transaction';
export const ONE_STORE = 'ERR a transaction and its watched keys must use one store';
export const ONE_LEVEL = 'ERR a transaction has one consistency level: put CONSISTENCY before MULTI or EXEC';

const RUN_AT_ONCE = new Set(['multi', 'exec', 'discard', 'watch', 'quit', 'reset', 'traceparent', 'explain']);
/** Redis queues these, and replies with an error at EXEC. */
const EXEC_ERRORS = new Map([
  ['monitor', "ERR MONITOR isn't allowed for DENY BLOCKING client"],
  ['ssubscribe', "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"],
]);

/** The connection state on which a storage command depends. */
export interface QueuedContext {
  database: number;
  isResp3: boolean;
  /** The number of databases. */
  readonly databases: number;
}

/** False for the commands that control the transaction, and for those that wrap another command. */
export function isQueued({ name, route }: CommandRow, request: Request): boolean {
  return route !== 'gateway' || !(RUN_AT_ONCE.has(name) || (name === 'consistency' && request.count > 2));
}

/** True for a storage command that may be queued. The internal ones for statistics and checkpoints do not run in one step. */
export function isQueueableStorage({ name, route, flags, group }: CommandRow): boolean {
  return route !== 'gateway' && !flags.includes('no_multi') && group !== 'store' && name !== 'hc.restore';
}

/** Returns the error for a command that may not be queued. */
export function queueRefusal(command: CommandRow, request: Request, session: ClientSession): string | undefined {
  const { name, route, flags, group } = command;
  if (route !== 'gateway') return isQueueableStorage(command) ? undefined : NOT_ALLOWED;
  if (flags.includes('no_multi')) return NOT_ALLOWED;
  if (group === 'stream' && hasKeys(command)) return 'ERR a change feed cannot be used inside a transaction';
  switch (name) {
    case 'client|reply':
    case 'migrate':
    case 'restore-to':
    case 'undo':
      return NOT_ALLOWED;
    case 'consistency':
      return request.count > 1 ? ONE_LEVEL : undefined;
    case 'select':
      if (hasExtraArguments(request)) return wrongArityText(command);
      return storeOf(request, session.ownStore) === session.store ? undefined : ONE_STORE;
    case 'hello':
      return request.count > 2 ? 'ERR HELLO with options is not allowed inside a transaction' : undefined;
    default:
      return undefined;
  }
}

/** Returns the reply of a command that may be queued but cannot run. */
export function queuedError({ name }: CommandRow): string | undefined {
  return EXEC_ERRORS.get(name);
}

/** Applies a queued SELECT or HELLO to the context of the commands that follow it. */
export function applyQueued({ name }: CommandRow, request: Request, context: QueuedContext): void {
  if (name === 'select') {
    const database = databaseOf(request, context.databases);
    if (!isDatabaseError(database)) context.database = database;
  } else if (name === 'hello' && request.count > 1) {
    const version = integerArgument(request, 1);
    if (version === 2 || version === 3) context.isResp3 = version === 3;
  }
}
