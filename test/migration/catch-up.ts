// Waits for `export --follow`.
import { Cluster, type Redis } from 'ioredis';
import { WAIT_MS } from '../support/following-servers.js';
import { until } from '../support/until.js';

/** Returns once the target has the writes that the source has received so far. */
export async function catchUp(source: Redis, target: Redis | Cluster): Promise<void> {
  await source.set('{a}last', 1);
  await until('the last write has arrived', async () => (await target.exists('{a}last')) === 1, WAIT_MS);
}
