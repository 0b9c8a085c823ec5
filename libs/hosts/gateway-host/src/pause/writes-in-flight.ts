import { type CommandTable, hcTx } from '#libs/commands';
import type { BlockedClients } from '../blocking/blocked-clients.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Submitter } from '../transactions/jobs/submitter.js';

export interface WritePaths {
  readonly commands: CommandTable;
  readonly router: OperationRouter;
  readonly blocked: BlockedClients;
  readonly submitter: Submitter;
  readonly scriptCalls: { readonly fetchCount: number };
  readonly connections: { sessions(): Iterable<GatewaySession> };
}

/** Whether a command that the gateway has accepted may still change an entry. No command may be on the call stack. */
export function hasWritesInFlight(paths: WritePaths): boolean {
  const { commands, router, blocked, submitter, scriptCalls, connections } = paths;
  if (submitter.pendingCount + scriptCalls.fetchCount > 0) return true;
  const mayWrite = (id: number): boolean => id === hcTx.id || commands.byId(id)?.flags.includes('write') === true;
  if (router.operations.hasCommand(mayWrite) || router.deferred.hasCommand(mayWrite)) return true;
  for (const { schedule } of connections.sessions()) if (schedule.sendLarge !== undefined) return true;
  return blocked.hasUnresolvedAttempts;
}
