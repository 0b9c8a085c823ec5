// A release of the chart on a real Kubernetes control plane, whose controllers and the chart's updater replace its pods.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { temporaryFolder } from '../support/hypercache.js';
import { findProgram } from '../support/prerequisites.js';
import { runProgram } from '../support/programs.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { ControlPlane } from './control-plane.js';
import type { Manifest } from './helm-chart.js';
import { Kubelet, readyConditionOf, type PodState } from './kubelet.js';

export const LIMIT_MS = 120_000;
const POLL_MS = 100;
export const NAMESPACE = 'cache';
export const CORE = `/api/v1/namespaces/${NAMESPACE}`;
export const CHART = join(ROOT, 'infra/helm');
export const FINISHED = 'all pods are up to date and ready';
export const MIN_READY_SECONDS = 2;

export const podsOf = (role: string, ordinals = [2, 1, 0]) =>
  ordinals.map((ordinal) => `hypercache-${role}-${ordinal}`);
export const oneAtATime = (names: string[]) => names.map((name) => ({ name, absent: [] }));

/** Starts a control plane for the tests of the calling suite. */
export function chartRelease() {
  const folder = temporaryFolder();
  const plane = new ControlPlane(folder);
  const kubelet = new Kubelet(plane, NAMESPACE, folder);
  let changes = 0;

  beforeAll(async () => {
    await plane.start();
    kubelet.start();
  }, 2 * LIMIT_MS);

  beforeEach(() => {
    kubelet.removals.length = 0;
    kubelet.skipsMinReady = true;
    holdPods([]);
  });

  afterAll(async () => {
    await kubelet.stop().finally(() => plane.stop());
    rmSync(folder, { recursive: true, force: true });
  }, LIMIT_MS);

  async function helm(command: string, target: string, flags: string[] = [], values?: object): Promise<void> {
    writeFileSync(join(folder, 'values.json'), JSON.stringify(values ?? {}));
    const args = [
      command,
      'hypercache',
      target,
      `--namespace=${NAMESPACE}`,
      ...flags,
      ...(values ? ['--values=values.json'] : []),
    ];
    const { code, output } = await runProgram([findProgram('helm').path, ...args], folder, {
      KUBECONFIG: plane.kubeconfig,
    });
    if (code !== 0) throw new Error(`${output}\nthe updater's last line: ${kubelet.progress}`);
  }

  async function install(chart: string, flags: string[] = []): Promise<void> {
    await helm('install', chart, ['--create-namespace', ...flags], {
      image: { repository: 'hypercache' },
      storage: { minReadySeconds: MIN_READY_SECONDS },
    });
  }

  /** The image tag of the next update. */
  const nextTag = () => `v${changes + 1}`;

  /** Changes the pod template of a role. */
  const update = (role: string, flags: string[] = []) =>
    helm('upgrade', CHART, ['--reset-then-reuse-values', '--no-hooks', ...flags], {
      [role]: { imageTag: `v${++changes}` },
      // The API server validates the backup job too.
      backup: { enabled: true, existingClaim: 'backups' },
    });

  const waitFor = (what: string, check: () => unknown) =>
    eventually(what, () => sleep(POLL_MS).then(check), LIMIT_MS / 2);
  const progressIs = (progress: string) => waitFor(progress, () => expect(kubelet.progress).toBe(progress));
  const removed = () => kubelet.removals.map(({ name }) => name);
  const readyPods = () => kubelet.pods.filter(readyConditionOf).map(({ metadata }) => metadata.name);
  const podNamed = (name: string) => kubelet.pods.find(({ metadata }) => metadata.name === name) as Manifest;
  const list = async (path: string): Promise<Manifest[]> => (await plane.call('GET', path)).items;
  const sets = () => list(`/apis/apps/v1/namespaces/${NAMESPACE}/statefulsets`);

  function holdPods(names: string[], state: PodState = 'unready'): void {
    kubelet.stateOf = ({ metadata }) => (names.includes(metadata.name) ? state : 'ready');
  }

  /** Makes an eviction request as `kubectl drain` does, and returns whether it would be allowed. */
  const mayEvict = (name: string): Promise<boolean> =>
    plane
      .call('POST', `${CORE}/pods/${name}/eviction?dryRun=All`, {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name },
      })
      .then(
        () => true,
        (error) => (error.message.includes('disruption budget') ? false : Promise.reject(error)),
      );

  const budgetCounts = (role: string, currentHealthy: number) =>
    waitFor(`the budget counts ${currentHealthy} ready pods`, async () => {
      const path = `/apis/policy/v1/namespaces/${NAMESPACE}/poddisruptionbudgets/hypercache-${role}`;
      expect((await plane.call('GET', path)).status).toMatchObject({ currentHealthy });
    });

  async function expectUpdateToWaitForUnreadyPod(role: string): Promise<void> {
    const [third, second, first] = podsOf(role);
    holdPods([first]);
    await budgetCounts(role, 2);
    await update(role);
    await until('the unready pod is replaced', () => removed().length > 0, LIMIT_MS / 2);
    await progressIs(`waiting for ${first}`);
    expect(removed()).toEqual([first]);
    expect([await mayEvict(third), await mayEvict(second), await mayEvict(first)]).toEqual([false, false, true]);
    holdPods([]);
    await progressIs(FINISHED);
    expect(kubelet.removals).toEqual(oneAtATime([first, third, second]));
  }

  return {
    folder,
    plane,
    kubelet,
    helm,
    install,
    nextTag,
    update,
    waitFor,
    progressIs,
    removed,
    readyPods,
    podNamed,
    list,
    sets,
    holdPods,
    mayEvict,
    budgetCounts,
    expectUpdateToWaitForUnreadyPod,
  };
}
