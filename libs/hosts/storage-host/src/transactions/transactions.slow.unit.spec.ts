/** The requests of transactions at a storage node, with the spec as the gateway. */
import { mock } from 'node:test';
import { EventReader, isJoinedToNext } from '#libs/data/events';
import { latin1Bytes } from '#libs/foundation/kernel';
import {
  decodeUnresolved,
  type TransactionItem,
  type TransactionRequest,
  type UnresolvedTransaction,
} from '#libs/protocol/wire';
import { STORAGE_DEFAULTS, type StorageOptions } from '../index.js';
import { ReplicatedBench } from '../replication/replicated-bench.support.spec.js';
import { DEFAULT_STORE, MIB, oneNode, SUBJECTS, type TestGateway } from '../storage-bench.support.spec.js';
import { TIERED, TierRig } from '../tier/tier-rig.support.spec.js';
import { storeOf } from '../types/collections.support.spec.js';
import { TransactionPacer } from './transaction-pacer.js';
import { ask, execute, item, operation, run, stateOf, textOf } from './transaction-requests.support.spec.js';

const OK = '+OK\r\n';
const NIL = '$-1\r\n';
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const limits = (changes: object): Partial<StorageOptions> => ({
  transactions: { ...STORAGE_DEFAULTS.transactions, ...changes },
});

function prepare(gateway: TestGateway, id: string, ...items: TransactionItem[]): void {
  expect(ask(gateway, 0, run(id, 0, ...items))).not.toMatch(/^(-|waits|conflict)/);
  expect(ask(gateway, 0, { kind: 'prepare', id, step: 1, home: 3 })).toBe('done');
}

function watch(gateway: TestGateway, key: string): TransactionItem {
  const [, token] = ask(gateway, 0, { kind: 'watch', database: 0, keys: [latin1Bytes(key)] }).split('\r\n');
  return { kind: 'watch', database: 0, key: latin1Bytes(key), token };
}

