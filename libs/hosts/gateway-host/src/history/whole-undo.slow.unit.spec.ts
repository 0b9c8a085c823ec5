import { mock } from 'node:test';
import { SIGNATURE_FLAGS, SIGNATURE_FLAGS_AT } from '#libs/data/events';
import { AuthoredCluster, fields } from './undo.support.spec.js';

const TRANSFER = "redis.call('decrby', KEYS[1], 30) redis.call('incrby', KEYS[2], 30)";

describe.each([
  { name: 'across partitions', options: {}, a: 'a', b: 'b' },
  { name: 'in one partition', options: {}, a: '{t}a', b: '{t}b' },
  { name: 'standalone', options: { nodes: 1, isStandalone: true, store: { replicas: 1 } }, a: 'a', b: 'b' },
])('UNDO of atomic changes, $name', ({ options, a, b }) => {
  let cluster, admin, bad, from;
  const undo = (more = '', pattern = '*') => admin.undo(`from ${from} user bad match ${pattern} ${more}`.trim());
  const transfer = () => bad.all('multi', `decrby ${a} 30`, `incrby ${b} 30`, 'exec');
  const values = () => admin.run(`mget ${a} ${b}`);
  const kept = (result) => result.kept_groups.map(fields);
  const begin = (...commands) => {
    admin.all('flushall', ...commands);
    from = cluster.mark();
  };

  beforeAll(() => {
    cluster = new AuthoredCluster({ partitionCount: 4, ...options });
    [admin, bad] = [cluster.login(), cluster.login('bad')];
  });
  beforeEach(() => begin(`mset ${a} 100 ${b} 100`));

  it.each([
    ['transaction', transfer],
    ['script', () => bad.run(['eval', TRANSFER, '2', a, b])],
  ])('keeps a %s with a conflict, which KEY-BY-KEY splits', (_, change) => {
    change();
    admin.run(`incr ${a}`);
    expect(kept(undo())).toEqual([{ reason: 'conflict', keys: [a, b] }]);
    expect(undo('key-by-key dryrun')).toMatchObject({ set: 1, conflicts: 1, splits: 1 });
    expect(values()).toEqual(['71', '130']);
    expect(undo('whole force')).toMatchObject({ set: 2, conflicts: 0, splits: 0, groups_undone: 1, groups_kept: 0 });
    expect(values()).toEqual(['100', '100']);
  });

  it('does not take a key that others have given its old value for unchanged', () => {
    transfer();
    admin.run(`incrby ${a} 30`);
    expect([undo().groups_kept, values()]).toEqual([1, ['100', '130']]);
  });

  it('joins groups, and leaves the keys of MSET independent', () => {
    transfer();
    bad.all('multi', `incr ${b}`, 'incr c', 'exec', 'mset d 1 e 1');
    admin.run('mset c 5 d 5');
    expect(undo()).toMatchObject({ deleted: 1, conflict_keys: [a, b, 'c', 'd'].toSorted(), groups_kept: 1 });
  });

  it('neither changes nor names a key outside the pattern, even with FORCE', () => {
    transfer();
    expect(kept(undo('whole force', a))).toEqual([{ reason: 'outside', keys: [a] }]);
    expect(undo('key-by-key dryrun', a).splits).toBe(1);
    expect(values()).toEqual(['70', '130']);
  });

  it('follows a transaction into another database, if the user may select it', () => {
    bad.all('multi', `incr ${a}`, 'select 3', `set ${b} x`, 'select 0', 'exec');
    const confined = cluster.login('confined', { rules: '~* +@all -select' });
    expect(kept(confined.undo(`from ${from} match * whole`))).toEqual([{ reason: 'outside', keys: [a] }]);
    expect(confined.run(`restore-to ${from} match * into 3`)).toMatch(/^-NOPERM/);
    expect(confined.run(`hc.restore 0 apply:3 ${from} 0 - -`)).toMatch(/^-NOPERM/);
    expect(undo()).toMatchObject({ set: 1, deleted: 1 });
    expect([values(), admin.all('select 3', 'dbsize', 'select 0')[1]]).toEqual([['100', '100'], 0]);
  });

  it.each([
    ['rpush', `lmove ${a} ${b} left left`],
    ['rpush', `brpoplpush ${a} ${b} 1`],
    ['sadd', `smove ${a} ${b} x`],
  ])('treats a move like RENAME: %s, %s', (add, move) => {
    begin(`${add} ${a} x`);
    bad.run(move);
    expect(undo('dryrun')).toMatchObject({ set: 1, deleted: 1 });
    admin.run(`${add} ${a} y`);
    for (const more of ['key-by-key', 'whole']) expect(undo(more)).toMatchObject({ conflict_keys: [a, b], splits: 0 });
  });

  it('undoes an SMOVE whose destination had the member', () => {
    begin(`sadd ${a} x`, `sadd ${b} x`);
    bad.run(`smove ${a} ${b} x`);
    expect(undo()).toMatchObject({ set: 1, conflicts: 0 });
  });

  it('commits large collections, and can undo that too', () => {
    const elements = Array.from({ length: 10_000 }, (_, i) => `element:${i}`);
    begin(['rpush', a, ...elements]);
    bad.all('multi', `ltrim ${a} 0 0`, ['sadd', b, ...elements], 'exec');
    const beforeUndo = cluster.mark();
    expect(undo()).toMatchObject({ set: 1, deleted: 1 });
    expect(admin.run(`lrange ${a} 0 -1`)).toEqual(elements);
    expect(admin.undo(`from ${beforeUndo} match * whole`)).toMatchObject({ set: 2, groups_undone: 1 });
    expect(admin.all(`llen ${a}`, `scard ${b}`)).toEqual([1, 10_000]);
  });

  it.each(['key-by-key', 'whole'])('goes further back after an earlier undo, but not forward: %s', (more) => {
    const first = from;
    transfer();
    const second = (from = cluster.mark());
    transfer();
    expect([undo(more).set, values()]).toEqual([2, ['70', '130']]);
    from = first;
    expect([undo(more).set, values()]).toEqual([2, ['100', '100']]);
    expect(undo(more)).toMatchObject({ left: 2, conflicts: 0 });
    from = second;
    expect([undo(more).conflicts, values()]).toEqual([2, ['100', '100']]);
  });

  it('does not force a write that follows its start', () => {
    transfer();
    const gateway = cluster.gateways.get('g1');
    const { execute } = gateway;
    gateway.execute = (command, session, onReply) => {
      const isStaging = Buffer.from(command).includes('stage');
      if (isStaging) delete gateway.execute;
      execute.call(gateway, command, session, (reply) => {
        if (isStaging) cluster.network.time.endOfTurn(() => cluster.client().post(`mset ${a} 1 ${b} 2`));
        cluster.network.time.after(5, () => onReply(reply));
      });
    };
    expect([undo('whole force').groups_kept, values()]).toEqual([1, ['1', '2']]);
  });

  it('keeps a group with an erased member', () => {
    transfer();
    admin.run(`history-forget match ${a}`);
    expect(kept(undo('whole force'))).toMatchObject([{ reason: 'skipped' }]);
  });

  it('previews that a group needs more commands than a transaction may queue', () => {
    bad.all('multi', `incr ${a}`, 'select 3', `incr ${b}`, 'select 0', 'exec');
    const { options: settings } = cluster.gateways.get('g1').parts;
    const { transactions } = settings;
    const undone = [2, 3].map((maxQueuedCommands) => {
      settings.transactions = { ...transactions, maxQueuedCommands };
      return [undo('whole dryrun').groups_undone, undo().groups_undone];
    });
    settings.transactions = transactions;
    expect(undone.flat()).toEqual([0, 0, 1, 1]);
  });

  describe('above the size limit of a transaction', () => {
    const LARGE = 'x'.repeat(5_000);
    const limited = (action) => {
      const { options: settings } = cluster.gateways.get('g1').parts;
      const { transactions } = settings;
      settings.transactions = { ...transactions, maxBytes: 4_096 };
      try {
        return action();
      } finally {
        settings.transactions = transactions;
      }
    };
    const contents = () =>
      admin
        .run('keys *')
        .toSorted()
        .map((key) => [key, admin.run(`dump ${key}`)]);
    beforeEach(() => begin(`mset ${a} ${LARGE} ${b} 1`, `rpush ${a}:list ${LARGE} x`, `rpush ${b}:list y`));

    it('keeps a transaction', () => {
      bad.all('multi', `set ${a} 1`, `incr ${b}`, 'exec');
      expect([kept(limited(undo)), values()]).toEqual([[{ reason: 'too-large', keys: [a, b] }], ['1', '2']]);
    });

    it.each([
      [['flushall']],
      [['multi', 'flushall', 'exec']],
      [['multi', `append ${a} x`, `incr ${b}`, 'exec', 'flushall']],
      [[`mset ${a} 1 ${b} 2`]],
      [[`del ${a} ${b}`]],
      [[`copy ${b}:list ${a}:list replace`]],
      [['multi', `set ${a} 1`, `expire ${a} 100`, 'exec']],
      [[`rename ${a} ${b}`]],
      [[`move ${a} 3`]],
      [[`lmove ${a}:list ${b}:list right left`]],
    ])('undoes %j', (commands) => {
      const before = contents();
      expect(String(bad.all(...commands))).not.toContain('ERR');
      expect(contents()).not.toEqual(before);
      const preview = limited(() => undo('dryrun'));
      expect(limited(undo)).toMatchObject({ set: preview.set, deleted: preview.deleted, conflicts: 0 });
      expect(contents()).toEqual(before);
    });

    it('keeps a move with a conflict', () => {
      bad.run(`rename ${a} ${b}`);
      admin.run(`set ${b} later`);
      expect([kept(limited(undo)), values()]).toEqual([[{ reason: 'conflict', keys: [a, b] }], [null, 'later']]);
    });
  });
});

