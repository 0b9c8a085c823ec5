// Runs the services of a shipped deployment as local processes. Only the number of partitions differs, and the cluster forms
// as soon as its storage nodes have joined.
import { rmSync } from 'node:fs';
import { ensureBuilt, FEW_PARTITIONS, temporaryFolder } from '../support/hypercache.js';
import { logIn, usersConfig, withoutPorts } from '../support/nats-users.js';
import { printable, type Printable, RawConnection, type Word } from '../support/raw-connection.js';
import { type Role, ServiceProcess } from '../support/service-process.js';
import { readText } from '../support/source-tree.js';
import { untilReady } from '../support/until.js';
import type { ShippedService } from './shipped-settings.js';

/** Longer than `limits.max_pause_ms`, for which a request may wait for a failover. */
const REPLY_LIMIT_MS = 90_000;
const HEALTHY = ['coordinators:ok', 'copies_possible:3', 'under_replicated:0', 'changing_owners:0', 'lagging:0'];

export type Send = (...words: Word[]) => Promise<Printable>;

export const isError = (reply: Printable): boolean => typeof reply === 'string' && /^-[A-Z]/.test(reply);

export class ShippedCluster {
  readonly services: readonly ServiceProcess[];
  /** The configuration that the deployment gives its NATS servers. */
  readonly natsConfig: string;
  readonly password: string | undefined;
  private readonly folder = temporaryFolder();
  private readonly connections: RawConnection[] = [];

  constructor(shipped: readonly ShippedService[]) {
    ensureBuilt();
    const hasLogins = shipped.some(({ environment }) => 'HC_NATS_USER' in environment);
    this.natsConfig = hasLogins ? usersConfig() : withoutPorts(readText('infra/nats/nats.conf'));
    this.password = shipped.find(({ role }) => role === 'gateway')?.environment['HC_PASSWORD'] || undefined;
    const storageNodes = shipped.filter(({ role }) => role === 'storage-node').length;
    // An empty variable restores the default that ServiceProcess overrides.
    const own = { ...FEW_PARTITIONS, HC_EXPECTED_STORAGE_NODES: String(storageNodes), HC_CLUSTER_GATHER_QUEUES: '' };
    this.services = shipped.map(({ role, id, environment, flags }) => {
      const service = new ServiceProcess(role, id, this.folder, { ...environment, ...own }, flags);
      service.skipsFirstCollection = true;
      return hasLogins ? logIn(service) : service;
    });
  }

  all(role: Role): ServiceProcess[] {
    return this.services.filter((service) => service.role === role);
  }

  /** Opens a connection, which is closed with the cluster. Commands may be pipelined. */
  async connect(gateway = this.all('gateway')[0]): Promise<Send> {
    const raw = await RawConnection.open(gateway.ports.respPort);
    this.connections.push(raw);
    let last: Promise<Printable> = Promise.resolve(null);
    const send: Send = (...words) => {
      raw.send(...words);
      return (last = last.then(async () => printable(await raw.reply(REPLY_LIMIT_MS))));
    };
    if (this.password !== undefined) expect(await send('AUTH', this.password)).toBe('OK');
    return send;
  }

  /** Waits until every gateway sees all storage nodes, and three current replicas of every partition. */
  async whenHealthy(): Promise<void> {
    for (const gateway of this.all('gateway')) {
      const send = await this.connect(gateway);
      await untilReady(`${gateway.id} reports a healthy cluster`, async () => {
        const info = String(await send('CLUSTER', 'INFO'));
        return [...HEALTHY, 'cluster_state:ok', 'down_nodes:'].every((field) => info.includes(`${field}\r\n`));
      });
    }
  }

  async stop(): Promise<void> {
    for (const raw of this.connections) raw.close();
    await Promise.all(this.services.map((service) => service.kill()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
