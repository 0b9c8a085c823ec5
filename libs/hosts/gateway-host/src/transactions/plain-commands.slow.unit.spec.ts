// MSET, MGET, DEL and their like across partitions, outside a transaction.
import { STORAGE_DEFAULTS } from '#libs/hosts/storage-host';
import { GATEWAY_DEFAULTS } from '../index.js';
import { manyKeys } from '../whole-stack.support.spec.js';
import { bulk, coordinatorRig, multi, NEVER, sharedRig } from './coordinator-rig.support.spec.js';

const QUORUM = { consistency: 'quorum' };
// The specs repeat their reads, which must reach the nodes each time.
const fresh = sharedRig({ store: QUORUM, gateway: { hotReadBytes: 0 } });
const rigWith = ({ store = {}, ...options } = {}) => coordinatorRig({ ...options, store: { ...QUORUM, ...store } });
const array = (...values) => `*${values.length}\r\n${values.map(bulk).join('')}`;
const countOf = (rig, kind) => rig.seen.filter((each) => each.kind === kind).length;
const pairs = (keys, value) => keys.flatMap((key) => [key, value]);

/** A rig whose keys have the value `old`, and have been unchanged for a while. */
function settled() {
  const rig = fresh();
  const client = rig.cluster.client();
  client.call(['MSET', ...pairs(rig.keys, 'old')], ['MGET', ...rig.keys]);
  rig.cluster.advance(50);
  rig.seen.length = 0;
  return { rig, client, other: rig.cluster.client('g2') };
}

/** Keeps the first gateway's next frame to the key's primary, until the rig is released. */
function delayNextFrame(rig, key): void {
  const { network } = rig.cluster;
  const { rule } = network;
  network.rule = (message) => {
    if (!message.replyTo?.includes('.g1.') || !message.subject.endsWith(rig.primaryOf(key))) return rule(message);
    network.rule = rule;
    return 'keep';
  };
}

describe('a read of several partitions', () => {
  it.each([
    ['MGET', array('old', 'old', 'old')],
    ['EXISTS', ':3\r\n'],
    ['TOUCH', ':3\r\n'],
  ])('%s takes no locks while its keys are unchanged', (name, reply) => {
    const { rig, client, other } = settled();
    other.call('SET unrelated 1');
    expect([client.call([name, ...rig.keys]), rig.requests()]).toEqual([reply, []]);
  });

  it.each([
    ['an MSET', (keys) => [['MSET', ...pairs(keys, 'new')]], array('new', 'new', 'new')],
    ['two SETs', ([a, , c]) => [`SET ${a} new`, `SET ${c} new`], array('new', 'old', 'new')],
    ['a DEL', (keys) => [['DEL', ...keys]], array(null, null, null)],
    ['a flush', () => ['FLUSHALL'], array(null, null, null)],
  ])('shows no part of %s that runs between its shares', (_, commandsOf, reply) => {
    const { rig, client, other } = settled();
    delayNextFrame(rig, rig.keys[2]);
    expect(client.call(['MGET', ...rig.keys])).toBe('');
    for (const command of commandsOf(rig.keys)) other.call(command);
    rig.release();
    expect(client.socket.take()).toBe(reply);
  });

  it('needs no locks for one hot key', () => {
    const { rig, client, other } = settled();
    other.call(`SET ${rig.keys[0]} new`);
    expect([client.call(['MGET', ...rig.keys]), rig.requests()]).toEqual([array('new', 'old', 'old'), []]);
  });

  it('counts an expiry as a change', () => {
    const { rig, client, other } = settled();
    const [a, , c] = rig.keys;
    other.call(`PEXPIRE ${a} 60`, `PEXPIRE ${c} 60`);
    rig.cluster.advance(50);
    delayNextFrame(rig, c);
    client.call(['MGET', ...rig.keys]);
    rig.cluster.advance(20);
    rig.release();
    expect(client.socket.take()).toBe(array(null, 'old', null));
  });

  it('does not cause the next one to be repeated', () => {
    const { rig, client, other } = settled();
    other.call(['MSET', ...pairs(rig.keys, 'new')]);
    const before = rig.statistics.fallbacks.locked_read;
    client.call(['MGET', ...rig.keys]);
    rig.cluster.advance(10);
    other.call(...multi(['MGET', ...rig.keys]));
    client.call(['MGET', ...rig.keys]);
    expect(rig.statistics.fallbacks.locked_read - before).toBe(1);
  });

  it.each([
    ['a write', ([a]) => [`SET ${a} later`], '+OK\r\n'],
    ['a read', ([a]) => [`GET ${a}`], bulk('new')],
    ['a read of other partitions', ([a, b]) => [`MGET ${a} ${b}`], array('new', 'new')],
    ['a transaction', ([a]) => multi(`SET ${a} later`), '+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n'],
    ['a write at ONE', (keys) => [['CONSISTENCY', 'ONE', 'MSET', ...pairs(keys, 'later')]], '+OK\r\n'],
  ])('is not overtaken by %s when it is repeated', (_, commandsOf, reply) => {
    const { rig, client, other } = settled();
    delayNextFrame(rig, rig.keys[2]);
    client.call(['MGET', ...rig.keys], ...commandsOf(rig.keys));
    other.call(['MSET', ...pairs(rig.keys, 'new')]);
    rig.release();
    expect(client.socket.take()).toBe(array('new', 'new', 'new') + reply);
  });

  it('does not wait for the locks of a repeated read', () => {
    const { rig, client, other } = settled();
    other.call(['MSET', ...pairs(rig.keys, 'new')]);
    rig.intercept(({ kind }) => (kind === 'release' ? 'keep' : 'deliver'));
    expect(client.call(['MGET', ...rig.keys])).toBe('');
    rig.cluster.advance(10);
    expect(other.call(['MGET', ...rig.keys], `SET ${rig.keys[0]} later`)).toBe(array('new', 'new', 'new'));
  });

  it('is repeated in its own database', () => {
    const { rig, client, other } = settled();
    other.call(['MSET', ...pairs(rig.keys, 'new')]);
    expect(client.call(['MGET', ...rig.keys], 'SELECT 1', ['MGET', ...rig.keys])).toBe(
      `${array('new', 'new', 'new')}+OK\r\n${array(null, null, null)}`,
    );
  });
});

