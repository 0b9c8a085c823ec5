import type { ChangeOutcome, ClusterChange } from '#libs/control/cluster';
import type { Task } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import type { GatewayContext } from '../context/gateway-context.js';
import { OK, type Procedure, type WriteReply } from '../context/procedure.js';
import { inOptionWords } from './option-words.js';

/** Applies changes atomically. Replies as `success` does, or with the reason why they were not made. */
export function changeCluster(context: GatewayContext, changes: readonly ClusterChange[], success = OK): void {
  context.proceed('server', function* (procedure) {
    yield* applyChanges(procedure, changes);
    return success;
  });
}

export function* applyChanges({ caller }: Procedure, changes: readonly ClusterChange[]): Task {
  const outcome = yield* caller.change(...changes);
  if (!outcome.ok) throw new RespError(changeErrorText({ ...outcome, reason: inOptionWords(outcome.reason) }));
}

export function okWithWarning(warning: string | undefined): WriteReply {
  return warning === undefined ? OK : (reply) => reply.simple(`OK Warning: ${warning}`);
}

export function changeErrorText({ code, reason }: Exclude<ChangeOutcome, { ok: true }>): string {
  return `${prefixOf(code)} ${reason}`;
}

function prefixOf(code: Exclude<ChangeOutcome, { ok: true }>['code']): string {
  if (code === 'unavailable' || code === 'no-quorum') return 'CLUSTERDOWN';
  return code === 'timeout' ? 'TIMEOUT' : 'ERR';
}
