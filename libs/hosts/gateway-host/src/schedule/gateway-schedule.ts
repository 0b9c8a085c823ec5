/**
 * What the whole gateway has in flight. A pause, a relocation and the shutdown ask here. The connections' own schedules do not
 * suffice, because a command continues after its client has left.
 */
import { hcTx } from '#libs/commands';
import type { BlockedClients } from '../blocking/blocked-clients.js';
import type { GatewayBase } from '../context/gateway-base.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { ScriptItems } from '../scripts/script-items.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Submitter } from '../transactions/jobs/submitter.js';

export interface GatewayScheduleParts extends GatewayBase {
  readonly router: OperationRouter;
  readonly submitter: Submitter;
  readonly scriptCalls: ScriptItems;
  readonly blocked: BlockedClients;
  readonly connections: { sessions(): Iterable<GatewaySession> };
}

/** A component that has unfinished requests. */
interface Counted {
  readonly count: number;
}

export class GatewaySchedule {
  private readonly counted: Counted[];

  constructor(private readonly parts: GatewayScheduleParts) {
    this.counted = [parts.router.operations, parts.router.deferred, parts.blocked];
  }

  /** Adds components whose requests change entries only through the router, if at all. */
  include(...components: readonly Counted[]): void {
    this.counted.push(...components);
  }

  get isIdle(): boolean {
    return this.parts.submitter.pendingCount === 0 && this.counted.every(({ count }) => count === 0);
  }

  /** Whether a command that the gateway has accepted may still change an entry. No command may be on the call stack. */
  hasWrites(): boolean {
    const { commands, router, blocked, submitter, scriptCalls, connections } = this.parts;
    if (submitter.pendingCount + scriptCalls.fetchCount > 0) return true;
    const mayWrite = (id: number): boolean => id === hcTx.id || commands.byId(id)?.flags.includes('write') === true;
    if (router.operations.hasCommand(mayWrite) || router.deferred.hasCommand(mayWrite)) return true;
    for (const { schedule } of connections.sessions()) if (schedule.sendLarge !== undefined) return true;
    return blocked.hasUnresolvedAttempts;
  }

  /** Returns a test of whether all operations that are planned by now have ended. WAIT can take long, and uses no key, so it does not count. */
  watchPlanned(): () => boolean {
    const { commands, router, connections } = this.parts;
    const usesEntries = (id: number): boolean => commands.byId(id)?.ignoresEntries !== true;
    let unsent = [...connections.sessions()].filter(({ schedule }) => schedule.hasUnsent);
    let ordinal: number | undefined;
    return () => {
      unsent = unsent.filter(({ schedule }) => schedule.hasUnsent);
      if (unsent.length > 0) return false;
      ordinal ??= router.operations.nextOrdinal();
      return !router.operations.hasCommand(usesEntries, ordinal);
    };
  }
}
