/** Checks that the cluster serves normally after overload or memory pressure. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RespError } from '#libs/protocol/resp';
import { type Command, CommandClient, type Endpoint, type Reply } from '../../bench/lib/command-client.js';
import type { ChaosCluster } from '../cluster/chaos-cluster.js';

/** Another fault may overlap, and a replica without memory retries only about every 10 s. */
const RECOVERY_LIMIT_MS = 90_000;
const RETRY_MS = 250;
/** Enough to reach every storage node. */
const PROBE_KEYS = 128;
const PROBE_VALUE = 'p'.repeat(1_000);
const PROBE_DATABASE = 2;

/** Sends the commands on a new connection until none fails, and returns their replies. They must be idempotent. */
export async function whenAccepted(
  gateway: () => Endpoint,
  first: Command,
  commands: readonly Command[],
): Promise<Reply[]> {
  const deadlineMs = performance.now() + RECOVERY_LIMIT_MS;
  for (;;) {
    let client: CommandClient | undefined;
    try {
      client = await CommandClient.connect(gateway());
      await client.call(...first);
      const replies = await client.pipeline(commands);
      const error = replies.find((reply) => reply instanceof RespError);
      if (error === undefined) return replies;
      throw new Error(error.message);
    } catch (error) {
      if (performance.now() > deadlineMs) {
        const failure = `commands still fail after ${RECOVERY_LIMIT_MS / 1_000} s: ${(error as Error).message}`;
        throw new Error(failure, { cause: error });
      }
    } finally {
      client?.close();
    }
    await sleep(RETRY_MS);
  }
}

/** Resolves once every gateway accepts writes. At `ALL`, this also shows that every replica has caught up. */
export async function whenWritable(cluster: ChaosCluster, level: 'DEFAULT' | 'ALL'): Promise<void> {
  const writes = Array.from({ length: PROBE_KEYS }, (_, i) => ['SET', `probe:${i}`, PROBE_VALUE]);
  for (const id of cluster.cast.gateways) {
    await whenAccepted(() => cluster.addressOf(id), ['SELECT', PROBE_DATABASE], [['CONSISTENCY', level], ...writes]);
  }
}
