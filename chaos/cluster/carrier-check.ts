/** Checks that a cluster with the direct carrier has returned to it after the faults. */
import { setTimeout as sleep } from 'node:timers/promises';
import { pageOf, valuesIn } from '../../bench/lib/metrics.js';
import { formatCount } from '../../bench/lib/table.js';
import type { World } from '../world/world.js';
import type { ChaosCluster } from './chaos-cluster.js';

/** Longer than the longest delay between two connection attempts, plus a failed attempt. */
const RETURN_LIMIT_MS = 45_000;
const POLL_MS = 250;

/** Returns the findings, and a line for the report. */
export async function checkCarrier(cluster: ChaosCluster, world: World): Promise<{ findings: string[]; note: string }> {
  const ids = [...cluster.cast.gateways, ...cluster.cast.storage];
  const deadlineMs = performance.now() + RETURN_LIMIT_MS;
  for (;;) {
    const pages = await Promise.all(ids.map((id) => pageOf(world.hostOf(id), cluster.of(id).ports.admin ?? 0)));
    const overNats = ids.filter((_, index) => sumOf([pages[index]], 'peers', 'carrier="nats"') !== 0);
    if (overNats.length === 0 || performance.now() > deadlineMs) {
      const frames = formatCount(sumOf(pages, 'frames_total', 'carrier="direct",direction="out"'));
      const fallbacks = formatCount(sumOf(pages, 'fallbacks_total'));
      return {
        findings: overNats.map((id) => `${id} has not returned to the direct carrier for all its peers`),
        note: `direct carrier, since the last start of each process: ${frames} frames, ${fallbacks} fallbacks`,
      };
    }
    await sleep(POLL_MS);
  }
}

/** Returns NaN if a page lacks the metric. */
function sumOf(pages: readonly string[], metric: string, labels = ''): number {
  return pages.reduce((sum, page) => {
    const lines = page.split('\n').filter((line) => line.includes(labels));
    return sum + (valuesIn(lines.join('\n'), `hypercache_carrier_${metric}`)[0] ?? Number.NaN);
  }, 0);
}
