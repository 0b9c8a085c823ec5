/** Reports how many reads the gateways have answered themselves. */
import { pageOf, valuesIn } from '../../bench/lib/metrics.js';
import { formatCount } from '../../bench/lib/table.js';
import type { World } from '../world/world.js';
import type { ChaosCluster } from './chaos-cluster.js';

/** Returns a line for the report. */
export async function hotShareOf(cluster: ChaosCluster, world: World): Promise<string> {
  const { gateways } = cluster.cast;
  const pages = await Promise.all(gateways.map((id) => pageOf(world.hostOf(id), cluster.of(id).ports.admin ?? 0)));
  const lines = pages.flatMap((page) => page.split('\n'));
  const sumOf = (some: readonly string[]): string =>
    formatCount(valuesIn(some.join('\n'), 'hypercache_hot_reads_total').reduce((sum, value) => sum + value, 0));
  const answered = sumOf(lines.filter((line) => line.includes('outcome="answered"')));
  return `hot reads, since the last start of each gateway: ${answered} of ${sumOf(lines)} reads were answered there`;
}
