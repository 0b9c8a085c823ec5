/** Primaries that are cut off or killed while accepting writes at ONE, and rejoin under a new primary. */
import { readableChange, type ReadableChange } from '#libs/commands';
import { ChangeExtractor, ChangeReader, FEED_LEVELS } from '#libs/data/change-feed';
import { decodeEventNotice, type TableStore } from '#libs/control/cluster';
import { ABSENT, EntryView } from '#libs/data/engine';
import { joinRecords } from '#libs/data/events';
import { ByteWriter, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import type { StorageOptions } from '../context/options.js';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { MIB, SUBJECTS, type TestGateway } from '../storage-bench.support.spec.js';
import { removeStray } from '../keyspace/stray-sweep.js';

const QUORUM = consistencyFlags(CONSISTENCY.quorum);
const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;

type Commands = readonly (readonly string[])[];

let gateways = 0;

class SplitBench {
  readonly rig: ReplicatedBench;
  readonly events: { readonly name: string; readonly fields: Readonly<Record<string, string>> }[] = [];

  constructor(store: Partial<TableStore> = {}, options: Partial<StorageOptions> = {}) {
    this.rig = new ReplicatedBench(options);
    const { bench } = this.rig;
    bench.stores = [{ ...bench.stores[0], ...store }];
    bench.publishTable();
    bench.coordinator.subscribe(SUBJECTS.clusterEvents, ({ payload, noResponders }) => {
      const notice = noResponders ? undefined : decodeEventNotice(payload);
      if (notice !== undefined) this.events.push(notice);
    });
  }

  get lossReasons(): string[] {
    return this.events.filter(({ name }) => name === 'ChangesLost').map(({ fields }) => fields.reason);
  }

  at(node: string): TestGateway {
    return this.rig.bench.gateway(node, 1, `g${++gateways}`);
  }

  run(node: string, commands: Commands): void {
    for (const command of commands) {
      const [reply] = this.at(node).call(command);
      expect(reply).toMatch(/^[+:$]/);
      this.rig.wait(25);
    }
  }

  /** Writes data that only the primary has. */
  writeAlone(node: string, commands: Commands): void {
    const others = NODES.filter((other) => other !== node);
    for (const other of others) this.rig.bench.setReachable(other, false);
    this.run(node, commands);
    this.rig.bench.setReachable(node, false);
    this.rig.bench.down.add(node);
    for (const other of others) this.rig.bench.setReachable(other, true);
  }

  comeBack(node: string): void {
    this.rig.bench.setReachable(node, true);
    this.rig.bench.down.delete(node);
    this.rig.bench.publishTable();
    this.rig.wait(2_500);
  }

  /** The values on each node, with '' for a missing key. */
  valuesEverywhere(...keys: string[]): string[][] {
    return NODES.map((node) => keys.map((key) => this.valueAt(node, key)));
  }

  /** Returns an array that collects the node's feed changes from now on. */
  changesAt(node: string): ReadableChange[] {
    const host = this.rig.bench.hosts.get(node);
    const changes: ReadableChange[] = [];
    const extractor = new ChangeExtractor(4, new Uint8Array(1).fill(FEED_LEVELS.values), () => false);
    if (host === undefined) return changes;
    host.onEvents = ({ writer, length }) => {
      const found = new ByteWriter();
      extractor.extract(writer.buffer, 0, length, changes.length + 1, 0, found);
      const reader = new ChangeReader();
      reader.open(found.toBytes());
      while (reader.advance()) changes.push(readableChange(reader, 'default'));
    };
    return changes;
  }

  private valueAt(node: string, key: string): string {
    const { bench } = this.rig;
    const engine = bench.hosts.get(node)?.stores.get(0)?.engine;
    const bytes = latin1Bytes(key);
    const ref = engine?.find(bench.partitionOf(key), 0, bytes, 0, bytes.length) ?? ABSENT;
    if (engine === undefined || ref === ABSENT) return '';
    const view = new EntryView();
    engine.read(ref, view);
    return latin1Text(view.buffer, view.valueOffset, view.valueLength);
  }
}

const everywhere = (...values: string[]): string[][] => NODES.map(() => values);

describe('a primary that was cut off while it accepted writes at ONE', () => {
  it('contributes its unreplicated writes, and the later write wins a conflict', () => {
    const split = new SplitBench();
    split.run('s1', [['set', 'both', '0']]);
    split.writeAlone('s1', [
      ['set', 'both', 'early'],
      ['set', 'alone', 'kept'],
      ['set', 'gone', 'x'],
      ['del', 'gone'],
    ]);
    split.rig.lead('s2');
    split.run('s2', [['set', 'both', 'late']]);
    split.comeBack('s1');
    expect(split.valuesEverywhere('both', 'alone', 'gone')).toEqual(everywhere('late', 'kept', ''));
    const settled = split.events.filter(({ name }) => name === 'ConflictsSettled');
    const total = (field: string): number => settled.reduce((sum, { fields }) => sum + Number(fields[field]), 0);
    expect({ adopted: total('adopted'), ours: total('ours') }).toEqual({ adopted: 2, ours: 1 });
  });

  it('contributes its changes of parts of long strings, also if the new primary has changed them earlier', () => {
    const split = new SplitBench();
    const long = 'x'.repeat(10_000);
    const keys = ['alone', 'both', 'deleted', 'late'];
    split.run(
      's1',
      keys.map((key) => ['set', key, long]),
    );
    // The first primary's clock is ahead, so its writes are the later ones.
    split.rig.bench.aheadMs.set('s1', 2_000);
    const writes = [...keys.map((key) => ['append', key, '1']), ['setrange', 'alone', '0', 'y']];
    split.writeAlone('s1', writes);
    split.rig.bench.aheadMs.clear();
    split.rig.lead('s2');
    split.run('s2', [
      ['append', 'both', '2'],
      ['del', 'deleted'],
    ]);
    split.rig.wait(2_000);
    split.run('s2', [['append', 'late', '2']]);
    split.comeBack('s1');
    const values = split.valuesEverywhere(...keys).map((all) => all.map((value) => value.replace(/x+/, 'x')));
    expect([values, split.lossReasons]).toEqual([everywhere('yx1', 'x1', 'x1', 'x2'), []]);
  });

  it('leaves a kept reply only for a write that is adopted whole', () => {
    const split = new SplitBench();
    const writes = [
      ['rpush', '{a}dropped', 'x'],
      ['incr', '{a}n-without-memory'],
      ['incr', '{a}n'],
      ['mset', '{a}adopted', '1', '{a}without-memory', '1'],
    ];
    const sent = (mode) => writes.map((command, i) => ({ command, ticket: { lane: 1, slot: i, number: i + 1, mode } }));
    split.writeAlone('s1', sent('first'));
    split.rig.lead('s2');
    const { pressured } = split.rig.bench.hosts.get('s2')!.nodeStores;
    const set = pressured.set.bind(pressured);
    pressured.set = (...call) => (latin1Text(call[2], 0, call[4]).includes('without-memory') ? 'none' : set(...call));
    split.comeBack('s1');
    expect(split.valuesEverywhere('{a}n-without-memory', '{a}adopted')).toEqual(everywhere('', '1'));
    const gateway = split.at('s2');
    expect(gateway.call(...sent('repeat'))).toEqual([':1\r\n', ':1\r\n', ':1\r\n', expect.stringMatching(/^-TIMEOUT/)]);
    split.rig.wait(100);
    expect(split.valuesEverywhere('{a}n', '{a}n-without-memory')).toEqual(everywhere('1', '1'));
    expect(gateway.call(['llen', '{a}dropped'])).toEqual([':1\r\n']);
  });

  it('loses its changes to collections, and the loss is reported', () => {
    const split = new SplitBench();
    const many = Array.from({ length: 200 }, (_, i) => [`f${i}`, 'v']).flat();
    const keys = ['small', 'large', 'emptied', 'expiring', 'deleted', 'new'];
    split.run('s1', [
      ...['small', 'emptied', 'deleted'].map((key) => ['hset', key, 'f0', 'v']),
      ...['large', 'expiring'].map((key) => ['hset', key, ...many]),
    ]);
    split.writeAlone('s1', [
      ...['small', 'large', 'new'].map((key) => ['hset', key, 'lost', 'v']),
      ['hdel', 'emptied', 'f0'],
      ['expire', 'expiring', '100'],
      ['del', 'deleted'],
    ]);
    split.rig.lead('s2');
    split.run('s2', [['hset', 'emptied', 'kept', 'v']]);
    split.comeBack('s1');
    expect(split.at('s2').call(...keys.map((key) => ['hlen', key]))).toEqual(
      [1, 200, 2, 200, 0, 0].map((count) => `:${count}\r\n`),
    );
    expect(split.rig.bench.hosts.get('s2')?.stores.get(0)?.statistics.conflicts).toMatchObject({
      dropped: 5,
      adopted: 1,
    });
    const lost = split.events.filter(({ name }) => name === 'ChangesLost');
    expect(new Set(lost.map(({ fields }) => fields.reason))).toEqual(new Set(['collections']));
  });

  it('loses its transactions, which is reported, but keeps its plain multi-key commands', () => {
    const split = new SplitBench();
    const host = split.rig.bench.hosts.get('s1')!;
    split.run('s1', [['mset', '{t}from', '10', '{t}to', '0', '{t}old', 'x']]);
    split.writeAlone('s1', [
      ['mset', '{t}a', '1', '{t}b', '2'],
      ['rename', '{t}old', '{t}new'],
    ]);
    host.onEvents = (events) => joinRecords(events, 0);
    split.rig.bench.setReachable('s1', true);
    split.writeAlone('s1', [['mset', '{t}from', '7', '{t}to', '3']]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.valuesEverywhere('{t}from', '{t}to', '{t}a', '{t}b', '{t}old', '{t}new')).toEqual(
      everywhere('10', '0', '1', '2', '', 'x'),
    );
    expect(split.lossReasons).toEqual(['transactions']);
  });

  it('does not change a key that a transaction has locked', () => {
    const split = new SplitBench();
    const { bench } = split.rig;
    split.writeAlone('s1', [['mset', '{t}locked', 'x', '{t}free', 'y']]);
    split.rig.lead('s2');
    const partition = bench.partitionOf('{t}');
    const records = new Uint8Array(0);
    const { transactions } = bench.hosts.get('s2')!.stores.get(0)!;
    transactions.hold({ stage: 'prepared', partition, id: 't', home: 0, keys: ['{t}locked'], records });
    split.comeBack('s1');
    expect(split.valuesEverywhere('{t}locked', '{t}free')).toEqual(everywhere('', 'y'));
    expect(split.lossReasons).toEqual(['transactions']);
  });

  it('contributes the keys of a command whose events exceed a bus message', () => {
    const split = new SplitBench();
    const keys = Array.from({ length: 12 }, (_, i) => `{t}${i}`);
    const value = 'x'.repeat(MIB / 10);
    split.writeAlone('s1', [['mset', ...keys.flatMap((key) => [key, value])]]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.lossReasons).toEqual([]);
    expect(NODES.map((node) => split.rig.entries(node))).toEqual([12, 12, 12]);
  });

  it('keeps the first write if the store is configured so', () => {
    const split = new SplitBench({ conflicts: 'first-writer-wins' });
    split.writeAlone('s1', [['set', 'both', 'early']]);
    split.rig.lead('s2');
    split.run('s2', [['set', 'both', 'late']]);
    split.comeBack('s1');
    expect(split.valuesEverywhere('both')).toEqual(everywhere('early'));
  });

  it('adds up the increments of both sides if the store merges', () => {
    const split = new SplitBench({ conflicts: 'merge' });
    split.run('s1', [['set', 'count', '100']]);
    split.writeAlone('s1', [
      ['incrby', 'count', '5'],
      ['incr', 'count'],
      ['incr', 'new'],
    ]);
    split.rig.lead('s2');
    split.run('s2', [
      ['decrby', 'count', '10'],
      ['incr', 'new'],
    ]);
    split.comeBack('s1');
    expect(split.valuesEverywhere('count', 'new')).toEqual(everywhere('96', '2'));
  });

  it('shows both values to feed readers, whichever side wins', () => {
    const split = new SplitBench({ changes: 'values' });
    split.writeAlone('s1', [
      ['set', 'early', 'lost'],
      ['set', 'alone', 'kept'],
    ]);
    split.rig.lead('s2');
    split.run('s2', [['set', 'early', 'late']]);
    const changes = split.changesAt('s2');
    split.comeBack('s1');
    const reported = changes.map(({ cause, key, value, old_value }) => [cause, key, value, old_value]);
    expect(reported.sort()).toEqual([
      ['set', 'alone', 'kept', undefined],
      ['set', 'early', 'late', 'lost'],
    ]);
  });

  it('drops writes that it never acknowledged', () => {
    const split = new SplitBench();
    const { bench } = split.rig;
    for (const other of ['s2', 's3']) bench.setReachable(other, false);
    split.at('s1').post({ command: ['set', 'unanswered', 'x'], flags: QUORUM });
    bench.network.settle();
    split.writeAlone('s1', [['set', 'answered', 'y']]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.valuesEverywhere('unanswered', 'answered')).toEqual(everywhere('', 'y'));
  });

  it('does not repeat a flush that it never acknowledged', () => {
    const split = new SplitBench();
    const { bench } = split.rig;
    split.writeAlone('s1', [['set', 'answered', 'y']]);
    for (const other of ['s2', 's3']) bench.setReachable(other, false);
    bench.setReachable('s1', true);
    split.at('s1').post({ command: ['flushall'], partition: bench.partitionOf('answered'), flags: QUORUM });
    bench.network.settle();
    bench.setReachable('s1', false);
    for (const other of ['s2', 's3']) bench.setReachable(other, true);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.valuesEverywhere('answered')).toEqual(everywhere('y'));
  });

  it('contributes its writes from its log if it was killed meanwhile', () => {
    const split = new SplitBench({}, { persistence: PERSISTENCE });
    split.writeAlone('s1', [['set', 'alone', 'kept']]);
    split.rig.bench.kill('s1');
    split.rig.lead('s2');
    split.run('s2', [['set', 'other', '1']]);
    split.rig.start('s1');
    split.comeBack('s1');
    expect(split.valuesEverywhere('alone', 'other')).toEqual(everywhere('kept', '1'));
  });

  it('reports it if its changes are lost', () => {
    const split = new SplitBench({}, { backlogBytes: 4_096 });
    split.writeAlone('s1', [
      ['set', 'alone', 'x'],
      ...Array.from({ length: 8 }, () => ['set', 'b', 'x'.repeat(1_000)]),
    ]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.events.filter(({ name }) => name === 'ChangesLost').map(({ fields }) => fields.reason)).toContain(
      'gone',
    );
    expect(split.valuesEverywhere('alone')).toEqual(everywhere(''));
  });
});