describe('a write to several partitions', () => {
  it('applies whole or not at all if its gateway dies', () => {
    const rig = rigWith();
    const isDead = rig.interceptOnce('re:prepare', 'drop', () => rig.cluster.cutOff('g1', true));
    rig.cluster.client().call(['MSET', ...pairs(rig.keys, '1')]);
    rig.until(() => isDead() && rig.leftovers().length === 0);
    expect(rig.valuesOf(...rig.keys)).toEqual([null, null, null]);
  });

  it('changes nothing if one node refuses a value', () => {
    const rig = rigWith({ storage: { maxValueBytes: 2_048 } });
    const [a, b] = rig.keys;
    const replies = rig.cluster.client().call(['MSET', a, '1', b, 'x'.repeat(3_000)], `MSET {${a}}2 1 {${b}}2 1`);
    expect(replies).toMatch(/^-ERR string exceeds[^\n]*\n\+OK\r\n$/);
    expect([rig.valuesOf(a, b), rig.valuesOf(`{${a}}2`)]).toEqual([NEVER, ['1']]);
  });

  it('applies whole or not at all in a store that fills up, and deletes there', () => {
    const rig = rigWith({ store: { policy: 'noeviction', memoryLimitBytes: 4 * 2 ** 20 } });
    const client = rig.cluster.client();
    const keysOf = (i) => rig.keys.map((key) => `{${key}}${i}`);
    let stored = 0;
    while (client.call(['MSET', ...pairs(keysOf(stored), 'x'.repeat(50_000))]) === '+OK\r\n') stored++;
    expect(client.call(['MSET', ...pairs(keysOf(stored), 'x'.repeat(50_000))])).toMatch(/^-OOM/);
    expect(client.call('DBSIZE', ['DEL', ...keysOf(0)], ['DEL', ...keysOf(1)])).toBe(`:${3 * stored}\r\n:3\r\n:3\r\n`);
    expect(rig.statistics.fallbacks.split).toBe(0);
  });

  it('counts a key once that a pipeline deletes twice', () => {
    const { rig, client } = settled();
    const [a, b, c] = rig.keys;
    expect(client.call(`DEL ${a} ${b} ${a}`, `DEL ${b} ${c}`, `EXISTS ${a} ${c}`)).toBe(':2\r\n:1\r\n:0\r\n');
  });

  it('stays split at ONE', () => {
    const rig = fresh();
    const reply = rig.cluster.client().call(['CONSISTENCY', 'ONE', 'MSET', ...pairs(rig.keys, '1')]);
    expect([reply, rig.requests()]).toEqual(['+OK\r\n', []]);
  });

  it('stays split above transactions.max_bytes, and deletes values that are larger', () => {
    const small = ({ transactions }) => ({ transactions: { ...transactions, maxBytes: 4_096 } });
    const rig = rigWith({ gateway: small(GATEWAY_DEFAULTS), storage: small(STORAGE_DEFAULTS) });
    const client = rig.cluster.client();
    const value = 'x'.repeat(20_000);
    expect([client.call(['MSET', ...pairs(rig.keys, value)]), rig.requests()]).toEqual(['+OK\r\n', []]);
    expect(client.call(`DEL none ${rig.keys[0]}2 ${rig.keys[1]}2`, ['MGET', ...rig.keys])).toBe(
      `:0\r\n${array(value, value, value)}`,
    );
    expect(rig.statistics.fallbacks.split).toBe(1);
    expect([client.call(['DEL', ...rig.keys]), rig.statistics.fallbacks.split]).toEqual([':3\r\n', 1]);
  });

  it('commits whole even if it takes longer than a transaction may run', () => {
    const transactions = { ...GATEWAY_DEFAULTS.transactions, maxRunMs: 1, lockWaitMs: 50 };
    const rig = rigWith({ gateway: { transactions } });
    const client = rig.cluster.client();
    client.call(['MSET', ...pairs(rig.keys, '1')]);
    rig.interceptOnce('re:run', 'keep');
    expect(client.call(['DEL', ...rig.keys])).toBe('');
    rig.cluster.advance(200);
    rig.release();
    expect([client.socket.take(), rig.statistics.fallbacks.split]).toEqual([':3\r\n', 0]);
  });

  it('loads no value from disk to count or delete keys', () => {
    const rig = rigWith({ isKept: true, store: { engine: 'tiered', memoryLimitBytes: 2 ** 20 } });
    const client = rig.cluster.client();
    const keys = manyKeys(400);
    for (const key of keys) client.call(['SET', key, 'x'.repeat(10_000)]);
    rig.cluster.advance(500);
    const tiers = [...rig.cluster.storage.values()].map(({ host }) => host.stores.get(0)!.tier!);
    const onDisk = tiers.map(({ count }) => count);
    expect(Math.min(...onDisk)).toBeGreaterThan(200);
    const hits = () => tiers.reduce((sum, { statistics }) => sum + statistics.hits, 0);
    const before = hits();
    expect(client.call('DEL none1 none2 none3', ['EXISTS', ...keys])).toBe(':0\r\n:400\r\n');
    expect([countOf(rig, 'run') > 0, hits() - before]).toEqual([true, 0]);
    expect(client.call(['DEL', ...keys], 'DBSIZE')).toBe(':400\r\n:0\r\n');
    // Only the home saves its entries, because its commit can still fail.
    expect(hits() - before).toBeLessThan(150);
  });

  it('replaces and deletes values on disk that cannot be read', () => {
    const rig = rigWith({ isKept: true, store: { engine: 'tiered', memoryLimitBytes: 2 ** 20 } });
    const client = rig.cluster.client();
    const keys = manyKeys(60);
    for (const key of keys) client.call(['SET', key, 'x'.repeat(50_000)]);
    rig.cluster.advance(500);
    for (const { host } of rig.cluster.storage.values()) {
      const none = () => undefined;
      const read = (_, done) => done(undefined);
      Object.assign(host.stores.get(0)!.tier!.disk, { peek: none, readNow: none, readCached: none, read });
    }
    const repliesTo = (...commands) => {
      const replies = client.call(...commands);
      rig.until(() => client.session.awaitedReplies === 0);
      return replies + client.socket.take();
    };
    const [a, b, c, d] = [0, 1, 2, 3].map((i) => keys.slice(6 * i, 6 * i + 6));
    expect([a, b, c, d].map((some) => repliesTo(['MGET', ...some]).slice(0, 6))).toEqual(Array(4).fill('-IOERR'));
    expect([
      repliesTo(['DEL', ...a]),
      repliesTo(['DEL', ...b], ['DEL', ...c, ...c]),
      repliesTo(['MSET', ...pairs(d, 'new')]),
      repliesTo(['EXISTS', ...a, ...b, ...c], ['MGET', ...d]),
    ]).toEqual([':6\r\n', ':6\r\n:6\r\n', '+OK\r\n', `:0\r\n${array(...d.map(() => 'new'))}`]);
  });
});

