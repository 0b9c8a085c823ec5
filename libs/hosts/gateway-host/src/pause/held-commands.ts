/** Decides which commands a pause holds back. */
import { arityMatches, type Command, exec, isScriptCall, type Request, type ScriptCallCommand } from '#libs/commands';
import type { GatewaySession } from '../sessions/gateway-session.js';

/**
 * - `writes`: the commands that may write.
 * - `transactions`: also those that may run as a transaction. In flight, these cannot be told from writes.
 * - `all`: all but {@link NEVER_HELD}.
 */
export type HeldScope = 'writes' | 'transactions' | 'all';

/** The commands without the `write` flag that count as writes. Redis holds the first three because it replicates them. */
const LIKE_WRITES = new Set(['publish', 'spublish', 'pfcount', 'store|drop']);
/** A pause survives the restart of a gateway, so an operator needs these to end one that is too long. */
const NEVER_HELD = new Set(['auth', 'client|unpause']);

export class HeldCommands {
  constructor(private readonly scripts: { mayWrite(command: ScriptCallCommand, request: Request): boolean }) {}

  /** As in Redis, a command that is refused gets its error at once. */
  includes(scope: HeldScope, session: GatewaySession, command: Command, request: Request): boolean {
    if (!arityMatches(command, request.count)) return false;
    if (!session.authenticated && !command.flags.includes('no_auth')) return false;
    if (!session.permits(command, request)) return false;
    if (scope === 'all') return !NEVER_HELD.has(command.name);
    if (scope === 'transactions' && mayTransact(command)) return true;
    return command === exec ? session.transaction?.some(this.mayWrite) === true : this.mayWrite(command, request);
  }

  private readonly mayWrite = (command: Command, request: Request): boolean => {
    if (isScriptCall(command)) return !command.isReadOnly && this.scripts.mayWrite(command, request);
    return command.flags.includes('write') || LIKE_WRITES.has(command.name);
  };
}

function mayTransact(command: Command): boolean {
  if (command.route === 'key') return !command.keys.isSingleKey;
  return command.group === 'transactions' || isScriptCall(command);
}
