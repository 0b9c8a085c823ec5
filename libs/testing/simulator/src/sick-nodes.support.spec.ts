import type { ClusterSettings } from './cluster-settings.js';
import { HealthStage } from './health-stage.support.spec.js';
import { afflict, type Illness } from './illnesses.js';

export const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
export const TIMEOUT_MS = 120_000;

/** A cluster with production timing, whose clients increment counters 30 times a second. */
export class SickStage extends HealthStage {
  readonly errors: string[] = [];
  longestMs = 0;
  private readonly acknowledged = new Map<string, number>();
  private sent = 0;

  constructor(settings: Partial<ClusterSettings> = {}) {
    super({ hasProductionTiming: true, partitionCount: 8, isSafe: true, ...settings });
    this.run(4_000);
    this.load = () => {
      for (const delayMs of [0, 33, 67]) this.cluster.queue.after(delayMs, () => this.increment());
    };
    this.run(1_000);
  }

  get demotions(): string[] {
    return this.notices
      .filter(({ name }) => /^Node(Demoted|Reinstated)/.test(name))
      .map(({ name, fields }) => [name, ...Object.values(fields)].join(' '));
  }

  get table() {
    return this.cluster.invariants.durableTable!;
  }

  primariesOf(nodeId: string): number {
    return this.table.partitions.filter(({ primary }) => this.table.nodes[primary].nodeId === nodeId).length;
  }

  afflict(nodeId: string, illness: Illness, forMs: number): void {
    afflict(this.cluster, this.cluster.machine(nodeId), illness, forMs);
  }

  /** Returns the longest wait among the replies that arrive in this time. */
  longestIn(ms: number): number {
    this.longestMs = 0;
    this.run(ms);
    return this.longestMs;
  }

  expectNoLoss(): void {
    this.load = () => undefined;
    this.run(1_000);
    const values = new Map<string, number>();
    for (const key of KEYS) this.send(['GET', key], (reply) => values.set(key, Number(reply.split('\r\n')[1])));
    this.cluster.runUntil(() => values.size === KEYS.length);
    expect([...this.errors, ...this.cluster.findings]).toEqual([]);
    expect(values).toEqual(this.acknowledged);
    expect([...values.values()].reduce((sum, value) => sum + value)).toBe(this.sent);
  }

  private increment(): void {
    const { queue } = this.cluster;
    const [key, sentAtMs] = [KEYS[this.sent++ % KEYS.length], queue.nowMs];
    this.send(['INCR', key], (reply) => {
      this.longestMs = Math.max(this.longestMs, queue.nowMs - sentAtMs);
      if (reply.startsWith('-')) this.errors.push(reply);
      else this.acknowledged.set(key, (this.acknowledged.get(key) ?? 0) + 1);
    });
  }
}

export function testDemotions(consistency: ClusterSettings['consistency']): void {
  it.each<[Illness, string]>([
    ['slow-disk', 'slow-disk'],
    ['stutter', 'slow-processor'],
    ['slow-link', 'slow-link'],
    ['hung-syncs', 'overdue-sync'],
  ])(
    'gives up its primaries with %s, and loses no write',
    (illness, reason) => {
      const stage = new SickStage({ consistency });
      stage.afflict('st2', illness, 30_000);
      stage.run(11_000);
      expect(stage.longestIn(2_000)).toBeLessThan(20);
      expect(stage.demotions).toEqual([`NodeDemoted st2 ${reason}`]);
      expect(stage.primariesOf('st2')).toBe(0);
      expect(stage.cluster.leader?.coordinator?.counters.failovers).toBe(0);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );
}

export function testBadLinks(illnesses: Illness[]): void {
  it.each<Illness>(illnesses)(
    'loses no write at QUORUM with %s',
    (illness) => {
      const stage = new SickStage();
      stage.afflict('st2', illness, 6_000);
      stage.run(12_000);
      stage.expectNoLoss();
    },
    TIMEOUT_MS,
  );
}
