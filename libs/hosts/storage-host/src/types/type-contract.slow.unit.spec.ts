// Every collection type, packed and as trees, behaves the same in every subsystem of a storage node.
import { randomBytes } from 'node:crypto';
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { EventReader } from '#libs/data/events';
import { groupOf } from '#libs/durability/replication';
import { PublicationsReader } from '#libs/protocol/wire';
import { MIB, SUBJECTS } from '../storage-bench.support.spec.js';
import { FeedFollower } from '../subscribers/change-feed/feed-follower.support.spec.js';
import { PARTITION } from './collections.support.spec.js';
import { CONTRACT_TYPES, ContractRig, NODES } from './contract-rig.support.spec.js';

const SIZES = { packed: 4, tree: 300 };
const GROUP = groupOf(PARTITION, 3);
const CASES = CONTRACT_TYPES.flatMap((type) =>
  Object.entries(SIZES).map(([form, elements]) => ({ name: type.name, type, form, elements })),
).filter(({ type, form }) => form === 'tree' || !type.isAlwaysLarge);

function checkpointsOf(rig, node) {
  return rig.host(node).persistence.log.checkpoints;
}

function linkTo(rig, node) {
  return rig.host(rig.primary).replication.links.links.get(node).link;
}

/** All nodes have the primary's state, and keep it through another change. */
function expectConverged(rig, nodes = NODES) {
  for (let round = 0; round < 2; round++) {
    const state = rig.state(rig.primary);
    expect(state).not.toBe('absent');
    for (const node of nodes) expect(rig.state(node)).toBe(state);
    rig.run(...rig.nextChange());
  }
  for (const node of nodes) {
    expect(rig.collections(node).frozenCount).toBe(0);
    const [counted, found] = rig.expiringHashes(node);
    expect(counted).toBe(found);
  }
}

function expectSameAfterRestart(rig, node) {
  const state = rig.state(node);
  rig.restart(node);
  expect(rig.state(node)).toBe(state);
}

/** Changes the last byte of the last element, which the first digest of a large collection does not cover. */
function corrupt(rig, node) {
  const entry = rig.entry(node);
  const cursor = rig.collections(node).cursor();
  let last;
  for (let on = cursor.open(entry); on; on = cursor.forward()) {
    const { keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength } = cursor.element;
    if (valueLength >= 240) last = [valueBuffer, valueOffset + valueLength - 20];
    else if (keyLength >= 240) last = [keyBuffer, keyOffset + keyLength - 20];
  }
  last[0][last[1]] ^= 1;
  if (!entry.isCompressed) return;
  // The view of a compressed entry shows a copy.
  const body = entry.buffer.slice(entry.bodyOffset, entry.bodyOffset + entry.bodyLength);
  last[0][last[1]] ^= 1;
  rig.store(node).engine.applySet(PARTITION, entry.version, body, 0, body.length);
}

function repair(rig) {
  const { repair: pass } = rig.host(rig.primary);
  pass.begin(undefined);
  rig.waitUntil(() => !pass.report.isRunning && NODES.slice(1).every((node) => linkTo(rig, node).hasCaughtUp(GROUP)));
  return pass.report.figures;
}