describe('a pipeline with a DEL of several partitions', () => {
  /** Sends the commands while the DEL's commit is kept. Returns what the other gateway reads meanwhile, and the replies. */
  function withKeptCommit(commandsOf) {
    const { rig, client, other } = settled();
    const [a, b, c] = rig.keys;
    client.call(`DEL {${a}}x {${b}}x`, `GET ${c}`);
    rig.interceptOnce('run', 'keep');
    client.call(`GET ${c}`, `DEL ${a} ${b}`, ...commandsOf(rig.keys));
    const meanwhile = rig.valuesOf(c);
    other.call(`SET ${c} other`);
    rig.release();
    return [meanwhile, client.socket.take().replace(':2\r\n', '')];
  }

  it('lets a later read of another key pass', () => {
    expect(withKeptCommit(([, , c]) => [`GET ${c}`])).toEqual([['old'], bulk('old')]);
  });

  it('keeps a later read of its own key behind it', () => {
    expect(withKeptCommit(([, b]) => [`GET ${b}`])).toEqual([['old'], bulk(null)]);
  });

  it('keeps a later write behind it', () => {
    expect(withKeptCommit(([, , c]) => [`SET ${c} later`, `GET ${c}`])).toEqual([['old'], `+OK\r\n${bulk('later')}`]);
  });

  it('waits for an earlier command on its own key', () => {
    const { rig, client } = settled();
    const [a, b, c] = rig.keys;
    client.call(`DEL {${a}}x {${b}}x`, `GET ${c}`);
    rig.seen.length = 0;
    delayNextFrame(rig, a);
    client.call(`GET ${a}`, `DEL ${a} ${b}`);
    expect(rig.requests()).toEqual([]);
    rig.release();
    expect(client.socket.take()).toBe(`${bulk('old')}:2\r\n`);
  });
});

