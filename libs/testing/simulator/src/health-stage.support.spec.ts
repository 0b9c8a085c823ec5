import { decodeEventNotice } from '#libs/control/cluster';
import { utf8Text } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import type { ClusterSettings } from './cluster-settings.js';
import { SimCluster } from './sim-cluster.js';

const BASE: Partial<ClusterSettings> = {
  gateways: 1,
  lateStorageNodes: 0,
  partitionCount: 8,
  heartbeatMs: 500,
  replicas: 3,
  consistency: 'QUORUM',
  storageSync: 'everysec',
};

const HEALTH_FIELD =
  /^hypercache_(health|slow_nodes|lagging_replicas|refusing_disks|down_nodes|missing_coordinators|split):(.+)$/gm;

/** A simulated cluster that records the warnings of its gateway and the events that nodes publish themselves. */
export class HealthStage {
  readonly cluster: SimCluster;
  readonly warnings: string[] = [];
  readonly notices: { readonly name: string; readonly fields: Readonly<Record<string, string>> }[] = [];
  /** Runs every 100 ms of {@link run}. */
  load: () => void = () => undefined;
  /** The node that is paused for the first 800 ms of each second. */
  frozen: string | undefined;
  private steps = 0;

  constructor(settings: Partial<ClusterSettings> = {}, seed = 1) {
    this.cluster = new SimCluster({
      seed,
      settings: { ...BASE, ...settings },
      onMachineTurn: () => undefined,
      onLogLine: ({ process, level, message }) => process === 'gw1' && level === 'WARN' && this.warnings.push(message),
    });
    this.cluster.network.onPublished = (_from, subject, payload) => {
      const notice = subject.includes('.ev.') ? decodeEventNotice(payload) : undefined;
      if (notice?.index === 0) this.notices.push(notice);
    };
    this.cluster.startAll();
    expect(this.cluster.runUntil(() => this.cluster.isReady)).toBe(true);
    this.run(1000);
  }

  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += 100) {
      if (this.frozen !== undefined && this.steps++ % 10 === 0) this.cluster.machine(this.frozen).process?.pause(800);
      this.load();
      this.cluster.queue.runFor(100);
    }
  }

  send(words: readonly string[], onReply: (reply: string) => void = () => undefined, via = 'gw1'): void {
    const { process, gateway } = this.cluster.machine(via);
    const options = { store: 'default', database: 0 };
    process?.enter(() =>
      gateway?.execute(encodeCommand(words), options, (bytes) => onReply(utf8Text(bytes, 0, bytes.length))),
    );
  }

  /** Makes the load write to every partition. */
  write(level = 'QUORUM', value = 'v'): void {
    this.load = () => {
      for (let i = 0; i < 16; i++) this.send(['CONSISTENCY', level, 'SET', `k${i}`, value]);
    };
  }

  clusterInfo(): string {
    let info = '';
    this.send(['CLUSTER', 'INFO'], (reply) => (info = reply));
    this.cluster.runUntil(() => info !== '');
    return info.replaceAll('\r', '');
  }

  /** The health fields of CLUSTER INFO that are not empty or 0. */
  health(): Record<string, string> {
    const fields = Array.from(this.clusterInfo().matchAll(HEALTH_FIELD), ([, name, value]) => [name, value]);
    return Object.fromEntries(fields.filter(([, value]) => value !== '0'));
  }

  /** The matching events, as `name nodeId`. */
  events(names: RegExp): string[] {
    return this.notices
      .filter(({ name }) => names.test(name))
      .map(({ name, fields }) => `${name} ${fields.nodeId ?? fields.observer}`);
  }
}
