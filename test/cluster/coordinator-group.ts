// A cluster with three coordinators, and what their metrics say about the group.
import { withRaw } from '../client-cases/target.js';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { downAfter, LATE_ELECTIONS } from '../support/patience.js';
import type { Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';

/** Beside other specs, a leader may get no CPU for seconds, and would by default be replaced after 150 ms. */
const PATIENT = { ...downAfter(), ...LATE_ELECTIONS };

export async function metric(service: ServiceProcess, name: string): Promise<number> {
  const { body } = await service.admin('/metrics');
  return Number(new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)$`, 'm').exec(body)?.[1]);
}

export class CoordinatorGroup {
  cluster: HyperCacheCluster;

  async start(): Promise<void> {
    this.cluster = await startCluster({ coordinators: 3, storageNodes: 2, gateways: 1, environment: PATIENT });
  }

  run(...words: string[]): Promise<Printable> {
    return withRaw(this.cluster.gateways[0].ports.respPort, (raw) => raw.run(...words));
  }

  running(): ServiceProcess[] {
    return this.cluster.coordinators.filter((service) => service.running);
  }

  async leader(): Promise<ServiceProcess> {
    const found: ServiceProcess[] = [];
    await until('one coordinator leads', async () => {
      found.length = 0;
      for (const service of this.running())
        if ((await metric(service, 'hypercache_raft_is_leader')) === 1) found.push(service);
      return found.length === 1;
    });
    return found[0];
  }

  /** Waits until all running coordinators have applied the same index. */
  async allHaveApplied(): Promise<void> {
    await eventually('every coordinator has applied what the leader has', async () => {
      const indexes = await Promise.all(
        this.running().map((service) => metric(service, 'hypercache_raft_applied_index')),
      );
      expect(new Set(indexes).size).toBe(1);
    });
  }

  /** Until then, the group cannot survive the loss of a member. */
  async allVote(): Promise<void> {
    await eventually('all three vote', async () => {
      expect(await metric(await this.leader(), 'hypercache_raft_voters')).toBe(3);
    });
  }
}
