// Schedules a namespace's pods, reports their status and ends them. The updater runs as a local process, with the files and the
// service account of its pod. Other pods run nothing, unless the spec gives them a service.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../support/free-port.js';
import { startProgram, type Program } from '../support/programs.js';
import type { ServiceProcess } from '../support/service-process.js';
import type { ControlPlane } from './control-plane.js';
import type { Manifest } from './helm-chart.js';

const SYNC_MS = 200;
const HOUR_MS = 3_600_000;

export type PodState = 'ready' | 'unready' | 'crashing';

export const componentOf = (pod: Manifest): string => pod.metadata.labels['app.kubernetes.io/component'];
export const readyConditionOf = (pod: Manifest): Manifest | undefined =>
  pod.status.conditions?.find(({ type, status }: Manifest) => type === 'Ready' && status === 'True');

const isMember = (pod: Manifest): boolean => pod.metadata.ownerReferences[0].kind === 'StatefulSet';

export class Kubelet {
  /** The state of a pod without a process. */
  stateOf: (pod: Manifest) => PodState = () => 'ready';
  /** The service that a pod runs. It answers the pod's readiness probe, and restarts when the pod is replaced. */
  serviceOf: (pod: Manifest) => ServiceProcess | undefined = () => undefined;
  /** Whether pods are reported as ready for an hour already, so that nothing waits for `minReadySeconds`. */
  skipsMinReady = true;
  /** The pods of StatefulSets that were removed, each with the others that were terminating then, or not ready yet. */
  readonly removals: { readonly name: string; readonly absent: string[] }[] = [];
  pods: Manifest[] = [];
  private readonly podsPath: string;
  /** By the UID of their pods. */
  private readonly updaters = new Map<string, { program: Program; port: number }>();
  private readonly reported = new Map<string, string>();
  private readonly endings = new Map<string, Promise<void>>();
  /** The UIDs of the pods that have been ready. */
  private readonly started = new Set<string>();
  private loop: Promise<void> | undefined;
  private isStopped = false;

  constructor(
    private readonly plane: ControlPlane,
    private readonly namespace: string,
    private readonly folder: string,
  ) {
    this.podsPath = `/api/v1/namespaces/${namespace}/pods`;
  }

  start(): void {
    this.loop = (async () => {
      for (; !this.isStopped; await sleep(SYNC_MS)) await this.sync();
    })();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.loop;
    await Promise.allSettled([
      ...this.endings.values(),
      ...[...this.updaters.values()].map(({ program }) => program.stop()),
    ]);
  }

  /** The last line that the newest updater has printed. */
  get progress(): string | undefined {
    return [...this.updaters.values()].at(-1)?.program.output().trimEnd().split('\n').at(-1);
  }

  private async sync(): Promise<void> {
    this.pods = (await this.plane.call('GET', this.podsPath)).items;
    for (const pod of this.pods) {
      const { name, uid, deletionTimestamp } = pod.metadata;
      if (deletionTimestamp !== undefined) {
        if (!this.endings.has(uid)) this.endings.set(uid, this.end(pod));
        continue;
      }
      const binding = { metadata: { name, uid }, target: { kind: 'Node', name: 'node' } };
      if (pod.spec.nodeName === undefined) await this.change(pod, 'POST', '/binding', binding);
      await this.report(pod);
    }
  }

  /** Stops the process of a terminating pod, and then removes the pod. Its service starts again for the successor. */
  private async end(pod: Manifest): Promise<void> {
    const { name, uid } = pod.metadata;
    const service = isMember(pod) ? this.serviceOf(pod) : undefined;
    const isAbsent = ({ metadata }: Manifest): boolean =>
      metadata.deletionTimestamp !== undefined || !this.started.has(metadata.uid);
    const absent = this.pods.filter((other) => other !== pod && isMember(other) && isAbsent(other));
    if (isMember(pod)) this.removals.push({ name, absent: absent.map(({ metadata }) => metadata.name) });
    await Promise.all([this.updaters.get(uid)?.program.stop('SIGTERM'), service?.terminate()]);
    await this.change(pod, 'DELETE', '', { gracePeriodSeconds: 0, preconditions: { uid } });
    await service?.start();
  }

