/** The sanity check of metrics: Prometheus has a current sample of every member. */
import { portIdOf } from '#libs/control/cluster';
import { fieldsOf, type RespClient } from '#libs/tools/client';
import { isRetired, readPlacement } from '../admin/cluster-state.js';
import { plural } from '../admin/format.js';
import { listAt, missingAfter, MonitoringApi, valueAt } from './monitoring-api.js';

/** Every role has this metric. Prometheus marks it as stale at the first scrape that fails. */
const QUERY = '/api/v1/query?query=hypercache_table_version';

export async function checkScrapes(gateway: RespClient, url: URL, limitMs: number): Promise<string> {
  const prometheus = new MonitoringApi('Prometheus', url);
  const isStandalone = fieldsOf(await gateway.run('CLUSTER_INFO'))['mode'] === 'standalone';
  // The members of a standalone server share one process, which has the id of the storage node.
  const members = (await readPlacement(gateway)).members.filter((member) =>
    isStandalone ? member.role === 'storage-node' : !isRetired(member),
  );
  // A cluster port is in the process of its storage node.
  const ports = new Set(members.map(({ id }) => portIdOf(id)));
  const nodes = [...new Set(members.map(({ id }) => id))].filter((id) => !ports.has(id));
  const missing = await missingAfter(limitMs, async () => {
    const result = listAt(await prometheus.dataOf(QUERY), 'result');
    // Prometheus renames the label if the target has one of the same name, as is usual in Kubernetes.
    const scraped = new Set(
      result.map((each) => valueAt(each, 'metric', 'exported_node') ?? valueAt(each, 'metric', 'node')),
    );
    return nodes.filter((id) => !scraped.has(id));
  });
  if (missing.length === 0) return `${plural(nodes.length, 'node')} scraped`;
  throw new Error(
    `${prometheus.name} has no metrics of ${missing.join(', ')} after ${limitMs / 1000} s. ` +
      `Look for the admin port of each at ${prometheus.name}/targets`,
  );
}