it('keeps the total of 100 transfers whose accounts were used since, unless it undoes key by key', () => {
  const cluster = new AuthoredCluster({ partitionCount: 4 });
  const [app, bad] = [cluster.login(), cluster.login('bad', { gateway: 'g2' })];
  const pairs = Array.from({ length: 100 }, (_, i) => [`from:${i}`, `to:${i}`]);
  app.run(['mset', ...pairs.flat().flatMap((key) => [key, '100'])]);
  const selection = `from ${cluster.mark()} user bad match *`;
  for (const [from, to] of pairs) bad.run(['eval', TRANSFER, '2', from, to]);
  for (const [from] of pairs) app.run(`incr ${from}`);
  const total = () => app.run(['mget', ...pairs.flat()]).reduce((sum, amount) => sum + Number(amount), 0);
  expect([app.undo(selection), total()]).toMatchObject([{ set: 0, splits: 0, groups_kept: 100 }, 20_100]);
  expect(app.run(`undo ${selection} whole key-by-key`)).toMatch(/^-ERR .*not both/);
  expect([app.undo(`${selection} key-by-key`), total()]).toMatchObject([{ set: 100, splits: 100 }, 17_100]);
});

it('says up to when changes have no ids', () => {
  const cluster = new AuthoredCluster({ partitionCount: 4 });
  const client = cluster.login();
  const from = cluster.mark();
  // Releases before 0.6.0 signed their changes without ids.
  const signers = [...cluster.storage.values()].map(({ host }) => host['parts'].events.signer);
  const mocks = signers.map((signer) => {
    const sign = signer.sign.bind(signer);
    return mock.method(signer, 'sign', (writer, ...rest) => {
      const at = writer.length;
      signer.changeId = undefined;
      const isSigned = sign(writer, ...rest);
      if (isSigned) writer.buffer[at + SIGNATURE_FLAGS_AT] &= ~SIGNATURE_FLAGS.knowsIds;
      return isSigned;
    });
  });
  client.all('multi', 'incr a', 'incr b', 'exec');
  for (const each of mocks) each.mock.restore();
  const upgraded = cluster.mark();
  client.run('incr c');
  expect(client.undo(`from ${upgraded} match * whole dryrun`)).not.toHaveProperty('ungrouped_until_ms');
  expect(client.undo(`from ${from} match * whole dryrun`).ungrouped_until_ms).toBe(client.latest('a').at_ms);
});

