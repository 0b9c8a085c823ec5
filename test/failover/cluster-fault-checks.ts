// A cluster with two gateways and three storage nodes, and the check that it serves every key.
import { withRaw } from '../client-cases/target.js';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { downAfter } from '../support/patience.js';
import { encoded, RawConnection, type Printable } from '../support/raw-connection.js';
import { eventually } from '../support/until.js';

/** No deadline is extended here, so this must outlast a stall of the machine. */
const REQUEST_TIMEOUT_MS = 6_000;
export const KEYS = Array.from({ length: 300 }, (_, index) => `key:${index}`);

export function startFaultCluster(): Promise<HyperCacheCluster> {
  const environment = {
    ...downAfter(),
    HC_REQUEST_TIMEOUT_MS: String(REQUEST_TIMEOUT_MS),
    HC_LIMITS_MAX_PAUSE_MS: '0',
  };
  return startCluster({ gateways: 2, storageNodes: 3, environment });
}

/** Writes and reads back every key through a gateway's port. */
export async function expectAllKeysWork(port: number): Promise<void> {
  await withRaw(port, async (raw) => {
    const mark = `${port}:${performance.now()}`;
    await eventually('every key takes a write', async () => {
      const replies = await pipelined(raw, KEYS.map((key) => ['SET', key, `${key} ${mark}`])); // oxfmt-ignore
      expect(new Set(replies)).toEqual(new Set(['OK']));
    });
    const values = await pipelined(raw, KEYS.map((key) => ['GET', key])); // oxfmt-ignore
    expect(values).toEqual(KEYS.map((key) => `${key} ${mark}`));
  });
}

export async function pipelined(raw: RawConnection, commands: readonly (readonly string[])[]): Promise<Printable[]> {
  const replies: Printable[] = [];
  raw.write(Buffer.concat(commands.map(encoded)));
  for (let i = 0; i < commands.length; i++) replies.push(await raw.next());
  return replies;
}