describe.each(CASES)('a $name in $form form', ({ type, form, elements }) => {
  const isTree = form === 'tree';
  const alone = (store = {}) => new ContractRig(type, elements, ['s1'], store);
  const replicated = (store = {}) => new ContractRig(type, elements, NODES, { replicas: 3, ...store });

  it('is restored from the log, and from a checkpoint that finishes under continuous writes', () => {
    const rig = alone();
    const { buffer, valueOffset } = rig.entry('s1');
    expect(rig.collections('s1').isLarge(buffer, valueOffset)).toBe(isTree);
    rig.run(...rig.nextChange());
    expectSameAfterRestart(rig, 's1');
    rig.lead('s1');

    const checkpoints = checkpointsOf(rig, 's1');
    expect(checkpoints.request()).toBe('begun');
    rig.writeUntil(() => checkpoints.stats(0).saves > 0);
    expect(rig.overlappingWrites > 1).toBe(isTree);
    expect(checkpoints.stats(0).checkpointBytes).toBeLessThan(1_000 + elements * 320 * (type.textCopies ?? 1));
    expectConverged(rig, ['s1']);
    expectSameAfterRestart(rig, 's1');
  });

  it('moves under continuous writes', () => {
    const rig = new ContractRig(type, elements, ['s1', 's2']);
    const { bench } = rig;
    bench.time.after(10, () => {
      bench.plan(PARTITION, { movingTo: 's2', moveId: 77 });
      bench.publishTable();
    });
    rig.writeUntil(() => !rig.host('s1').ownership.isServing(PARTITION));
    expect(rig.overlappingWrites > 5).toBe(isTree);
    const state = rig.state('s1');
    rig.lead('s2', { movingTo: undefined });
    expect([rig.state('s1'), rig.state('s2')]).toEqual(['absent', state]);
    rig.waitUntil(() => rig.collections('s1').usedBytes === 0);
    expectSameAfterRestart(rig, 's2');
  });

  it('reaches a replica in a snapshot under continuous writes, and survives a failover to it', () => {
    const rig = replicated();
    const link = linkTo(rig, 's2');
    rig.waitUntil(() => link.hasCaughtUp(GROUP));
    link.resendSnapshot(GROUP);
    rig.writeUntil(() => link.hasCaughtUp(GROUP));
    expect(rig.overlappingWrites > 5).toBe(isTree);
    expectConverged(rig);
    expect(link['catchUp'].snapshotsBegun).toBe(1);

    const state = rig.state('s1');
    rig.bench.kill('s1');
    expectSameAfterRestart(rig, 's2');
    rig.lead('s2');
    expect(rig.state('s2')).toBe(state);
    rig.start('s1');
    rig.run(...rig.nextChange());
    rig.lead('s2');
    rig.waitUntil(() => linkTo(rig, 's1').hasCaughtUp(GROUP));
    expectConverged(rig);
  });

  it('is repaired on a replica whose memory has changed', () => {
    const rig = replicated();
    expect(repair(rig)).toMatchObject({ compared: 1, different: 0 });
    corrupt(rig, 's3');
    expect(rig.state('s3')).not.toBe(rig.state('s1'));
    expect(repair(rig)).toMatchObject({ different: 1, healed: 1, unhealed: 0 });
    expectConverged(rig);
  });

  it('is copied and renamed on all replicas', () => {
    const rig = replicated();
    const other = `{${rig.key}}other`;
    rig.run(['copy', rig.key, other], ['del', rig.key], ['rename', other, rig.key]);
    expectConverged(rig);
    expectSameAfterRestart(rig, 's3');
    if (type.moduleType) expect(rig.run(['type', rig.key])).toEqual([`+${type.moduleType}\r\n`]);
  });

  it('is dumped, and restored on all replicas with the same elements', () => {
    const rig = replicated();
    const elementsOf = (node) => {
      const state = { ...JSON.parse(rig.state(node)), stamp: undefined };
      // The order of fields with the same expiry is not defined.
      return type.name === 'hash with field expiry' ? { ...state, elements: new Set(state.elements) } : state;
    };
    const before = elementsOf('s1');
    const [reply] = rig.run(['dump', rig.key]);
    const payload = latin1Bytes(reply.slice(reply.indexOf('\n') + 1, -2));
    expect(rig.run(['set', rig.key, 'other'], ['restore', rig.key, '0', payload, 'replace'])[1]).toBe('+OK\r\n');
    expect(elementsOf('s1')).toEqual(before);
    expectConverged(rig);
    expectSameAfterRestart(rig, 's3');
  });

  it('appears in the change feed and in keyspace notifications', () => {
    const rig = alone({ changes: 'keys' });
    const { bench, key } = rig;
    const follower = new FeedFollower(bench);
    rig.waitUntil(() => {
      follower.poll(['s1']);
      return follower.changes.length > 0;
    });
    expect(new Set(follower.keys)).toEqual(new Set([key]));
    follower.changes.length = 0;
    rig.host('s1').notifyKeyspaceEvents('KA', bench.network.bus());
    rig.run(...rig.nextChange(), ['del', key]);
    bench.time.advance(100);
    follower.poll(['s1']);
    expect(follower.keys).toEqual([key, key, key]);
    expect(follower.changes[2].cause).toBe('deleted');

    const names = [];
    const reader = new PublicationsReader();
    for (const frame of bench.network.payloadsOf(SUBJECTS.keyspaceEvents)) {
      reader.open(frame);
      while (reader.advance()) names.push(latin1Text(frame, reader.messageOffset, reader.messageLength));
    }
    expect(names).toEqual([...type.notifications, 'del']);
  });

  it('has records of format 5 only if it is a module type', () => {
    const rig = alone();
    const formats = new Set();
    rig.host('s1').onEvents = ({ writer, length }) => {
      const reader = new EventReader();
      for (reader.open(writer.buffer, 0, length); reader.advance();) formats.add(reader.format === 5);
    };
    rig.run(...rig.nextChange(), ['copy', rig.key, `{${rig.key}}other`]);
    expect([...formats]).toEqual([type.moduleType !== undefined]);
  });

  it('is announced under both keys when it is renamed', () => {
    const rig = alone();
    const { network } = rig.bench;
    rig.host('s1').notifyKeyspaceEvents('KA', network.bus());
    rig.run(['rename', rig.key, `{${rig.key}}other`]);
    rig.bench.time.advance(100);
    const names = [];
    const reader = new PublicationsReader();
    for (const frame of network.payloadsOf(SUBJECTS.keyspaceEvents)) {
      reader.open(frame);
      while (reader.advance()) names.push(latin1Text(frame, reader.messageOffset, reader.messageLength));
    }
    expect(names).toEqual(['rename_from', 'rename_to']);
  });

  it('counts towards the memory limit, and is evicted as a whole on all replicas', () => {
    const rig = replicated({ policy: 'lru', memoryLimitBytes: MIB / 2 });
    const usage = Number(
      rig
        .run({
          command: ['memory', 'usage', rig.key],
          partition: PARTITION,
          commandId: rig.bench.table.byName('memory|usage').id,
        })[0]
        .slice(1),
    );
    expect(usage).toBeGreaterThan(type.leastBytes?.(elements) ?? elements * 240);
    expect(usage).toBeLessThan(elements * 1_000);
    const value = randomBytes(20_000);
    for (let i = 0; i < 60 && rig.entry('s1').isPresent; i++) rig.run(['set', `{${rig.key}}${i}`, value]);
    expect(NODES.map((node) => rig.state(node))).toEqual(['absent', 'absent', 'absent']);
    expect(rig.store('s1').engine.usedBytes).toBeLessThanOrEqual(MIB / 2);
    rig.waitUntil(() => NODES.every((node) => rig.collections(node).usedBytes === 0));
  });
});
