// Upgrades, updates, evictions and a rollback of the chart on a real Kubernetes control plane.
// The tests share one release and run in order.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { commitOf, RELEASES, type Release } from '../release/releases.js';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { fileNeeds } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { CONTROL_PLANE_PROGRAMS } from './control-plane.js';
import {
  CHART,
  chartRelease,
  CORE,
  FINISHED,
  LIMIT_MS,
  MIN_READY_SECONDS,
  NAMESPACE,
  oneAtATime,
  podsOf,
} from './chart-release.js';
import type { Manifest } from './helm-chart.js';
import { componentOf, readyConditionOf } from './kubelet.js';
import { PLATFORM_VALUES } from './platform-values.js';

const FIRST_CHART = RELEASES.find(({ version }) => version === '0.2.0') as Release;
fileNeeds('helm', 'nats-server', ...CONTROL_PLANE_PROGRAMS, commitOf(FIRST_CHART));

const WRITE_PAUSE_MS = 100;

describe('the chart on Kubernetes', () => {
  const release = chartRelease();
  const { folder, plane, kubelet, helm, update, waitFor, progressIs, removed, holdPods } = release;
  const { readyPods, podNamed, list, sets, mayEvict, budgetCounts } = release;
  let cluster: HyperCacheCluster | undefined;

  afterAll(() => cluster?.stop(), LIMIT_MS);

  it(
    'upgrades a release of the 0.2.0 chart in place, one pod at a time, and lets Helm wait for that',
    async () => {
      execFileSync('git', ['archive', '--output', join(folder, 'chart.tar'), FIRST_CHART.commit, 'infra'], {
        cwd: ROOT,
      });
      execFileSync('tar', ['-xf', 'chart.tar'], { cwd: folder });
      await release.install(join(folder, 'infra/helm'));
      await waitFor('all pods are ready', () => expect(readyPods()).toHaveLength(11));
      const lasting = async () => {
        const secrets = (await list(`${CORE}/secrets`)).filter(({ type }) => type === 'Opaque');
        const objects = [...(await sets()), ...(await list(`${CORE}/persistentvolumeclaims`)), ...secrets];
        return objects.map(({ metadata, data }) => [metadata.uid, data]);
      };
      const before = await lasting();
      expect(before).toHaveLength(3 + 6 + 2);

      // With --reuse-values, the values that the chart has gained are missing.
      await helm('upgrade', CHART, ['--reuse-values', '--wait'], { networkPolicy: { enabled: true } });
      expect(kubelet.removals).toEqual(oneAtATime(['nats', 'coordinator', 'storage'].flatMap((role) => podsOf(role))));
      expect(podNamed('hypercache-storage-0').spec.containers[0].readinessProbe.httpGet.path).toBe(
        '/readyz?check=caught-up',
      );
      expect(await lasting()).toEqual(before);
      expect(await list(`/apis/networking.k8s.io/v1/namespaces/${NAMESPACE}/networkpolicies`)).toHaveLength(2);
    },
    LIMIT_MS,
  );

  it(
    'stops no other coordinator pod for an update or a drain while the first one is unready',
    () => release.expectUpdateToWaitForUnreadyPod('coordinator'),
    LIMIT_MS,
  );

  it(
    'waits for minReadySeconds between pods, also in a restart by kubectl',
    async () => {
      kubelet.skipsMinReady = false;
      const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
      const path = `/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets/hypercache-storage`;
      await plane.call('PATCH', path, { spec: { template: { metadata: { annotations } } } });
      await until('all pods are replaced', () => removed().length === 3, LIMIT_MS / 2);
      await progressIs(FINISHED);
      expect(kubelet.removals).toEqual(oneAtATime(podsOf('storage')));
      const pods = podsOf('storage').map(podNamed);
      for (const index of [1, 2]) {
        const readyAtMs = Date.parse(readyConditionOf(pods[index - 1])?.lastTransitionTime);
        expect(Date.parse(pods[index].metadata.creationTimestamp)).toBeGreaterThanOrEqual(
          readyAtMs + MIN_READY_SECONDS * 1000,
        );
      }
    },
    LIMIT_MS,
  );

  it(
    'starts all pods at once although none is ready, and repairs them if none can start',
    async () => {
      const all = [...podsOf('coordinator'), ...podsOf('storage')];
      const uidsBefore = kubelet.pods.map(({ metadata }) => metadata.uid);
      const tag = `:${release.nextTag()}`;
      kubelet.stateOf = (pod) => {
        if (componentOf(pod) !== 'storage-node') return all.includes(pod.metadata.name) ? 'unready' : 'ready';
        return pod.spec.containers[0].image.endsWith(tag) ? 'unready' : 'crashing';
      };
      await Promise.all(all.map((name) => plane.call('DELETE', `${CORE}/pods/${name}`)));
      await waitFor('all pods exist again', () => {
        for (const name of all) expect(uidsBefore).not.toContain(podNamed(name).metadata.uid);
      });
      await update('storage');
      await waitFor('the storage nodes have the new image', () => {
        for (const name of podsOf('storage')) expect(podNamed(name).spec.containers[0].image).toContain(tag);
      });
      holdPods([]);
      await progressIs(FINISHED);
    },
    LIMIT_MS,
  );

  it(
    'lets no real storage node go while another is catching up, and loses no write',
    async () => {
      // A node with little memory would otherwise evict from the partitions that it leads.
      const stores = JSON.stringify([{ name: 'default', consistency: 'quorum', policy: 'noeviction' }]);
      const environment = {
        HC_REPLICATION_FACTOR: '3',
        HC_STORES: stores,
      };
      const { storageNodes, gateways } = (cluster = await startCluster({ environment }));
      kubelet.serviceOf = (pod) => {
        if (componentOf(pod) === 'gateway') return gateways[0];
        return componentOf(pod) === 'storage-node' ? storageNodes[Number(pod.metadata.name.at(-1))] : undefined;
      };
      const [third, second, first] = podsOf('storage');
      const client = new Redis(gateways[0].ports.respPort, '127.0.0.1');
      const keys: string[] = [];
      const write = async (value: string): Promise<void> => {
        const key = `key:${keys.length}`;
        await eventually('the key is written', () => client.set(key, value), LIMIT_MS);
        keys.push(key);
      };
      let isUpdating = true;
      const keepWriting = async (): Promise<void> => {
        for (; isUpdating; await sleep(WRITE_PAUSE_MS)) await write('small');
      };
      try {
        // The third node returns with too little memory for the writes that it has missed.
        const lagging = storageNodes[2];
        await write('small');
        await lagging.terminate();
        while (keys.length < 50) await write('x'.repeat(500_000));
        lagging.configure({ HC_NODE_MEMORY_LIMIT: '16mb' });
        await lagging.start();
        await waitFor('only the third pod is unready', async () => {
          expect((await lagging.admin('/readyz')).status).toBe(200);
          expect((await lagging.admin('/readyz?check=caught-up')).body).toContain('has not caught up');
          expect(readyPods().filter((name) => name.includes('storage'))).toEqual([first, second]);
        });
        await budgetCounts('storage', 2);
        expect([await mayEvict(first), await mayEvict(second)]).toEqual([false, false]);

        lagging.configure({ HC_NODE_MEMORY_LIMIT: '256mb' });
        await Promise.all([keepWriting(), update('storage', ['--wait']).finally(() => (isUpdating = false))]);
        expect(removed().toSorted()).toEqual([first, second, third]);
        expect([removed()[0], kubelet.removals.flatMap(({ absent }) => absent)]).toEqual([third, []]);
        expect(await client.exists(keys)).toBe(keys.length);
      } finally {
        client.disconnect();
      }
    },
    3 * LIMIT_MS,
  );

  it(
    'keeps the gateways in the Service and lets them be evicted while partitions have no primary',
    async () => {
      const { storageNodes, gateways, nats } = cluster as HyperCacheCluster;
      const names = kubelet.pods.filter((pod) => componentOf(pod) === 'gateway').map(({ metadata }) => metadata.name);
      await Promise.all(storageNodes.slice(1).map((node) => node.kill()));
      await waitFor('a partition has no primary', async () =>
        expect((await gateways[0].admin('/readyz')).body).toContain('no reachable primary'),
      );
      const { status, body } = await gateways[0].admin('/readyz?check=serving');
      expect([status, JSON.parse(body).status]).toEqual([200, 'degraded']);
      await plane.call('POST', `${CORE}/pods/${names[0]}/eviction`, {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name: names[0] },
      });
      await waitFor('a new gateway has joined the Service', async () => {
        const { subsets } = await plane.call('GET', `${CORE}/endpoints/hypercache`);
        const serving = subsets[0].addresses.map(({ targetRef }: Manifest) => targetRef.name);
        expect(serving).toEqual(expect.arrayContaining([names[1], expect.not.stringMatching(names.join('|'))]));
      });

      // Gateways that cannot serve at all do not block a drain either.
      await nats.stop('SIGTERM');
      await budgetCounts('gateway', 0);
      expect(await mayEvict(names[1])).toBe(true);
      kubelet.serviceOf = () => undefined;
    },
    LIMIT_MS,
  );

  it(
    'applies the production values and those of a platform team to an existing release, which keeps its volumes',
    async () => {
      for (const [value, name] of ['high', 'highest'].entries())
        await plane.call('POST', '/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name }, value });
      const flags = ['--reset-then-reuse-values', `--values=${CHART}/values-production.yaml`];
      await helm('upgrade', CHART, flags, PLATFORM_VALUES);
      await waitFor('the last pod is replaced', () =>
        expect(podNamed('hypercache-storage-0').spec).toMatchObject({ serviceAccountName: 'hypercache', priority: 1 }),
      );
      await progressIs(FINISHED);
      const storage = (await sets()).find(({ metadata }) => metadata.name === 'hypercache-storage');
      expect(storage?.spec.volumeClaimTemplates[0].spec.resources.requests.storage).toBe('10Gi');
    },
    LIMIT_MS,
  );

  it(
    'rolls back to the 0.2.0 chart, whose pods Kubernetes then replaces',
    async () => {
      await helm('rollback', '1', ['--no-hooks']);
      await waitFor('the pods have their first probes', () => {
        for (const name of [...podsOf('coordinator'), ...podsOf('storage')])
          expect(podNamed(name).spec.containers[0].readinessProbe.httpGet.path).toBe('/readyz');
      });
    },
    LIMIT_MS,
  );
});