it('does not restore a partition again, over later writes, after its primary has changed at ONE', () => {
  const cluster = new AuthoredCluster({ partitionCount: 4, store: { consistency: 'one' } });
  const [client, other] = [cluster.login(), cluster.login('default', { gateway: 'g2' })];
  const keys = [...'abcdefgh'];
  const setAll = (value) => other.run(['mset', ...keys.flatMap((key) => [key, value])]);
  const from = cluster.mark();
  setAll('bad');
  const gateway = cluster.gateways.get('g1');
  const { execute } = gateway;
  const held = [];
  gateway.execute = (command, session, onReply) =>
    execute.call(gateway, command, session, (reply) =>
      Buffer.from(command).includes('apply') ? held.push(() => onReply(reply)) : onReply(reply),
    );
  client.call(`restore-to ${from} match *`);
  cluster.addStorage('s4');
  cluster.advance(12_000);
  expect([held.length, cluster.shares]).toEqual([4, [1, 1, 1, 1]]);
  setAll('later');
  delete gateway.execute;
  for (const reply of held) reply();
  expect([fields(client.reply()).deleted, other.run(['mget', ...keys])]).toEqual([8, keys.map(() => 'later')]);
});

it.each([
  { name: 'on three replicas', options: {}, replicas: 3 },
  { name: 'standalone', options: { nodes: 1, isStandalone: true }, replicas: 1 },
])('keeps the groups that would take a store without eviction above its limit, $name', ({ options, replicas }) => {
  const limitBytes = 4 * 2 ** 20;
  const store = { policy: 'noeviction', memoryLimitBytes: limitBytes, replicas };
  const cluster = new AuthoredCluster({ partitionCount: 4, ...options, store });
  const client = cluster.login();
  const keysOf = (prefix) => Array.from({ length: 100 }, (_, i) => `${prefix}${i}`);
  const fill = (prefix) => keysOf(prefix).map((key) => client.run(['set', key, 'x'.repeat(12_000)]));
  const usedBytes = () =>
    Math.max(...[...cluster.storage.values()].map(({ host }) => host.stores.get(0)!.engine.usedBytes));
  for (const prefix of 'ab') fill(prefix);
  const from = cluster.mark();
  for (const prefix of 'ab') client.all('multi', ['del', ...keysOf(prefix)], 'exec');
  expect(new Set([...'cd'].flatMap(fill))).toEqual(new Set(['OK']));
  const undo = (more = '') => client.undo(`from ${from} match [ab]* whole ${more}`.trim());

  for (const result of [undo('dryrun'), undo()]) {
    expect(result).toMatchObject({ groups_undone: 1, groups_kept: 1, set: 100 });
    expect(result.kept_groups.map(fields)).toMatchObject([{ reason: 'no-memory' }]);
  }
  expect(client.run('dbsize')).toBe(300);
  expect(usedBytes()).toBeLessThanOrEqual(limitBytes);

  client.run(['del', ...keysOf('c')]);
  expect(undo()).toMatchObject({ groups_kept: 0, set: 100 });
});