describe('execute', () => {
  it('keeps the other changes when a command fails, and joins their records', () => {
    const { gateway, host } = oneNode({}, 1);
    const joined: boolean[] = [];
    host.onEvents = ({ writer, length }) => {
      const reader = new EventReader();
      for (reader.open(writer.buffer, 0, length); reader.advance();) joined.push(isJoinedToNext(reader));
    };
    const reply = ask(gateway, 0, execute(item('set', 'a', 'x'), item('incr', 'a'), item('set', 'b', 'y')));
    expect(reply).toBe(`${OK}-ERR value is not an integer or out of range\r\n${OK}`);
    expect(joined).toEqual([true, false]);
  });

  it('uses other partitions only if it spans all', () => {
    const { gateway, bench } = oneNode();
    const items = [
      item('set', bench.keyIn(0), 'x'),
      item('mset', bench.keyIn(1), 'y', bench.keyIn(2), 'z'),
      item('dbsize'),
    ];
    expect(ask(gateway, 0, execute(...items))).toBe('spans');
    expect(gateway.call(['get', bench.keyIn(0)])).toEqual([NIL]);
    expect(ask(gateway, 0, { kind: 'execute', spansAll: true, items })).toBe(`${OK}${OK}:3\r\n`);
    const flush = [item('flushall'), item('set', 'a', '1'), item('dbsize')];
    expect(ask(gateway, 0, { kind: 'execute', spansAll: true, items: flush })).toBe(`${OK}${OK}:1\r\n`);
  });

  it('changes nothing if the changes are too large', () => {
    const { gateway } = oneNode(limits({ maxBytes: 10_000 }), 1);
    expect(ask(gateway, 0, execute(item('set', 'a', 'x'), item('setrange', 'b', '20000', 'x')))).toMatch(/max_bytes/);
    expect(gateway.call(['exists', 'a'], ['exists', 'b'])).toEqual([':0\r\n', ':0\r\n']);
  });

  it.each([
    ['renames', (source, target) => [item('rename', source, target)]],
    ['copies', (source, target) => [item('copy', source, target)]],
    ['stores', (source, target) => [item('zunionstore', target, '1', source)]],
    ['sorts', (source, target) => [item('sort', source, 'alpha', 'store', target)]],
    ['exports', (source) => [{ kind: 'export', database: 0, key: latin1Bytes(source) }]],
  ])('is refused before it %s a collection that is too large, and not for a smaller one', (_what, itemsOf) => {
    const { gateway, bench, host } = oneNode(limits({ maxBytes: 100_000 }));
    const [source, target] = [bench.keyIn(0), bench.keyIn(1)];
    const members = Array.from({ length: 1_100 }, (_, i) => `${i}`.padEnd(100, '.'));
    gateway.call(['sadd', source, ...members]);
    const { collections } = storeOf(host).engine;
    const copying = [mock.method(collections, 'nextUnit'), mock.method(collections.editor, 'apply')];
    const request = { kind: 'execute', spansAll: true, items: itemsOf(source, target) } as TransactionRequest;
    expect(ask(gateway, 0, request)).toMatch(/^-ERR .*max_bytes/);
    expect(copying.map((method) => method.mock.callCount())).toEqual([0, 0]);
    expect(gateway.call(['scard', source], ['exists', target])).toEqual([':1100\r\n', ':0\r\n']);
    gateway.call(['spop', source, '300']);
    expect(ask(gateway, 0, request)).toMatch(/^[+:$]/);
    expect(gateway.call(['sadd', source, ...members])[0]).toMatch(/^:/);
  });

  it('restores both keys of a rename between partitions', () => {
    const { gateway, bench, host } = oneNode(limits({ maxBytes: 100_000 }));
    const [source, target] = [bench.keyIn(0), bench.keyIn(1)];
    const members = Array.from({ length: 500 }, (_, i) => `${i}`.padEnd(100, '.'));
    gateway.call(['sadd', source, ...members], ['rpush', target, ...members]);
    const before = stateOf(storeOf(host), true);
    const items = [item('rename', source, target), item('spop', target), item('setrange', source, '100000', 'x')];
    expect(ask(gateway, 0, { kind: 'execute', spansAll: true, items })).toMatch(/max_bytes/);
    expect(stateOf(storeOf(host), true)).toEqual(before);
  });

  it('freezes a large collection once for consecutive transactions, and still undoes only the last', () => {
    const { gateway, host } = oneNode({}, 1);
    gateway.call(['rpush', 'a', ...Array.from({ length: 500 }, (_, i) => `${i}`.padEnd(100, '.'))]);
    const freeze = mock.method(storeOf(host).engine.collections, 'freeze');
    const push = (value: string, ...more: TransactionItem[]) =>
      operation(0, execute(item('rpush', 'a', value), ...more));
    const replies = gateway.call(push('x'), push('y'), push('z', item('dbsize')));
    expect([...replies.map(textOf), freeze.mock.callCount()]).toEqual([':501\r\n', ':502\r\n', 'spans', 1]);
    expect(gateway.call(['lrange', 'a', '500', '-1'])).toEqual([`*2\r\n${bulk('x')}${bulk('y')}`]);
  });

  it('changes nothing if it runs too long', () => {
    const { gateway, time } = oneNode(limits({ maxRunMs: 500 }), 1);
    const monotonicMs = time.monotonicMs.bind(time);
    let calls = 0;
    time.monotonicMs = () => monotonicMs() + 20 * calls++;
    expect(ask(gateway, 0, execute(...Array.from({ length: 100 }, () => item('incr', 'a'))))).toMatch(/max_run_ms/);
    expect(gateway.call(['get', 'a'])).toEqual([NIL]);
  });

  it('finishes a short transaction after a pause of the process', () => {
    const { gateway, time } = oneNode(limits({ maxRunMs: 500 }), 1);
    const monotonicMs = time.monotonicMs.bind(time);
    let calls = 0;
    // The clock is read at least once per item, so the pause falls between two of them.
    time.monotonicMs = () => monotonicMs() + (calls++ < 50 ? 0 : 600);
    expect(ask(gateway, 0, execute(...Array.from({ length: 100 }, () => item('incr', 'a'))))).toMatch(/:100\r\n$/);
  });

  it('is refused as a whole by a full store, which still accepts removals', () => {
    const { gateway, bench } = oneNode({}, 1);
    bench.stores = [{ ...DEFAULT_STORE, memoryLimitBytes: MIB, policy: 'noeviction' }];
    bench.publishTable();
    const value = 'x'.repeat(20_000);
    let count = 0;
    while (ask(gateway, 0, execute(item('set', `k${count}`, value))) === OK) count++;
    expect(count).toBeGreaterThan(30);
    expect(count).toBeLessThan(55);
    expect(ask(gateway, 0, execute(item('del', 'k0'), item('set', 'a', value)))).toMatch(/^-OOM/);
    expect(ask(gateway, 0, execute(item('del', 'k0'), item('exists', 'a')))).toBe(':1\r\n:0\r\n');
  });

  it('reads its values from disk together, and runs once', () => {
    const { bench } = new TierRig();
    const gateway = bench.gateway();
    const value = 'x'.repeat(2_000);
    for (let i = 0; i < 1_000; i++) gateway.call({ command: ['set', `k${i}`, value], store: TIERED });
    bench.time.advance(500);
    const host = bench.hosts.get('s1')!;
    const items = Array.from({ length: 50 }, (_, i) => item('strlen', `k${i}`));
    const [reply] = gateway.call({ ...operation(0, { kind: 'execute', spansAll: true, items }), store: TIERED });
    expect(textOf(reply)).toBe(':2000\r\n'.repeat(50));
    expect(host.stores.get(TIERED)?.tier?.statistics.hits).toBeGreaterThan(25);
    expect(host.statistics.operations[bench.table.byName('strlen')!.id]).toBe(50);
  });

  it('restores a pinned large value', () => {
    const { gateway } = oneNode({}, 1, 8 * MIB);
    gateway.call(['set', 'a', 'x'.repeat(2 * MIB)]);
    const items = [
      item('setbit', 'a', '0', '1'),
      item('set', 'a', 'y'.repeat(2 * MIB)),
      item('del', 'a'),
      item('dbsize'),
    ];
    expect(ask(gateway, 0, execute(...items))).toBe('spans');
    expect(gateway.call(['bitcount', 'a'])).toEqual([`:${8 * MIB}\r\n`]);
  });
});

