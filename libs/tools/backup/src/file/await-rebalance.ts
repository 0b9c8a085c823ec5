import { setTimeout as sleep } from 'node:timers/promises';
import { fieldsOf } from '#libs/protocol/rdb';
import { type Connection, counted } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';

const POLL_MS = 500;
/** A rebalance that is stopped or stuck must not prevent backups. These are the waits without progress. */
const MAX_STALL_MS = { moving: 300_000, pending: 15_000 } as const;

/** Waits while partitions are moving, because each move would lose a cut. A user who may not run CLUSTER RING does not wait. */
export async function awaitRebalance({ reporter, signal }: Job, connection: Connection): Promise<void> {
  for (let fewest = Infinity, progressAtMs = 0; ; await sleep(POLL_MS)) {
    signal.throwIfAborted();
    const reply = await connection.reply(['CLUSTER', 'RING']);
    if (!Array.isArray(reply)) return;
    const ring = fieldsOf(reply);
    const [active, pending, changing] = ['moves-active', 'moves-pending', 'changing-owners'].map((name) =>
      Number(ring.get(name) ?? 0),
    );
    const moving = Math.max(active, changing);
    const left = moving + pending;
    if (left === 0) return;
    if (left < fewest) [fewest, progressAtMs] = [left, performance.now()];
    if (performance.now() - progressAtMs >= MAX_STALL_MS[moving > 0 ? 'moving' : 'pending']) {
      return reporter.warn('The rebalance makes no progress, so the backup begins.');
    }
    reporter.status(`Waiting for a rebalance: ${counted(left, 'move')} left`, 'rebalance');
  }
}