it('undoes a group with work in proportion to its keys', () => {
  const cluster = new AuthoredCluster({ partitionCount: 4 });
  const client = cluster.login();
  const [small, large] = [100, 1_600].map((count) => {
    const from = cluster.mark();
    client.run(['eval', `for i = 1, ${count} do redis.call('set', '${count}:' .. i, 'x') end return 1`, '0']);
    let bytes = 0;
    cluster.network.rule = ({ payload }) => ((bytes += payload.length), 'deliver');
    expect(client.undo(`from ${from} match * whole`)).toMatchObject({ deleted: count, groups_undone: 1 });
    return bytes / count;
  });
  expect(large).toBeLessThan(1.25 * small);
});

it('undoes one of the transactions that have shared a commit', () => {
  const cluster = new AuthoredCluster({ partitionCount: 4 });
  const client = cluster.login();
  const from = cluster.mark();
  const pairs = ['ab', 'cd', 'ef'];
  cluster.client().call(...pairs.flatMap(([first, second]) => ['multi', `incr ${first}`, `incr ${second}`, 'exec']));
  cluster.mark();
  client.run('incr c');
  const result = client.undo(`from ${from} until ${client.latest('a').at_ms} match [a-d] whole`);
  expect(result).toMatchObject({ groups_undone: 1, groups_kept: 1 });
  expect(client.run('mget a b c d e f')).toEqual([null, null, '2', '1', '1', '1']);
});