  /** Ignores that the pod may have been removed or replaced since it was listed. */
  private async change({ metadata }: Manifest, method: string, suffix: string, body: object): Promise<void> {
    await this.plane.call(method, `${this.podsPath}/${metadata.name}${suffix}`, body).catch((error) => {
      if (!/^(404|409)|metadata\.uid/.test(error.message)) throw error;
    });
  }

  private async probe(pod: Manifest): Promise<PodState> {
    const { path } = pod.spec.containers[0].readinessProbe.httpGet;
    const service = this.serviceOf(pod);
    let reply: Promise<{ readonly status: number }>;
    if (componentOf(pod) === 'updater')
      reply = fetch(`http://127.0.0.1:${await this.updaterPort(pod)}${path}`, { method: 'HEAD' });
    else if (service === undefined) return this.stateOf(pod);
    else reply = service.admin(path);
    return (await reply.catch(() => undefined))?.status === 200 ? 'ready' : 'unready';
  }

  private async report(pod: Manifest): Promise<void> {
    const { uid, ownerReferences } = pod.metadata;
    const state = ownerReferences[0].kind === 'Job' ? 'succeeded' : await this.probe(pod);
    if (this.reported.get(uid) === state) return;
    this.reported.set(uid, state);
    const ready = state === 'ready';
    if (ready) this.started.add(uid);
    const lastTransitionTime = new Date(Date.now() - (this.skipsMinReady ? HOUR_MS : 0)).toISOString();
    const [{ name: container, image }] = pod.spec.containers;
    const states = {
      ready: { running: {} },
      unready: { running: {} },
      crashing: { waiting: { reason: 'CrashLoopBackOff' } },
      succeeded: { terminated: { exitCode: 0 } },
    };
    const status = {
      phase: state === 'succeeded' ? 'Succeeded' : 'Running',
      // An address for documentation. Nothing connects to it.
      podIP: pod.status.podIP ?? `192.0.2.${1 + (this.reported.size % 250)}`,
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime }],
      containerStatuses: [{ name: container, image, imageID: '', restartCount: 0, ready, state: states[state] }],
    };
    await this.change(pod, 'PATCH', '/status', { metadata: { uid }, status });
  }

  /** Starts the pod's updater if necessary. */
  private async updaterPort({ metadata, spec }: Manifest): Promise<number> {
    const known = this.updaters.get(metadata.uid);
    if (known !== undefined) return known.port;
    const [{ command, args, volumeMounts }] = spec.containers;
    const root = join(this.folder, metadata.uid);
    for (const { name, mountPath } of volumeMounts) {
      const volume = spec.volumes.find((each: Manifest) => each.name === name);
      mkdirSync(root + mountPath, { recursive: true });
      for (const source of volume.projected?.sources ?? [volume]) {
        const files = await this.filesOf(source, spec.serviceAccountName);
        for (const [file, content] of Object.entries(files)) writeFileSync(join(root, mountPath, file), content);
      }
    }
    const port = await freePort();
    const words = [...command.slice(1), ...args].map((word) => word.replace('/etc/hypercache', `${root}$&`));
    const env = { KUBERNETES_SERVICE_HOST: this.plane.host, KUBERNETES_SERVICE_PORT: String(this.plane.port) };
    const program = startProgram([process.execPath, ...words, '--host=127.0.0.1', `--port=${port}`], root, env);
    this.updaters.set(metadata.uid, { program, port });
    return port;
  }

  private async filesOf(
    { configMap, emptyDir, serviceAccountToken }: Manifest,
    account: string,
  ): Promise<Record<string, string>> {
    const path = `/api/v1/namespaces/${this.namespace}`;
    if (emptyDir !== undefined) return {};
    if (configMap !== undefined) return (await this.plane.call('GET', `${path}/configmaps/${configMap.name}`)).data;
    const { status } = await this.plane.call('POST', `${path}/serviceaccounts/${account}/token`, { spec: {} });
    return { [serviceAccountToken.path]: status.token };
  }
}
