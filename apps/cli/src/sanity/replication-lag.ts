/** The sanity check of replication: writes to every partition, and measures how long the replicas take to confirm. */
import { randomBytes } from 'node:crypto';
import { fieldsOf, listOf } from '#libs/tools/client';
import { namesIn, readClusterState } from '../admin/cluster-state.js';
import { plural } from '../admin/format.js';
import type { CheckContext } from './check.js';

/** Enough keys to reach every partition, with high probability. */
const KEY_COUNT = 2_000;
/** Removes the keys if the check is interrupted. */
const KEY_TTL_SECONDS = 600;

export async function checkReplicationLag({ gateways: [gateway], options }: CheckContext): Promise<string> {
  const { info, members } = await readClusterState(gateway);
  const stores = listOf(await gateway.run('STORE', 'LIST')).map(fieldsOf);
  const factor = Number(stores.find(({ name }) => name === 'default')?.['replicas'] ?? 1);
  // After a drain, the cluster may have fewer storage nodes than the store has replicas.
  const replicas = Math.min(factor, Number(info['copies_possible'] ?? 1)) - 1;
  // The gateway keeps a node on this list for some seconds, even after it was drained.
  const lagging = namesIn(info['lagging_replicas']).filter((id) =>
    members.some((each) => each.id === id && each.partitions > 0),
  );
  if (lagging.length > 0) throw new Error(`these replicas have lagged for seconds: ${lagging.join(', ')}`);
  if (replicas < 1) return 'the store "default" has no replicas besides the primary';
  const prefix = `sanity:${randomBytes(4).toString('hex')}:lag`;
  const keys = Array.from({ length: KEY_COUNT }, (_, index) => `${prefix}:${index}`);
  await Promise.all(keys.map((key) => gateway.run('SET', key, 'x', 'EX', String(KEY_TTL_SECONDS))));
  const writtenAt = performance.now();
  const confirmed = Number(await gateway.run('WAIT', String(replicas), String(options.maxLagMs)));
  const lagMs = Math.ceil(performance.now() - writtenAt);
  await Promise.all(keys.map((key) => gateway.run('DEL', key)));
  if (confirmed < replicas) {
    throw new Error(
      `only ${confirmed} of ${plural(replicas, 'replica')} confirmed the writes within ${options.maxLagMs} ms`,
    );
  }
  return `${plural(replicas, 'replica')} confirmed ${KEY_COUNT} writes after ${lagMs} ms`;
}
