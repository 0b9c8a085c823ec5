// RENAME and MOVE of a large collection within its partition.
import { EVENT_KINDS, EventReader, isJoinedToNext } from '#libs/data/events';
import { latin1Bytes } from '#libs/foundation/kernel';
import { MIB } from '../storage-bench.support.spec.js';
import { ask, execute, item, run } from '../transactions/transaction-requests.support.spec.js';
import { contents, PARTITION } from './collections.support.spec.js';
import { CONTRACT_TYPES, ContractRig, NODES } from './contract-rig.support.spec.js';

const [HASH] = CONTRACT_TYPES;
const { collectionRelinked, collectionUnit, entryRemoved } = EVENT_KINDS;

function recordsOf(rig: ContractRig) {
  const records: { kind: number; format: number; isJoined: boolean }[] = [];
  rig.host('s1').onEvents = ({ writer, length }) => {
    const reader = new EventReader();
    for (reader.open(writer.buffer, 0, length); reader.advance();) {
      records.push({ kind: reader.kind, format: reader.format, isJoined: isJoinedToNext(reader) });
    }
  };
  return records;
}

const valueOf = (rig: ContractRig, node: string, key: string) => ({
  ...(contents(rig.store(node), key) as object),
  version: 0,
});

function usedBytes(rig: ContractRig, node: string): number {
  const { engine } = rig.store(node);
  while (engine.hasReleased) engine.reclaim(8);
  return engine.collections.usedBytes;
}

describe('a relink', () => {
  it.each(CONTRACT_TYPES)('moves a $name on all owners and in replay, with two short records', (type) => {
    const rig = new ContractRig(type, 150, NODES, { replicas: 3 });
    const target = `{${rig.key}}new`;
    rig.fill(target);
    rig.run(['pexpireat', rig.key, '4000000000000']);
    const before = valueOf(rig, 's1', rig.key);
    const records = recordsOf(rig);
    rig.run(['rename', rig.key, target]);
    expect(records).toEqual([
      { kind: collectionRelinked, format: 5, isJoined: true },
      { kind: entryRemoved, format: 2, isJoined: false },
    ]);
    for (const node of NODES) expect(valueOf(rig, node, target)).toEqual(before);
    rig.run(['move', target, '3'], { command: ['rename', target, rig.key], database: 3 });
    rig.run({ command: ['move', rig.key, '0'], database: 3 }, ...rig.nextChange());
    rig.restart('s3');
    for (const node of NODES) {
      expect(rig.state(node)).toBe(rig.state('s1'));
      expect(rig.store(node).count(PARTITION)).toBe(1);
    }
    expect(records.filter(({ kind }) => kind === collectionRelinked)).toHaveLength(4);
    rig.run(['del', rig.key]);
    expect([usedBytes(rig, 's1'), usedBytes(rig, 's2')]).toEqual([0, 0]);
  });

  it('needs no memory for a second copy', () => {
    const rig = new ContractRig(HASH, 100, ['s1'], { policy: 'noeviction', memoryLimitBytes: MIB });
    for (let i = 1; i < 24; i++) rig.fill();
    expect(usedBytes(rig, 's1')).toBeGreaterThan(MIB / 2);
    expect(rig.run(['rename', rig.key, `{${rig.key}}new`], ['hlen', `{${rig.key}}new`])[1]).toBe(':2400\r\n');
  });

  it('is undone with its transaction, and kept otherwise', () => {
    const rig = new ContractRig(HASH, 400, ['s1']);
    const [gateway, target] = [rig.bench.gateway('s1', 1, 'other'), `{${rig.key}}new`];
    rig.fill(target);
    const state = () => [rig.state('s1'), rig.state('s1', target), usedBytes(rig, 's1')];
    const before = state();
    const items = [
      item('rename', rig.key, target),
      item('hdel', target, 'f1'),
      item('rename', target, rig.key),
      item('rename', rig.key, target),
    ];
    expect(ask(gateway, PARTITION, execute(...items, item('dbsize')))).toBe('spans');
    expect(state()).toEqual(before);
    const records = recordsOf(rig);
    expect(ask(gateway, PARTITION, execute(...items, item('hlen', target)))).toMatch(/:399\r\n$/);
    expect(records.filter(({ kind }) => kind === collectionRelinked)).toHaveLength(3);
    const after = rig.state('s1', target);
    rig.restart('s1');
    expect([rig.state('s1'), rig.state('s1', target)]).toEqual(['absent', after]);
  });

  it('is not used in a draft, which may be committed during a copy', () => {
    const rig = new ContractRig(HASH, 150, ['s1']);
    const [gateway, target] = [rig.bench.gateway('s1', 1, 'other'), `{${rig.key}}new`];
    const records = recordsOf(rig);
    ask(gateway, PARTITION, run('t', 0, item('rename', rig.key, target)));
    expect(ask(gateway, PARTITION, { kind: 'commit', id: 't', step: 1, participants: [] })).toBe('done');
    expect(new Set(records.map(({ kind }) => kind))).toEqual(new Set([collectionUnit, entryRemoved]));
    rig.run(['rename', target, rig.key]);
    expect(records.at(-2)?.kind).toBe(collectionRelinked);
  });

  it.each([0, 1])('fails a WATCH of key %i', (index) => {
    const rig = new ContractRig(HASH, 150, ['s1']);
    const [gateway, keys] = [rig.bench.gateway('s1', 1, 'other'), [rig.key, `{${rig.key}}new`]];
    const key = latin1Bytes(keys[index]);
    const [, token] = ask(gateway, PARTITION, { kind: 'watch', database: 0, keys: [key] }).split('\r\n');
    rig.run(['rename', ...keys]);
    expect(ask(gateway, PARTITION, execute({ kind: 'watch', database: 0, key, token }))).toBe('watch-failed');
  });

  it('makes a replica that lacks the source fetch a snapshot', () => {
    const rig = new ContractRig(HASH, 150, NODES, { replicas: 3 });
    const target = `{${rig.key}}new`;
    rig.entry('s2').remove();
    rig.run(['set', target, 'old'], ['rename', rig.key, target]);
    rig.waitUntil(() => rig.entry('s2', target).isPresent && rig.state('s2', target) === rig.state('s1', target));
  });
});