describe('a step of a draft', () => {
  it.each([
    ['one large collection', (i: number) => item('zadd', 'z', `${i}`, `${i}`.padEnd(200))],
    ['one short string', () => item('incr', 'n')],
    ['many keys', (i: number) => item('set', `k${i}`, 'x')],
  ])('does not apply all earlier changes to %s again', (_, itemOf) => {
    const { gateway, host } = oneNode({}, 1);
    const store = storeOf(host);
    const nextSequence = store.nextSequence.bind(store);
    let records = 0;
    store.nextSequence = (partition) => (records++, nextSequence(partition));
    for (let step = 0; step < 300; step++) expect(ask(gateway, 0, run('t', step, itemOf(step)))).toMatch(/^[:+]/);
    expect(records).toBeLessThan(3 * 300);
    expect(ask(gateway, 0, { kind: 'commit', id: 't', step: 300, participants: [] })).toBe('done');
    expect(store.engine.collections.frozenCount + store.transactions.bytes).toBe(0);
  });

  it('takes back the last commands of the step before it, also after a renewal and if it is repeated', () => {
    const { gateway } = oneNode(limits({ maxBytes: 10_000 }), 1);
    ask(gateway, 0, run('t', 0, item('incr', 'a'), item('incr', 'a'), item('incr', 'b')));
    ask(gateway, 0, run('t', 1));
    expect(ask(gateway, 0, { ...run('t', 2, item('setrange', 'a', '20000', 'x')), keptCommands: 1 })).toMatch(
      /max_bytes/,
    );
    expect(ask(gateway, 0, { ...run('t', 2, item('get', 'a'), item('get', 'b')), keptCommands: 1 })).toBe(
      bulk('1') + NIL,
    );
    expect(ask(gateway, 0, { ...run('t', 3), keptCommands: 3 })).toBe('lost');
  });
});

