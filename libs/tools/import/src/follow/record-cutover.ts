/**
 * The record that an import leaves in HyperCache at its cutover: the store's position, and a digest that identifies the server
 * that was equal to the store then. The import cannot write it to that server, which is paused or grants no writes.
 */
import { createHash } from 'node:crypto';
import { compareIds, idText } from '#libs/data/change-feed';
import { textOf } from '#libs/protocol/rdb';
import { Connection, isExpected } from '#libs/tools/client';
import { type Job, positionOf } from '#libs/tools/keys';
import type { Primaries } from '../cutover/key-space.js';
import { query } from './topology.js';
import { type ReplayOptions } from '../replay/replay-target.js';

/** The writers are waiting meanwhile. */
const MAX_RETRY_MS = 2_000;

/** Call it when the import has succeeded, and before clients write to the store. A failure is only a warning. */
export async function recordCutover(job: Job, options: ReplayOptions, source: Primaries): Promise<void> {
  const { store, database, isOwnStore = false } = options;
  // The store's other databases do not come from this source.
  if ((store === 'default' || isOwnStore) && database !== undefined) return;
  try {
    const digest = await cutoverDigest(source, database ?? 0);
    await Connection.use(
      job.server,
      { ...job, retryMs: MAX_RETRY_MS, signal: new AbortController().signal },
      async (connection) => {
        const { latest, closed } = await positionOf(connection, store);
        if (compareIds(closed, latest) < 0)
          throw connection.failure('the clocks of the storage nodes are too far apart');
        await connection.call(['HC.BACKUP', 'CUTOVER', store, `${idText(latest)} ${digest}`]);
      },
    );
  } catch (error) {
    if (!isExpected(error)) throw error;
    job.reporter.warn(`The cutover was not recorded, so an export to the source must copy all keys: ${error.message}`);
  }
}

/** A server gets a new run id when it restarts, and may have lost writes then. */
export async function cutoverDigest(primaries: Primaries, database: number): Promise<string> {
  const runIds = primaries.shares.map(async (share) => {
    const server = primaries.primaryOf(share);
    return /^run_id:(\S+)/m.exec(textOf(await query(server, ['INFO', 'server'])))?.[1] ?? server.name;
  });
  return createHash('sha256')
    .update([database, ...(await Promise.all(runIds))].join(' '))
    .digest('hex');
}
