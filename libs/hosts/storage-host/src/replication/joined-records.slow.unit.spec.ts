/** Commands whose events exceed a frame: a replica gets all of them or none, on every path. */
import { EventReader, isJoinedToNext } from '#libs/data/events';
import type { StorageOptions } from '../context/options.js';
import { MIB } from '../storage-bench.support.spec.js';
import { ReplicatedBench } from './replicated-bench.support.spec.js';

const KIB = 1024;
const KEYS = Array.from({ length: 24 }, (_, i) => `{tag}${i}`);
const PERSISTENCE = { sync: 'everysec', segmentBytes: 64 * MIB, checkpointBytes: 64 * MIB } as const;

let gateways = 0;

/** Writes about 1.5 MiB, which exceeds a frame, a tail read and a bus message. */
function setAll(rig: ReplicatedBench, letter: string): void {
  const gateway = rig.bench.gateway('s1', 1, `g${++gateways}`);
  expect(gateway.call(['mset', ...KEYS.flatMap((key) => [key, letter.repeat(64 * KIB)])])).toEqual(['+OK\r\n']);
  rig.wait(50);
}

/** Collects the number of joined records in each batch that the node logs from now on. */
function watch(rig: ReplicatedBench, node: string): number[] {
  const counts: number[] = [];
  const { log } = rig.bench.hosts.get(node)!.replication!;
  const add = log.add.bind(log);
  log.add = (records, offset, length, ...time) => {
    const reader = new EventReader();
    reader.open(records, offset, length);
    let count = 0;
    while (reader.advance()) if (isJoinedToNext(reader) || count > 0) count++;
    if (count > 0) counts.push(count);
    add(records, offset, length, ...time);
  };
  return counts;
}

function lettersAt(rig: ReplicatedBench, node: string): string[] {
  rig.lead(node);
  const replies = rig.bench.gateway(node, 1, `g${++gateways}`).call(...KEYS.map((key) => ['getrange', key, '0', '0']));
  return [...new Set(replies)];
}

describe('a replica logs the events of one MSET in one batch', () => {
  it('when it is live', () => {
    const rig = new ReplicatedBench();
    const batches = watch(rig, 's2');
    setAll(rig, 'a');
    expect(batches).toEqual([KEYS.length]);
    expect(lettersAt(rig, 's2')).toEqual(['$1\r\na\r\n']);
  });

  it.each<[string, Partial<StorageOptions>]>([
    ['the backlog', {}],
    ['the log on disk', { backlogBytes: 16 * KIB, persistence: PERSISTENCE }],
  ])('when it catches up from %s', (_, options) => {
    const rig = new ReplicatedBench(options);
    rig.bench.setReachable('s3', false);
    setAll(rig, 'a');
    setAll(rig, 'b');
    // The new primary has nothing in its send window, so it must read the tail.
    rig.lead('s2');
    const batches = watch(rig, 's3');
    rig.bench.setReachable('s3', true);
    rig.bench.publishTable();
    rig.wait(3_000);
    expect(batches).toEqual([KEYS.length, KEYS.length]);
    expect(lettersAt(rig, 's3')).toEqual(['$1\r\nb\r\n']);
  });

  it('when it fetches them as a candidate', () => {
    const rig = new ReplicatedBench();
    rig.bench.setReachable('s3', false);
    setAll(rig, 'a');
    rig.bench.kill('s1');
    const batches = watch(rig, 's3');
    rig.bench.setReachable('s3', true);
    rig.lead('s3');
    rig.wait(2_000);
    expect(batches).toEqual([KEYS.length]);
    expect(lettersAt(rig, 's3')).toEqual(['$1\r\na\r\n']);
  });
});

it('a replica that has memory for only some joined records keeps none, and reports no position', () => {
  const rig = new ReplicatedBench();
  const { nodeStores, stores } = rig.bench.hosts.get('s2')!;
  const { entries } = stores.get(0)!;
  const set = entries.set.bind(entries);
  entries.set = (...entry) => rig.entries('s2') < KEYS.length / 2 && set(...entry);
  nodeStores.pressured.set = () => 'none';
  setAll(rig, 'a');
  expect([rig.entries('s2'), rig.entries('s3')]).toEqual([0, KEYS.length]);
  const group = stores.get(0)!.groupIn(rig.bench.partitionOf(KEYS[0]));
  expect(nodeStores.positions.last(group)).toEqual({ epoch: 0, sequence: 0 });
});

it.each([
  [
    ['lmove', '{k}list', '{k}other', 'left', 'right'],
    [true, false],
  ],
  [
    ['smove', '{k}set', '{k}other', 'a'],
    [true, false],
  ],
  [
    ['del', '{k}list', '{k}set'],
    [true, false],
  ],
  [['set', '{k}list', 'v'], [false]],
])('%j joins its events like this: %j', (command, expected) => {
  const rig = new ReplicatedBench();
  const gateway = rig.bench.gateway();
  gateway.call(['rpush', '{k}list', 'a', 'b'], ['sadd', '{k}set', 'a', 'b']);
  const flags: boolean[] = [];
  rig.bench.hosts.get('s1')!.onEvents = ({ writer, length }) => {
    const reader = new EventReader();
    reader.open(writer.buffer, 0, length);
    while (reader.advance()) flags.push(isJoinedToNext(reader));
  };
  gateway.call(command);
  expect(flags).toEqual(expected);
});