describe('the pacer', () => {
  it('lets short transactions take most of the time', () => {
    const pacer = new TransactionPacer();
    for (let nowMs = 0; nowMs < 2_000; nowMs++) {
      expect(pacer.mustPause(nowMs)).toBe(false);
      pacer.onEnd(nowMs + 0.75);
    }
  });

  it('defers transactions for a quarter of the time of a long one', () => {
    const pacer = new TransactionPacer();
    pacer.mustPause(0);
    pacer.onEnd(400);
    expect([400, 450, 499, 500].map((nowMs) => pacer.mustPause(nowMs))).toEqual([true, true, true, false]);
  });
});

describe('locks', () => {
  it('make plain commands and transactions wait, in order', () => {
    const { gateway, bench } = oneNode({}, 1);
    const other = bench.gateway('s1', 1, 'g2');
    prepare(gateway, 't', item('set', 'a', '1'));
    other.post(['incr', 'a'], operation(0, execute(item('incr', 'b'), item('incr', 'a'))), ['get', 'b']);
    expect(other.call(['get', 'c'])).toEqual([NIL]);
    ask(gateway, 0, { kind: 'resolve', id: 't', isCommitted: true });
    const [, first, second, third] = other.replies.map(({ text }) => text);
    expect([first, textOf(second), third]).toEqual([':2\r\n', ':1\r\n:3\r\n', bulk('1')]);
  });

  it('let an older draft wait and refuse a younger one', () => {
    const { gateway, bench } = oneNode({}, 1);
    const other = bench.gateway('s1', 1, 'g2');
    ask(gateway, 0, run('t2', 0, item('incr', 'a')));
    expect(ask(other, 0, run('t3', 0, item('incr', 'b'), item('incr', 'a')))).toBe('conflict');
    expect(gateway.call(['get', 'b'])).toEqual([NIL]);
    expect(ask(other, 0, run('t1', 0, item('incr', 'a')))).toBe('waits');
    expect(ask(gateway, 0, run('t2', 1, item('incr', 'a')))).toBe(':2\r\n');
    ask(gateway, 0, { kind: 'commit', id: 't2', step: 2, participants: [] });
    expect(textOf(other.replies.at(-1)!.text)).toBe(':3\r\n');
  });

  it('go to a waiting command before a draft that arrives together with the unlock', () => {
    const { gateway, bench } = oneNode({}, 1);
    const reader = bench.gateway('s1', 1, 'g2');
    prepare(gateway, 't1', item('set', 'a', '1'));
    expect(reader.call(['get', 'a'])).toEqual([]);
    const replies = gateway.call(
      operation(0, { kind: 'resolve', id: 't1', isCommitted: true }),
      operation(0, run('t2', 0, item('incr', 'a'))),
    );
    expect(reader.replies.map(({ text }) => text)).toEqual([bulk('1')]);
    expect(replies.map(textOf)).toEqual(['done', ':2\r\n']);
  });

  it('keep the free keys of a waiting command from later transactions, but not from earlier ones', () => {
    const { gateway, bench, time } = oneNode({}, 1);
    const [writer, other] = [bench.gateway('s1', 1, 'g2'), bench.gateway('s1', 1, 'g3')];
    ask(gateway, 0, run('t1', 0, item('set', 'a', '1')));
    expect(writer.call(['mset', 'a', '5', 'b', '5'])).toEqual([]);
    time.advance(5);
    const later = (id: string, holdsNoLocks: boolean) =>
      ({ ...run(id, 0, item('incr', 'b')), startedAtMs: time.wallMs(), holdsNoLocks }) as TransactionRequest;
    expect(ask(other, 0, later('t2', false))).toBe('conflict');
    expect(ask(other, 0, later('t3', true))).toBe('waits');
    expect(ask(gateway, 0, run('t1', 1, item('incr', 'b')))).toBe(':1\r\n');
    ask(gateway, 0, { kind: 'commit', id: 't1', step: 2, participants: [] });
    expect(writer.replies.map(({ text }) => text)).toEqual([OK]);
    expect(textOf(other.replies.at(-1)!.text)).toBe(':6\r\n');
  });

  it('send a waiting command back when its epoch ends', () => {
    const { gateway, bench } = oneNode({}, 1);
    prepare(gateway, 't', item('set', 'a', '1'));
    expect(gateway.call(['get', 'a'])).toEqual([]);
    bench.plan(0, { epoch: 2 });
    bench.publishTable();
    expect(gateway.replies.at(-1)?.text).toBe('stale');
  });

  it('keep a key from expiring and from being evicted', () => {
    const { gateway, bench, time } = oneNode({}, 1);
    bench.stores = [{ ...DEFAULT_STORE, memoryLimitBytes: MIB, policy: 'lru' }];
    bench.publishTable();
    gateway.call(['set', 'a', 'x', 'px', '100']);
    prepare(gateway, 't', item('persist', 'a'));
    time.advance(500);
    for (let i = 0; i < 100; i++) expect(gateway.call(['set', `k${i}`, 'x'.repeat(20_000)])).toEqual([OK]);
    ask(gateway, 0, { kind: 'resolve', id: 't', isCommitted: true });
    expect(gateway.call(['get', 'a'], ['exists', 'k0'])).toEqual([bulk('x'), ':0\r\n']);
  });

  it('end when a draft is idle or its epoch ends, but not when it is prepared', () => {
    const { gateway, bench, time, host } = oneNode({}, 1);
    prepare(gateway, 'kept', item('set', 'a', '1'));
    ask(gateway, 0, run('idle', 0, item('set', 'b', '1')));
    time.advance(1_100);
    ask(gateway, 0, run('old', 0, item('set', 'c', '1')));
    bench.plan(0, { epoch: 2 });
    bench.publishTable();
    expect([...storeOf(host).transactions.locks.keys()]).toEqual(['a']);
    for (const id of ['idle', 'old'])
      expect(ask(gateway, 0, { kind: 'commit', id, step: 1, participants: [] })).toBe('lost');
  });
});

