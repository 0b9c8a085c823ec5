/**
 * Takes the cut of a backup, in three rounds over all primaries. See docs/internals/backup.md.
 *
 * 1. `open` shows that every primary responds, so that a missing node does not pause the others.
 * 2. `pause` holds the nodes' operations, and collects the transactions that have been decided.
 * 3. `take` fixes each node's state and ends its pause. It is sent only after all nodes have paused.
 *
 * The gateway keeps no state afterwards, so any gateway can serve the reads. If it stops earlier, the nodes' leases end the cut.
 */
import { accepted, CONFINED_CUT, type ProcedureCaller, type TakenCut } from '#libs/commands';
import { startTask, type Task } from '#libs/foundation/kernel';
import type { Rng } from '#libs/foundation/ports';
import type { Words } from '#libs/protocol/rdb';
import type { RespValue } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';

const ID_WORDS = 4;

/** An empty `storeIds` selects all stores. */
export function* takeCut(rng: Rng, caller: ProcedureCaller, storeIds: readonly number[]): Task<TakenCut> {
  const id = Array.from({ length: ID_WORDS }, () => rng.nextU32().toString(16).padStart(8, '0')).join('');
  // The steps do not wait for replicas, which would lengthen the pause. The reads confirm the cut instead.
  const send = (step: string, rest: Words = []): Task<RespValue> =>
    caller.ask(['CONSISTENCY', 'ONE', 'HC.CUT', step, id, ...rest]);
  // SYNC takes its cut in a step, which has no rules of its own and acts for the client.
  const { permissions, actsFor } = caller.session as GatewaySession;
  const isConfined = (permissions ?? actsFor?.().permissions)?.ownStore !== undefined;
  try {
    accepted(yield* send('open', isConfined ? [String(storeIds[0]), CONFINED_CUT] : storeIds.map(String)));
    const pausedAtMs = caller.monotonicMs();
    const decided = accepted(yield* send('pause')) as Words;
    accepted(yield* send('take', decided));
    return { id, pauseMs: caller.monotonicMs() - pausedAtMs };
  } catch (error) {
    startTask(send('end'), () => undefined);
    throw error;
  }
}
