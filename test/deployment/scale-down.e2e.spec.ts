// The chart's pods run as local processes, with TLS and the bundled NATS, and its job prepares the removal of storage nodes.
// The tests share one cluster and run in order.
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { chartCluster, KEYS, LIMIT_MS, outcome, STORES, valuesFor } from './chart-cluster.js';
import { render, workload } from './helm-chart.js';

fileNeeds('helm', 'nats-server', 'openssl');

const WRITE_PAUSE_MS = 10;

describe('scaling the chart down', () => {
  const chart = chartCluster();
  const { folder, services, storage, clients, runJob, ring, read } = chart;

  it(
    'passes the readiness probes of its pods, with the permissions of its NATS users',
    async () => {
      const manifests = await render(folder, valuesFor(5));
      for (const service of services) {
        const { path } =
          workload(manifests, service.role)?.spec.template.spec.containers[0].readinessProbe.httpGet ?? {};
        await eventually(
          `${service.id} is ready`,
          async () => expect(await service.admin(path)).toMatchObject({ status: 200 }),
          30_000,
        );
      }
    },
    LIMIT_MS,
  );

  it(
    'loses nothing when the drained nodes are killed at once, also in a store with one replica',
    async () => {
      await chart.addStoreWithOneReplica();
      let isWriting = true;
      const writers = STORES.map(async (store) => {
        const acknowledged: string[] = [];
        for (let i = 0; isWriting; i++, await sleep(WRITE_PAUSE_MS)) {
          const reply = await clients[store].set(`late:${i}`, `late:${i}`).catch(() => undefined);
          if (reply === 'OK') acknowledged.push(`late:${i}`);
        }
        return acknowledged;
      });
      const result = await runJob(3).finally(() => (isWriting = false));
      expect(result).toMatchObject(outcome(0, 'safe to stop'));
      expect(result.output).toContain('partitions are still on');
      await Promise.all(storage.slice(3).map((node) => node.kill()));
      for (const [index, late] of (await Promise.all(writers)).entries()) {
        expect(late.length).toBeGreaterThan(0);
        expect(await read(STORES[index], [...KEYS, ...late])).toEqual([...KEYS, ...late]);
      }
      await chart.whenSurplusNodesAreDown();
      expect(await ring()).toMatchObject({ 'under-replicated': 0, 'changing-owners': 0 });
      expect(await runJob(3)).toMatchObject({ code: 0 });
    },
    2 * LIMIT_MS,
  );
});
