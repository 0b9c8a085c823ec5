/** Element events on replicas and in replay. */
import fc from 'fast-check';
import { EVENT_KINDS, EventReader } from '#libs/data/events';
import { DecodeError, latin1Bytes } from '#libs/foundation/kernel';
import { EventApplier } from '../keyspace/event-applier.js';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { StorageBench } from '../storage-bench.support.spec.js';
import { contents, storeOf } from './collections.support.spec.js';

const names = (from: number, count: number): string[] => Array.from({ length: count }, (_, i) => `f${from + i}`);
const hset = (key: string, from: number, count: number) => [
  'hset',
  key,
  ...names(from, count).flatMap((name) => [name, name]),
];

const range = fc.tuple(fc.nat(150), fc.integer({ min: 1, max: 200 }));
const command = fc.oneof(
  { weight: 3, arbitrary: range.map(([from, count]) => hset('k', from, count)) },
  range.map(([from, count]) => ['hdel', 'k', ...names(from, count)]),
  range.map(([from, count]) => ['hexpire', 'k', `${1_000 + from}`, 'fields', `${count}`, ...names(from, count)]),
  fc.constantFrom(['hincrby', 'k', 'n', '1'], ['hdel', 'k', ...names(20, 400)], ['del', 'k'], ['expire', 'k', '5000']),
);

/** A node with one partition, and the records of each command that it runs. */
function recordingNode() {
  const bench = new StorageBench(1);
  const host = bench.node('s1');
  bench.publishTable();
  const gateway = bench.gateway();
  const turns: Uint8Array[] = [];
  host.onEvents = ({ writer, length }) => turns.push(writer.buffer.slice(0, length));
  const applier = new EventApplier(host.nodeStores.pressured);
  const replay = (records: Uint8Array): void => {
    const reader = new EventReader();
    reader.open(records);
    while (reader.advance()) if (reader.kind !== EVENT_KINDS.epochStarted) applier.apply(storeOf(host), reader, 0);
  };
  return { host, gateway, turns, replay, store: storeOf(host) };
}

describe('element events', () => {
  it('lead to the same collection when replay starts before the state of a checkpoint', () => {
    const primary = recordingNode();
    const restarted = recordingNode();
    fc.assert(
      fc.property(fc.array(command, { minLength: 2, maxLength: 12 }), fc.nat(), fc.nat(), (commands, a, b) => {
        primary.gateway.call(['del', 'k']);
        restarted.gateway.call(['del', 'k']);
        primary.turns.length = 0;
        for (const each of commands) primary.gateway.call(each);
        const { turns } = primary;
        const checkpoint = a % (turns.length + 1);
        for (const records of [...turns.slice(0, checkpoint), ...turns.slice(b % (checkpoint + 1))])
          restarted.replay(records);
        const expected = primary.gateway.call(['exists', 'k']);
        expect(restarted.gateway.call(['exists', 'k'])).toEqual(expected);
        if (expected[0] === ':1\r\n')
          expect(contents(restarted.store, 'k', 0)).toEqual(contents(primary.store, 'k', 0));
      }),
      { numRuns: 40 },
    );
  });

  it('are applied or rejected when damaged, and leak no memory', () => {
    const { gateway, turns, replay, store } = recordingNode();
    gateway.call(hset('k', 0, 100));
    gateway.call(hset('k', 100, 40));
    gateway.call(['hexpire', 'k', '100', 'fields', '2', 'f1', 'f2']);
    const [created, changed] = turns.slice(-2);
    fc.assert(
      fc.property(fc.boolean(), fc.nat(), fc.nat(255), (isFirst, at, byte) => {
        const damaged = (isFirst ? created : changed).slice();
        damaged[24 + (at % (damaged.length - 24))] = byte;
        replay(created);
        try {
          replay(damaged);
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }),
      { numRuns: 200 },
    );
    store.entries.clear(0);
    while (store.engine.hasReleased) store.engine.reclaim(100);
    expect(store.engine.collections.usedBytes).toBe(0);
  });
});

describe('the replicas of a large collection', () => {
  function setUp() {
    const rig = new ReplicatedBench({}, {}, 1);
    const gateway = rig.bench.gateway('s1');
    const storeAt = (node: string) => storeOf(rig.bench.hosts.get(node));
    const snapshotsOf = (node: string) =>
      rig.bench.hosts.get(node)!.nodeStores.positions.snapshots[storeAt(node).groupIn(0)];
    const elementsAt = (node: string) => (contents(storeAt(node), 'k', 0) as { elements: unknown[] }).elements;
    return { rig, gateway, storeAt, snapshotsOf, elementsAt };
  }

  it('follow it through every form without a snapshot', () => {
    const { rig, gateway, snapshotsOf, elementsAt } = setUp();
    const snapshots = NODES.map(snapshotsOf);
    for (const each of fc.sample(command, { numRuns: 80, seed: 1 })) {
      gateway.call(each);
      rig.wait(25);
      expect(elementsAt('s2')).toEqual(elementsAt('s1'));
    }
    expect(NODES.map(snapshotsOf)).toEqual(snapshots);
  });

  it('request a snapshot when an event does not follow their stamp', () => {
    const { rig, gateway, storeAt, elementsAt } = setUp();
    gateway.call(hset('k', 0, 300));
    rig.wait(100);
    const { engine } = storeAt('s2');
    engine.applyRemove(0, engine.find(0, 0, latin1Bytes('k'), 0, 1));
    gateway.call(hset('k', 300, 1));
    rig.wait(5_000);
    expect(elementsAt('s2')).toHaveLength(301);
    expect(elementsAt('s2')).toEqual(elementsAt('s1'));
  });

  it('lose expired fields when the primary removes them, also after a failover', () => {
    const { rig, gateway, elementsAt } = setUp();
    gateway.call(hset('k', 0, 1_000), ['hpexpire', 'k', '3000', 'fields', '700', ...names(0, 700)]);
    gateway.call(['hpexpire', 'k', '6000', 'fields', '300', ...names(700, 300)]);
    rig.lead('s2');
    expect(NODES.map((node) => elementsAt(node).length)).toEqual([1_000, 1_000, 1_000]);
    rig.wait(3_000);
    expect(NODES.map((node) => elementsAt(node).length)).toEqual([300, 300, 300]);
    rig.wait(3_000);
    expect(NODES.map((node) => rig.entries(node))).toEqual([0, 0, 0]);
  });
});
