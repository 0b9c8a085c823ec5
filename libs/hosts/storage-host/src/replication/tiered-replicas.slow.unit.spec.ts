/** A tiered store with three replicas. */
import { latin1Bytes } from '#libs/foundation/kernel';
import type { TableStore } from '#libs/control/cluster';
import { MIB } from '../storage-bench.support.spec.js';
import { keyOfId } from '../tier/stub.js';
import { entries, OK, text } from '../tier/tier-rig.support.spec.js';
import { NODES, ReplicatedBench } from './replicated-bench.support.spec.js';

const ALL = entries(250, 8_000);
const FIELDS = Array.from({ length: 200 }, (_, i) => [`f${i}`, 'v'.repeat(50)]).flat();

class Cluster extends ReplicatedBench {
  private gateways = 0;

  constructor(store: Partial<TableStore> = {}) {
    const persistence = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
    super({ persistence }, { engine: 'tiered', policy: 'lru', memoryLimitBytes: MIB, ...store }, 1);
    this.call('s1', 'hset', 'hash', ...FIELDS);
    for (const [key, value] of ALL) expect(this.call('s1', 'set', key, value)).toBe(OK);
    this.wait(100);
  }

  call(node: string, ...command: string[]): string {
    const gateway = this.bench.gateway(node, 100, `g${++this.gateways}`);
    gateway.post({ command });
    this.bench.network.settle();
    return gateway.replies[0]?.text;
  }

  store(node: string) {
    return this.bench.hosts.get(node)!.stores.get(0)!;
  }

  expectWhole(node: string, fields = 200): void {
    expect(ALL.filter(([key, value]) => this.call(node, 'get', key) !== text(value)).length).toBe(0);
    expect(this.call(node, 'hlen', 'hash')).toBe(`:${fields}\r\n`);
  }

  /** Damages a value on disk, and returns a function that tells whether it is intact. */
  damage(node: string, key: string): () => boolean {
    const store = this.store(node);
    const stub = store.tier!.stubOf(-store.find(0, 0, latin1Bytes(key)));
    this.opened.get(node)![0].apply([{ key: keyOfId(stub.id), value: new Uint8Array(stub.length) }], () => undefined);
    this.wait(25);
    const isIntact = (): boolean => store.tier!.disk.readNow(stub) !== undefined;
    expect(isIntact()).toBe(false);
    return isIntact;
  }

  repair() {
    const { repair } = this.bench.hosts.get('s1')!['replicated']!;
    repair.begin(undefined);
    this.wait(3_000);
    return repair.report.figures;
  }
}

describe('a tiered store with three replicas', () => {
  it('stays within its memory on each owner, and fails over', () => {
    const cluster = new Cluster();
    for (const node of NODES) expect(cluster.store(node).engine.usedBytes).toBeLessThanOrEqual(MIB);
    cluster.lead('s2');
    cluster.expectWhole('s2');
  });

  it('applies later records while it loads a collection for a change, and saves that change in a checkpoint', () => {
    const cluster = new Cluster();
    const replica = cluster.store('s2');
    cluster.opened.get('s2')![0].getMany = () => undefined;
    cluster.call('s1', 'hset', 'hash', 'new', '1');
    cluster.call('s1', 'expire', 'hash', '1000');
    cluster.call('s1', 'set', 'later', '1');
    cluster.bench.hosts.get('s2')!.persistence!.log.checkpoints.request();
    cluster.wait(500);
    expect([replica.tier!.deferred.byId.size, replica.count(0)]).toEqual([1, ALL.length + 2]);
    cluster.bench.kill('s2');
    cluster.start('s2');
    cluster.wait(500);
    cluster.lead('s2');
    cluster.expectWhole('s2', 201);
    expect(cluster.call('s2', 'ttl', 'hash')).toMatch(/^:99\d/);
  });

  it('sends values on disk in a snapshot', () => {
    const cluster = new Cluster();
    const { links } = cluster.bench.hosts.get('s1')!['replicated']!.replication;
    cluster.store('s3').discard(0);
    links.links.get('s3')!.link.resendSnapshot(cluster.store('s1').groupIn(0));
    cluster.wait(2_000);
    cluster.lead('s3');
    cluster.expectWhole('s3');
  });

  it('replaces a damaged value with that of a replica', () => {
    const cluster = new Cluster();
    const checks = ['key0', 'hash'].map((key) => cluster.damage('s1', key));
    cluster.damage('s2', 'key0');
    cluster.expectWhole('s1');
    expect(checks.map((isIntact) => isIntact())).toEqual([true, true]);
  });

  it('replaces a damaged collection that has changed since, once its node leads', () => {
    const cluster = new Cluster();
    cluster.damage('s2', 'hash');
    cluster.call('s1', 'hset', 'hash', 'new', '1');
    cluster.lead('s2');
    expect(cluster.call('s2', 'hlen', 'hash')).toBe(':201\r\n');
    cluster.expectWhole('s2', 201);
  });

  it('starts and copies a durable partition again if its log renames a damaged collection', () => {
    const cluster = new Cluster();
    cluster.bench.hosts.get('s2')!.persistence!.log.checkpoints.request();
    cluster.wait(500);
    const store = cluster.store('s2');
    const key = keyOfId(store.tier!.stubOf(-store.find(0, 0, latin1Bytes('hash'))).id);
    cluster.call('s1', 'rename', 'hash', 'renamed');
    cluster.opened.get('s2')![0].apply([{ key, value: undefined }], () => undefined);
    cluster.bench.stores = cluster.bench.stores.map((each) => ({ ...each, durable: true, consistency: 'quorum' }));
    cluster.bench.publishTable();
    cluster.wait(1_500);
    cluster.bench.kill('s2');
    cluster.start('s2');
    cluster.wait(3_000);
    cluster.lead('s2');
    expect(cluster.call('s2', 'hlen', 'renamed')).toBe(':200\r\n');
  });

  it('compares entries wherever each owner keeps them, and repairs missing and damaged ones', () => {
    const cluster = new Cluster();
    cluster.call('s1', 'mget', 'hash', 'key5', 'key6');
    expect(cluster.repair()).toMatchObject({ compared: ALL.length + 1, different: 0 });
    cluster.store('s2').tier!.forgetKey(0, 0, latin1Bytes('key1'), 0, 4);
    cluster.damage('s2', 'hash');
    expect(cluster.repair().healed).toBeGreaterThan(0);
    expect(cluster.repair()).toMatchObject({ compared: ALL.length + 1, different: 0 });
  });

  it('evicts the same entries on all owners at the disk limit', () => {
    const cluster = new Cluster({ maxDiskBytes: 0.75 * MIB });
    expect(cluster.store('s1').tier!.usedBytes).toBeLessThanOrEqual(0.75 * MIB);
    expect(cluster.repair()).toMatchObject({ compared: cluster.store('s2').count(0), different: 0 });
  });
});
