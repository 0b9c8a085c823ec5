/** Finds out whether a cluster that has started serves all keys. Its processes can be ready although it does not. */
import { setTimeout as sleep } from 'node:timers/promises';
import { hostAndPort, listenAddresses } from '#libs/server/config';
import type { ClusterProcess } from '#libs/server/launcher';

/** How long partitions may take to get their primaries, unless a node reports why they cannot. */
const SETTLE_LIMIT_MS = 15_000;
const REQUEST_LIMIT_MS = 10_000;
const POLL_MS = 100;
const LOOPBACK_OF: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

interface Readiness {
  readonly status: string;
  readonly reasons: readonly string[];
}

/** The address on which every service listens. */
export function mainHost(hostList: string): string {
  const listed = listenAddresses(hostList);
  return (listed.find(({ isOptional }) => !isOptional) ?? listed[0]).host;
}

/** Returns why some keys are unavailable. It waits for a gateway's verdict only if a storage node is missing or degraded. */
export async function whyKeysUnavailable(
  services: readonly ClusterProcess[],
  hostList: string,
): Promise<string | undefined> {
  const host = mainHost(hostList);
  const nodes = await Promise.all(
    services.filter(({ role }) => role === 'storage-node').map((one) => readiness(one, host)),
  );
  const gateway = services.find(({ role, state }) => role === 'gateway' && state === 'ready');
  if (gateway === undefined || nodes.every((node) => node?.status === 'ready')) return undefined;
  const deadline = performance.now() + SETTLE_LIMIT_MS;
  for (;;) {
    const verdict = await readiness(gateway, host, '?check=all-keys');
    if (verdict?.status !== 'not ready') return undefined;
    const [reason] = verdict.reasons;
    if (reason.startsWith('CLUSTERDOWN') || performance.now() >= deadline) return reason;
    await sleep(POLL_MS);
  }
}

/** Returns undefined if the process does not reply. */
async function readiness({ state, ports }: ClusterProcess, host: string, query = ''): Promise<Readiness | undefined> {
  if (state !== 'ready') return undefined;
  const url = `http://${hostAndPort(LOOPBACK_OF[host] ?? host, ports.admin)}/readyz${query}`;
  try {
    const response = await fetch(url, {
      headers: { connection: 'close' },
      signal: AbortSignal.timeout(REQUEST_LIMIT_MS),
    });
    return (await response.json()) as Readiness;
  } catch {
    return undefined;
  }
}
