// All coordinators lose their folders, and are rebuilt from the storage nodes.
import { storeFromPreset } from '#libs/control/cluster';
import { get, set } from './client-command.js';
import { simulateCluster } from './cluster/cluster-run.js';
import { CLUSTER_SUITE } from './cluster/cluster-suite.js';
import { loseCoordinators, requestRecovery } from './cluster/coordinator-loss.js';
import { Stage } from './stage.js';

const NODES = ['st1', 'st2', 'st3'];
const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
const SETTINGS = {
  coordinators: 3,
  storageNodes: 3,
  lateStorageNodes: 1,
  gateways: 1,
  partitionCount: 4,
  replicas: 3,
  consistency: 'QUORUM',
  storageSync: 'always',
} as const;

class World extends Stage {
  constructor() {
    super(1, SETTINGS);
    this.form();
    this.wait(1_000);
    const client = this.client();
    for (const key of KEYS) this.demandOk(this.ask(client, set(key, key)), key);
  }

  get table() {
    return this.cluster.leader?.coordinator.clusterTable();
  }

  wait(ms = 3_000) {
    this.cluster.runUntil(() => false, ms);
  }

  crash(...names: string[]) {
    for (const name of names) this.cluster.crash(name, 'lost');
  }

  start(...names: string[]) {
    for (const name of names) this.cluster.machine(name).start();
    this.wait();
  }

  lose() {
    loseCoordinators(this.cluster);
    this.wait();
  }

  recover(request = {}) {
    let reply;
    requestRecovery(this.cluster, { lost: [], isConfirmed: true, ...request }, (given) => (reply = given));
    this.cluster.runUntil(() => reply !== undefined, 30_000);
    return reply;
  }

  change(change) {
    const { process, gateway } = this.cluster.machine('gw1');
    let outcome;
    process.enter(() => gateway.change([change], (given) => (outcome = given)));
    this.cluster.runUntil(() => outcome !== undefined);
    expect(outcome.ok).toBe(true);
  }

  expectData() {
    this.wait(5_000);
    const client = this.client();
    for (const key of KEYS) {
      this.demandOk(this.ask(client, get(key)), key, key);
      this.demandOk(this.ask(client, set(key, key)), key);
    }
    expect(this.verify()).toEqual([]);
  }
}

const refusal = (text: string) => ({ ok: false, text: expect.stringContaining(text) });
const creation = (name: string) => ({
  type: 'CreateStore',
  definition: storeFromPreset('general', { name, replicas: 3 }),
});

describe('the recovery of coordinators', () => {
  it('shows its plan, keeps the data, and allows a failover', () => {
    const world = new World();
    world.lose();
    expect(world.cluster.machine('co2').coordinator.trouble).toContain('hypercache recover');
    expect(world.recover({ isConfirmed: false })).toEqual({ ok: true, text: expect.stringContaining('st3 (table') });
    expect([world.table, world.cluster.machine('st1').storageNode.member.fence]).toEqual([undefined, 0]);
    expect(world.recover().ok).toBe(true);
    world.expectData();
    world.crash('st1', 'co1');
    world.expectData();
  });

  it('reads the tables from disk, and dissolves a group that the empty coordinators founded first', () => {
    const world = new World();
    world.change(creation('kept'));
    world.change(creation('dropped'));
    world.change({ type: 'DropStore', name: 'dropped' });
    world.wait(500);
    const { stores, lastStoreId } = world.table;
    world.crash(...NODES, 'gw1');
    world.lose();
    expect(world.cluster.leader).toBeDefined();
    world.start(...NODES, 'gw1');
    world.start('st4');
    expect(world.table).toBeUndefined();
    expect(world.recover().ok).toBe(true);
    world.expectData();
    expect(world.table.stores).toEqual(stores);
    world.change(creation('new'));
    expect(world.table.stores.at(-1).id).toBe(lastStoreId + 1);
  });

  it.each([
    ['stop', 100, 0],
    ['start', 0, 900],
  ])('keeps all replicas if the storage nodes %s one after the other', (_, stopGapMs, startGapMs) => {
    const world = new World();
    const { cluster } = world;
    for (const name of NODES.slice(0, 2)) cluster.drainAndStop(name);
    world.wait(stopGapMs);
    cluster.drainAndStop('st3');
    world.wait();
    world.lose();
    world.start(...NODES);
    expect(world.recover().ok).toBe(true);
    cluster.crash('st1');
    const lacksOwner = () => world.table?.partitions.some(({ owners }) => owners.length < 3) === true;
    expect(cluster.runUntil(lacksOwner, startGapMs)).toBe(false);
    cluster.machine('st1').start();
    expect(cluster.runUntil(lacksOwner, 3_000)).toBe(false);
    world.expectData();
  });

  it('needs every storage node that is not named as lost', () => {
    const world = new World();
    world.crash('st3');
    world.lose();
    expect(world.recover()).toEqual(refusal('cannot read these storage nodes: st3'));
    expect(world.recover({ lost: ['st2', 'st3'] })).toEqual(refusal('"st2" is running'));
    expect(world.recover({ lost: ['st9'] })).toEqual(refusal('no storage node "st9"'));
    expect(world.recover({ lost: ['st3'] }).ok).toBe(true);
    world.expectData();
    world.start('st3');
    world.expectData();
  });

  it('refuses while the coordinators have a quorum, or may have one', () => {
    const world = new World();
    expect(world.recover()).toEqual(refusal('have a quorum'));
    world.crash('co1');
    world.cluster.machine('co1').storage.restore(new Map());
    world.start('co1');
    expect(world.recover()).toEqual(refusal('have a quorum'));
    expect(world.cluster.machine('co1').coordinator.trouble).not.toContain('hypercache recover');
    world.crash('co2');
    world.wait();
    expect(world.recover()).toEqual(refusal('"co3" still has its data'));
    world.crash('co3');
    world.wait();
    expect(world.recover()).toEqual(refusal('"co2" is not running'));
  });

  it('fences the old coordinators, also if it is interrupted, and can be repeated', () => {
    const world = new World();
    const { cluster } = world;
    const old = cluster.of('coordinator').map((machine) => [machine, machine.storage.copy()] as const);
    world.lose();
    requestRecovery(cluster, { lost: [], isConfirmed: true }, () => undefined);
    const isFenced = (name: string) => cluster.machine(name).storageNode.persistence.fence > 0;
    expect(cluster.runUntil(() => NODES.every(isFenced))).toBe(true);
    world.crash(...cluster.machines.keys());
    for (const [machine, copy] of old) machine.storage.restore(copy);
    world.start('co1', 'co2', 'co3');
    expect(world.table).toBeDefined();
    world.start(...NODES, 'gw1');
    expect(world.table).toBeUndefined();
    expect(NODES.filter((name) => cluster.machine(name).storageNode.routing)).toEqual([]);
    world.lose();
    expect(world.recover().ok).toBe(true);
    world.expectData();
  });

  it.each([1, 3])(
    'works under other faults, with %i replicas',
    (copies) => {
      const plan = Array.from({ length: 300 }, (_, i) => CLUSTER_SUITE.draw(i + 1, { seconds: 10, copies: 0 })).find(
        (each) => each.copies === copies && each.steps.some(({ kind }) => kind === 'lose-coordinators'),
      );
      const { problem, operations } = simulateCluster(plan);
      expect(problem).toBeUndefined();
      expect(operations).toBeGreaterThan(0);
    },
    120_000,
  );
});