describe('a primary that was cut off while it moved data between keys at ONE', () => {
  const [A, B, C] = ['{t}a', '{t}b', '{t}c'];
  const members = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}`.padEnd(100, '.'));
  const [SMALL, LARGE] = [members(2), members(400)];
  const commandsOf = (text: string): Commands =>
    text === '' ? [] : text.split('; ').map((command) => command.replaceAll(/\b[abc]\b/g, '{t}$&').split(' '));

  /** Runs commands before the cut, on the old primary alone, and on the new primary. */
  function reconciled(before: Commands, alone: Commands, meanwhile: Commands = []): SplitBench {
    const split = new SplitBench();
    split.run('s1', before);
    split.writeAlone('s1', alone);
    split.rig.lead('s2');
    split.run('s2', meanwhile);
    split.comeBack('s1');
    return split;
  }

  describe.each([
    ['packed', SMALL],
    ['relinked', LARGE],
  ])('keeps a %s set under its old name', (_, elements) => {
    it.each([
      'rename a b',
      'renamenx a b',
      'move a 1',
      'rename a b; rename b c',
      'rename a b; set a new',
      'rename a b; sadd a new; del a',
      'rename a c; set b new; rename b a',
    ])('after %s', (alone) => {
      const split = reconciled([['sadd', A, ...elements]], commandsOf(alone));
      expect(split.at('s2').call(['scard', A])).toEqual([`:${elements.length}\r\n`]);
      expect(NODES.map((node) => split.rig.entries(node))).toEqual([1, 1, 1]);
      expect(split.lossReasons.toSorted()).toEqual(['collections', 'moves']);
    });
  });

  it('keeps a large set that was renamed by copying', () => {
    const split = new SplitBench();
    split.run('s1', [['sadd', A, ...LARGE]]);
    split.rig.bench.hosts
      .get('s1')!
      .stores.get(0)!
      .copies.add({ partition: split.rig.bench.partitionOf(A) });
    split.writeAlone('s1', [['rename', A, B]]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.at('s2').call(['scard', A], ['scard', B])).toEqual([':400\r\n', ':0\r\n']);
  });

  it.each([
    ['sadd a x', 'smove a b x', 'scard', [1, 0]],
    ['sadd a x y; sadd b z', 'smove a b x; srem a y', 'scard', [2, 1]],
    ['rpush a x', 'lmove a b left right', 'llen', [1, 0]],
    ['rpush a x', 'blmove a b left right 0', 'llen', [1, 0]],
    ['rpush a x', 'rpoplpush a b', 'llen', [1, 0]],
    ['sadd a x; sadd b y z', 'sunionstore b a b', 'scard', [1, 2]],
    ['sadd a x; sadd b y z', 'rename a c; rename b a; rename c b', 'scard', [1, 2]],
    ['sadd a x', 'rename a b; del b', 'scard', [0, 0]],
    ['sadd a x; sadd b y', 'sadd c z; del a b', 'scard', [0, 0]],
  ])('from %s, after %s, has the %s of %j', (before, alone, count, expected) => {
    const split = reconciled(commandsOf(before), commandsOf(alone));
    expect(split.at('s2').call([count, A], [count, B])).toEqual(expected.map((each) => `:${each}\r\n`));
  });

  it.each([
    ['rename a b', '', ['', 'old', '']],
    ['rename a b; set a new; rename b c', '', ['new', '', 'old']],
    ['set b new; rename a c; rename b a; rename c b', '', ['new', 'old', '']],
    ['rename a b', 'set b ours', ['old', 'ours', '']],
    ['rename a b; rename b c', 'set c ours', ['old', '', 'ours']],
    ['mset a new b new', 'set b ours', ['new', 'ours', '']],
    ['set b new; del a b', 'set b ours', ['', 'ours', '']],
  ])('resolves a string after %s, against "%s", to %j', (alone, meanwhile, expected) => {
    const split = reconciled([['set', A, 'old']], commandsOf(alone), commandsOf(meanwhile));
    expect(split.valuesEverywhere(A, B, C)).toEqual(everywhere(...expected));
  });

  it('keeps a renamed string if the new primary has no memory for the target', () => {
    const split = new SplitBench();
    split.run('s1', [['set', A, 'old']]);
    split.writeAlone('s1', [['rename', A, B]]);
    split.rig.lead('s2');
    split.rig.bench.hosts.get('s2')!.nodeStores.pressured.set = () => 'none';
    split.comeBack('s1');
    expect(split.valuesEverywhere(A, B)).toEqual(everywhere('old', ''));
    expect(split.lossReasons).toEqual(['moves']);
  });

  it('keeps a renamed string if the target is locked', () => {
    const split = new SplitBench();
    const { bench } = split.rig;
    split.run('s1', [['set', A, 'old']]);
    split.writeAlone('s1', [['rename', A, B]]);
    split.rig.lead('s2');
    const prepared = { partition: bench.partitionOf(A), id: 't', home: 0, keys: [B], records: new Uint8Array(0) };
    bench.hosts
      .get('s2')!
      .stores.get(0)!
      .transactions.hold({ stage: 'prepared', ...prepared });
    split.comeBack('s1');
    expect(split.valuesEverywhere(A, B)).toEqual(everywhere('old', ''));
  });

  it('keeps the source of a transaction although a plain command deleted the rest of it', () => {
    const split = new SplitBench();
    const host = split.rig.bench.hosts.get('s1')!;
    split.run('s1', [['mset', A, '10', B, '0']]);
    host.onEvents = (events) => joinRecords(events, 0);
    split.writeAlone('s1', [['mset', A, '7', B, '3']]);
    host.onEvents = () => undefined;
    split.rig.bench.setReachable('s1', true);
    split.writeAlone('s1', [['del', A]]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.valuesEverywhere(A, B)).toEqual(everywhere('10', '0'));
  });

  it('keeps the source of an unacknowledged rename that a later write replaced', () => {
    const split = new SplitBench();
    const { bench } = split.rig;
    split.run('s1', [['set', A, 'old']]);
    for (const other of ['s2', 's3']) bench.setReachable(other, false);
    split.at('s1').post({ command: ['rename', A, B], flags: QUORUM });
    bench.network.settle();
    split.writeAlone('s1', [['set', A, 'new']]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.valuesEverywhere(A, B)).toEqual(everywhere('old', ''));
  });
});

describe('a former primary and a change of prefixes', () => {
  const keys = Array.from({ length: 8 }, (_, i) => `q:${i}`);

  it('has its writes dropped outside the homes of their keys', () => {
    const split = new SplitBench();
    const { bench } = split.rig;
    split.writeAlone(
      's1',
      [...keys, 'other'].map((key) => ['set', key, '1']),
    );
    split.rig.lead('s2');
    bench.stores = [
      { ...bench.stores[0], together: ['q:'], placement: { switches: 1, tableVersion: 1, atMs: 1, moved: [] } },
    ];
    bench.publishTable();
    split.rig.wait(1_000);
    split.comeBack('s1');
    const store = bench.hosts.get('s2').stores.get(0);
    const strays = keys
      .map(latin1Bytes)
      .filter((key) => [0, 1, 2, 3].some((at) => store.homes.isAway(at, key) && store.find(at, 0, key) !== ABSENT));
    expect([strays, new Set(split.lossReasons), split.valuesEverywhere('other')]).toEqual([
      [],
      new Set(['relocated']),
      everywhere('1'),
    ]);
  });

  it("does not contribute the relocation's records", () => {
    const split = new SplitBench();
    split.run('s1', [['set', 'k', '1']]);
    const { events, byId } = split.rig.bench.hosts.get('s1').nodeStores;
    removeStray(byId.get(0), events, split.rig.bench.partitionOf('k'), { database: 0, key: latin1Bytes('k') });
    split.writeAlone('s1', [['set', '{k}other', '1']]);
    split.rig.lead('s2');
    split.comeBack('s1');
    expect(split.valuesEverywhere('k', '{k}other')).toEqual(everywhere('1', '1'));
  });
});