describe('two-phase commit', () => {
  it('never decides after it has reported an abort', () => {
    const { gateway } = oneNode({}, 1);
    ask(gateway, 0, run('t', 0, item('set', 'a', '1')));
    expect(ask(gateway, 0, { kind: 'outcome', id: 't' })).toBe('aborted');
    expect(ask(gateway, 0, { kind: 'commit', id: 't', step: 1, participants: [1] })).toBe('lost');
    expect(gateway.call(['get', 'a'])).toEqual([NIL]);
  });

  it('asks the gateways to finish what stays prepared or decided', () => {
    const { gateway, bench, time } = oneNode({}, 1);
    const notices: UnresolvedTransaction[] = [];
    bench.network
      .bus()
      .subscribe(SUBJECTS.unresolvedTransactions, ({ payload }) => notices.push(decodeUnresolved(payload)));
    prepare(gateway, 'p', item('set', 'a', '1'));
    ask(gateway, 0, run('d', 0, item('set', 'b', '1')));
    ask(gateway, 0, { kind: 'commit', id: 'd', step: 1, participants: [1, 2] });
    time.advance(1_100);
    bench.network.settle();
    expect(notices).toEqual([
      { storeId: 0, id: 'p', home: 3, participants: [0], isDecided: false },
      { storeId: 0, id: 'd', home: 0, participants: [1, 2], isDecided: true },
    ]);
  });

  it('lets a flush remove prepared changes of its database, and keeps decisions', () => {
    const { gateway } = oneNode({}, 1);
    prepare(gateway, 'p', item('set', 'a', '1'), { ...item('set', 'a', '2'), database: 1 });
    ask(gateway, 0, run('d', 0, item('set', 'b', '1')));
    ask(gateway, 0, { kind: 'commit', id: 'd', step: 1, participants: [1] });
    gateway.call({ command: ['flushdb'], partition: 0 });
    ask(gateway, 0, { kind: 'resolve', id: 'p', isCommitted: true });
    expect(gateway.call(['get', 'a'], { command: ['get', 'a'], database: 1 })).toEqual([NIL, bulk('2')]);
    gateway.call({ command: ['flushall'], partition: 0 });
    expect(ask(gateway, 0, { kind: 'outcome', id: 'd' })).toBe('committed');
  });

  it('flushes key by key on a draft', () => {
    const { gateway } = oneNode({}, 1);
    gateway.call(['set', 'a', '1']);
    expect(ask(gateway, 0, run('t', 0, item('flushall'), item('set', 'b', '1'), item('dbsize')))).toBe(
      `${OK}${OK}:1\r\n`,
    );
    expect(gateway.call(['get', 'a'])).toEqual([]);
    ask(gateway, 0, { kind: 'resolve', id: 't', isCommitted: false });
    expect(gateway.replies.map(({ text }) => text)).toContain(bulk('1'));
  });

  const persistence = { sync: 'always', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
  it.each<[string, (rig: ReplicatedBench) => void]>([
    ['a failover', () => undefined],
    ['a restart', (rig) => restart(rig, 's2')],
    [
      'a checkpoint and a restart',
      (rig) => {
        expect(rig.bench.hosts.get('s2')?.persistence?.log.checkpoints.request()).toBe('begun');
        rig.wait(500);
        restart(rig, 's2');
      },
    ],
    [
      'a snapshot',
      (rig) => {
        rig.own(['s1', 's3']);
        expect(storeOf(rig.bench.hosts.get('s2')).transactions.isEmpty).toBe(true);
        rig.learn('s2', 1);
        rig.wait(1_000);
        rig.own(['s1', 's3', 's2']);
      },
    ],
  ])('keeps locks, changes and decisions through %s', (_, disturb) => {
    const rig = new ReplicatedBench({ persistence }, {}, 1);
    const first = rig.bench.gateway();
    const elements = Array.from({ length: 50 }, (_each, i) => `${i}`.padEnd(200, '.'));
    first.call(['rpush', 'a', ...elements]);
    prepare(first, 'p', item('lpop', 'a'), item('lpop', 'a'));
    ask(first, 0, run('d', 0, item('set', 'b', '1')));
    ask(first, 0, { kind: 'commit', id: 'd', step: 1, participants: [1] });
    rig.wait(100);
    disturb(rig);
    rig.lead('s2');
    const second = rig.bench.gateway('s2', 1, 'g2');
    const reader = rig.bench.gateway('s2', 1, 'g3');
    expect(reader.call(['llen', 'a'])).toEqual([]);
    expect(ask(second, 0, { kind: 'outcome', id: 'd' })).toBe('committed');
    expect(ask(second, 0, { kind: 'forget', id: 'd' })).toBe('done');
    expect(ask(second, 0, { kind: 'resolve', id: 'p', isCommitted: true })).toBe('done');
    expect(reader.replies.map(({ text }) => text)).toEqual([':48\r\n']);
    rig.wait(100);
    for (const host of rig.bench.hosts.values()) expect(storeOf(host).transactions.isEmpty).toBe(true);
  });

  it.each<[string, string[], (rig: ReplicatedBench) => void]>([
    ['waits for a transaction that may be running', [], () => undefined],
    ['reports a transaction that it has read from its disk', ['p'], (rig) => restart(rig, 's2')],
  ])('while deadlines are extended, %s', (_, reported, disturb) => {
    const rig = new ReplicatedBench({ persistence }, {}, 1);
    prepare(rig.bench.gateway(), 'p', item('set', 'a', '1'));
    rig.wait(100);
    disturb(rig);
    rig.lead('s2');
    mock.method(rig.bench.hosts.get('s2').member.extensions, 'extensionMs', () => 60_000);
    const ids = new Set();
    rig.bench.network
      .bus()
      .subscribe(SUBJECTS.unresolvedTransactions, ({ payload }) => ids.add(decodeUnresolved(payload).id));
    rig.wait(1_500);
    expect([...ids]).toEqual(reported);
  });
});

function restart(rig: ReplicatedBench, node: string): void {
  rig.bench.kill(node);
  rig.start(node);
}

describe('keys of other partitions', () => {
  it.each([3, 60])('are copied for a command, which changes only its own partition (%i elements)', (count) => {
    const { gateway, bench, host } = oneNode();
    const [source, target] = [bench.keyIn(1), bench.keyIn(0)];
    gateway.call(
      ['sadd', source, ...Array.from({ length: count }, (_, i) => `${i}`.padEnd(200, '.'))],
      ['expire', source, '100'],
    );
    const exported = ask(gateway, 1, run('t', 0, { kind: 'export', database: 0, key: latin1Bytes(source) }));
    const imports = [latin1Bytes(exported.slice(exported.indexOf('\n') + 1, -2))];
    expect(ask(gateway, 0, run('t', 0, { ...item('rename', source, target), imports }))).toBe(OK);
    ask(gateway, 1, { kind: 'release', id: 't', step: 1 });
    ask(gateway, 0, { kind: 'commit', id: 't', step: 1, participants: [] });
    expect(gateway.call(['scard', source], ['scard', target], ['ttl', target])).toEqual([
      `:${count}\r\n`,
      `:${count}\r\n`,
      ':100\r\n',
    ]);
    expect(storeOf(host).count(0)).toBe(1);
  });
});

describe('watch', () => {
  const exceedBound = ({ gateway }) => ['b', 'c'].map((key) => watch(gateway, key));
  const rewrite = ({ gateway }) => gateway.call(['set', 'a', '1', 'px', '1000']);
  const raiseEpoch = ({ bench }) => {
    bench.plan(0, { epoch: 2 });
    bench.publishTable();
  };

  it.each<[string, string, (node: ReturnType<typeof oneNode>) => void]>([
    ['nothing', OK, () => undefined],
    ['a change of another key', OK, ({ gateway }) => gateway.call(['set', 'b', '1'])],
    ['a change that is undone', OK, ({ gateway }) => ask(gateway, 0, execute(item('del', 'a'), item('dbsize')))],
    ['a write', 'watch-failed', ({ gateway }) => gateway.call(['set', 'a', '1'])],
    ['expiry', 'watch-failed', ({ time }) => time.advance(1_000)],
    ['a flush', 'watch-failed', ({ gateway }) => gateway.call({ command: ['flushdb'], partition: 0 })],
    ['more keys than the bound', OK, exceedBound],
    ['more keys than the bound and a write', 'watch-failed', (node) => [exceedBound(node), rewrite(node)]],
    ['a new epoch', OK, raiseEpoch],
    ['a new epoch and a write', 'watch-failed', (node) => [raiseEpoch(node), rewrite(node)]],
    [
      'more keys than the bound and so many writes that the version repeats',
      expect.stringContaining('EXECABORT'),
      (node) => {
        const store = node.host.stores.get(0);
        const written = store.sequenceIn(0);
        exceedBound(node);
        store.continueFrom(0, written + 2 ** 16 - 1);
        rewrite(node);
      },
    ],
  ])('after %s gives %j', (_, expected, change) => {
    const node = oneNode(limits({ maxWatchedKeys: 2 }), 1);
    node.gateway.call(['set', 'a', '1', 'px', '1000']);
    const watched = watch(node.gateway, 'a');
    change(node);
    expect(ask(node.gateway, 0, execute(watched, item('set', 'z', '1')))).toEqual(expected);
  });

  it('sees a write in the same frame, and keeps a key registered for its other clients', () => {
    const { gateway, host } = oneNode({}, 1);
    const [first, second] = [watch(gateway, 'a'), watch(gateway, 'a')];
    ask(gateway, 0, { kind: 'unwatch', items: [first] });
    expect(host.watchedKeyCount).toBe(1);
    const [, reply] = gateway.call(['set', 'a', '1'], operation(0, execute(second, item('get', 'a'))));
    expect(textOf(reply)).toBe('watch-failed');
    expect(host.watchedKeyCount).toBe(0);
  });
});
