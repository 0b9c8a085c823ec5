/** A primary with nothing to evict, because replicas of the other primaries' entries fill the store on its node. */
import type { TableStore } from '#libs/control/cluster';
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { MIB } from '../storage-bench.support.spec.js';
import { ask, execute, item } from '../transactions/transaction-requests.support.spec.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const OK = '+OK\r\n';
const VALUE = 'x'.repeat(5_000);
const VOLATILE = { policy: 'lru', evictionScope: 'volatile' } as const;

/** Each node leads the partition with its index. */
class Crowded extends ReplicatedBench {
  readonly gateways;
  private keys = 0;

  constructor(store: Partial<TableStore>) {
    super({}, { memoryLimitBytes: 2 * MIB, ...store });
    this.leadAll([...NODES, 's1']);
    this.gateways = NODES.map((node) => this.bench.gateway(node, 1, `to-${node}`));
  }

  newKey(partition: number): string {
    return `{${this.bench.keyIn(partition)}}${this.keys++}`;
  }

  /** The first two primaries fill the store, and its limit is halved. No time passes, so they have not evicted much yet. */
  crowd(): this {
    for (const partition of [0, 1]) {
      const writes = Array.from({ length: 2_500 }, () => ['set', this.newKey(partition), 'x'.repeat(300), 'ex', '500']);
      this.gateways[partition].post(...writes);
    }
    this.bench.network.settle();
    this.bench.stores = [{ ...this.bench.stores[0], memoryLimitBytes: MIB }];
    this.bench.publishTable();
    return this;
  }

  get memory() {
    return this.bench.hosts.get('s3')!.nodeStores.memory;
  }
}

describe.each([
  ['volatile-lru', VOLATILE],
  ['volatile-ttl', { policy: 'ttl-only' }],
  ['allkeys-lru', { policy: 'lru' }],
] as const)('a primary with nothing to evict under %s', (_name, store) => {
  const call = (rig: Crowded, ...words: string[]): string => rig.gateways[2].call(words)[0];

  it.each<[string, (rig: Crowded) => string, string]>([
    ['a short value', (rig) => call(rig, 'set', rig.newKey(2), 'x'), OK],
    ['a long value', (rig) => call(rig, 'set', rig.newKey(2), VALUE, 'ex', '500'), OK],
    ['several values', (rig) => call(rig, 'mset', rig.newKey(2), VALUE, rig.newKey(2), VALUE), OK],
    ['an element', (rig) => call(rig, 'zadd', rig.newKey(2), '1', 'member'), ':1\r\n'],
    ['a transaction', (rig) => ask(rig.gateways[2], 2, execute(item('set', rig.newKey(2), VALUE))), OK],
  ])('accepts %s, and the store returns to its limit', (_what, write, reply) => {
    const rig = new Crowded(store).crowd();
    expect(rig.memory.usedBytes).toBeGreaterThan(MIB);
    for (let i = 0; i < 10; i++) expect(write(rig)).toBe(reply);
    rig.wait(2_000);
    expect(rig.memory.usedBytes).toBeLessThanOrEqual(MIB);
  });

  it("never exceeds the node's limit", () => {
    const rig = new Crowded(store).crowd();
    const limitBytes = rig.memory.usedBytes + 1_000;
    rig.memory.configure(limitBytes, PRESSURE_LEVELS);
    expect(call(rig, 'set', rig.newKey(2), VALUE)).toMatch(/^-OOM command not allowed/);
    expect(rig.memory.usedBytes).toBeLessThanOrEqual(limitBytes);
  });
});

describe('entries without an expiry at one primary', () => {
  it('displace all entries with an expiry at the others, and are then refused at the limit', () => {
    const rig = new Crowded(VOLATILE).crowd();
    let accepted = 0;
    for (let i = 0; i < 300; i++) {
      const writes = Array.from({ length: 20 }, () => ['set', rig.newKey(2), 'x'.repeat(300)]);
      accepted += rig.gateways[2].call(...writes).filter((reply) => reply === OK).length;
      rig.wait(50);
    }
    expect(rig.entries('s3')).toBe(accepted);
    expect(rig.memory.usedBytes).toBeGreaterThan(0.9 * MIB);
    expect(rig.memory.usedBytes).toBeLessThanOrEqual(MIB);
  });
});