describe('the connections of a gateway', () => {
  const write = (rig, i) => [
    'MSET',
    ...pairs(
      rig.keys.map((key) => `{${key}}${i}`),
      `${i}`,
    ),
  ];

  it('share a commit, and get their own replies', () => {
    const rig = fresh();
    const clients = Array.from({ length: 20 }, () => rig.cluster.client());
    clients.forEach((client, i) => client.post(write(rig, i), `MGET {${rig.keys[0]}}${i} {${rig.keys[1]}}${i}`));
    rig.cluster.network.settle();
    expect(clients.map(({ socket }) => socket.take())).toEqual(clients.map((_, i) => `+OK\r\n${array(i, i)}`));
    expect(countOf(rig, 'commit')).toBe(1);
  });

  it('do not wait long for a lock that only one of them needs', () => {
    const rig = fresh();
    const isKept = rig.interceptOnce('commit', 'keep');
    rig.cluster.client('g2').call(write(rig, 0));
    const clients = Array.from({ length: 20 }, () => rig.cluster.client());
    clients.forEach((client, i) => client.post(write(rig, i)));
    rig.cluster.advance(600);
    const late = rig.cluster.client();
    late.post(write(rig, 20));
    rig.cluster.advance(10);
    expect([isKept(), ...[...clients, late].map(({ socket }) => socket.take())]).toEqual([
      true,
      '',
      ...Array(20).fill('+OK\r\n'),
    ]);
    rig.release();
    rig.until(() => clients[0].session.awaitedReplies === 0 && rig.leftovers().length === 0);
    expect(clients[0].socket.take()).toBe('+OK\r\n');
  });
});
