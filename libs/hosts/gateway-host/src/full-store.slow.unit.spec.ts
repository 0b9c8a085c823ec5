/** The writes that Redis allows when it is full, on three replicas. */
import { coordinatorRig, multi } from './transactions/coordinator-rig.support.spec.js';

const LIMIT_BYTES = 2 ** 20;

/** Returns a function that runs commands on three replicas at QUORUM, and two hash tags with different primaries. */
function clusterWith(store: object, storage: object = {}) {
  const rig = coordinatorRig({
    store: { policy: 'noeviction', consistency: 'quorum', ...store },
    storage,
    isKept: true,
  });
  const client = rig.cluster.client();
  const run = (...commands: (string | string[])[]): string => {
    client.post(...commands);
    let replies = '';
    rig.until(() => (replies += client.socket.take()) !== '' && client.session.awaitedReplies === 0);
    return replies;
  };
  const [a, b] = rig.keys.map((key) => `{${key}}`);
  return { cluster: rig.cluster, run, a, b };
}

/** Returns the number of entries that the nodes have afterwards. */
function restartAll(cluster: ReturnType<typeof coordinatorRig>['cluster'], storage: object): number {
  cluster.advance(1_100);
  let entries = 0;
  for (const nodeId of ['s1', 's2', 's3']) {
    cluster.cutOff(nodeId, true);
    entries += cluster.addStorage(nodeId, storage).stores.get(0)!.engine.stats().entries;
  }
  expect(cluster.startErrors).toEqual([]);
  return entries;
}

describe.each([
  ['its own limit', { memoryLimitBytes: LIMIT_BYTES }, {}],
  ["the node's limit", {}, { nodeMemoryBytes: LIMIT_BYTES }],
])('a store without eviction at %s', (_limit, store, storage) => {
  it('accepts the ways out at QUORUM, within a bound, and keeps them on every replica and after a restart', () => {
    const { cluster, run, a, b } = clusterWith(store, storage);
    run(['SET', `${a}0`, 'x'.repeat(3_000)], `SADD ${a}s 1 2 3`, `HSET ${a}h f v g v`);
    const keys: string[] = [];
    for (let isFull = false; !isFull;) {
      const more = Array.from({ length: 500 }, (_, i) => `fill:${keys.length + i}`);
      keys.push(...more);
      isFull = run(...more.map((key) => ['SET', key, 'v'.repeat(90)])).includes('-OOM');
    }
    expect(run(...keys.map((key) => `EXPIRE ${key} 600`))).not.toContain('-');
    expect(run(['SET', 'more', 'x'.repeat(3_000)])).toMatch(/^-OOM/);
    for (const commands of [
      [`RENAME ${a}0 ${a}1`, `RENAMENX ${a}1 ${a}2`, `RENAME ${a}2 ${b}3`, `GETEX ${b}3 EX 600`],
      multi(`RENAME ${b}3 ${a}4`, `SMOVE ${a}s ${b}t 1`),
      [['EVAL', "return redis.call('SMOVE', KEYS[1], KEYS[2], 2)", '2', `${a}s`, `${b}t`]],
      [`SMOVE ${a}s ${a}t 3`, `HEXPIRE ${a}h 600 FIELDS 1 f`, `HGETEX ${a}h EX 600 FIELDS 1 g`, `MOVE ${a}4 1`],
    ])
      expect([commands, run(...commands).match(/^-.*/gm)]).toEqual([commands, null]);

    const lengthened = keys.slice(0, 100).map((key) => ['RENAME', key, `{${key}}`.padEnd(8_000, '-')]);
    for (const rename of lengthened.slice(0, -2)) run(rename);
    expect(run(lengthened.at(-2)!)).toMatch(/^-OOM/);
    expect(run('MULTI', lengthened.at(-1)!, 'EXEC')).toContain('-OOM');

    cluster.advance(1_100);
    const stateOf = (nodeId: string): number[] => {
      const { host } = cluster.storage.get(nodeId)!;
      const { entries, expiring } = host.stores.get(0)!.engine.stats();
      return [entries, expiring, host.nodeStores.memory.refusedRecords];
    };
    const state = stateOf('s1');
    expect([state[2], stateOf('s2'), stateOf('s3')]).toEqual([0, state, state]);
    cluster.cutOff('s3', true);
    cluster.addStorage('s3', storage);
    expect([cluster.startErrors, stateOf('s3')]).toEqual([[], state]);
  });
});

describe('the error of a full store', () => {
  const OOM = "OOM command not allowed when used memory > 'maxmemory'.";
  const VALUE = 'x'.repeat(20_000);

  it.each([
    [{}, `${OOM} The store default does not evict: delete keys or raise its memory limit.`],
    [{ durable: true }, OOM],
    [{ policy: 'lru', evictionScope: 'volatile' }, OOM],
  ])('names the remedies only for a store that could be taken for a cache: %j', (store, text) => {
    const { run, a, b } = clusterWith({ ...store, memoryLimitBytes: LIMIT_BYTES });
    for (let i = 0; i < 60; i++) run(['SET', `${a}${i}`, VALUE]);
    run(...Array.from({ length: 200 }, (_, i) => ['SET', `fill:${i}`, 'x'.repeat(1_000)]));
    const set = "return redis.pcall('SET', KEYS[#KEYS], ARGV[1])";
    for (const commands of [
      [['SET', a, VALUE]],
      [['RPUSH', a, VALUE]],
      multi(['SET', a, VALUE]),
      multi(['SET', a, VALUE], ['SET', b, VALUE]),
      [['EVAL', set, '1', a, VALUE]],
      [['EVAL', `redis.call('GET', KEYS[1]) ${set}`, '2', b, a, VALUE]],
    ])
      expect([commands.flat()[0], run(...commands).match(/OOM.*/g)]).toEqual([commands.flat()[0], [text]]);
  });
});

describe('a script that may write to a full store', () => {
  const storage = { nodeMemoryBytes: LIMIT_BYTES };
  const ALLOW_OOM = '#!lua flags=allow-oom\n';
  const SET = "redis.call('SET', key .. ARGV[1] .. i, string.rep('x', 10000))";
  const SETBIT = "redis.call('SETBIT', key .. ARGV[1] .. i, 1600000, 1)";

  it.each([
    ['one partition, with allow-oom', 1, 1, ALLOW_OOM, SET, 3],
    ['one partition, after its first write', 1, 1, '', SET, 200],
    ['several partitions, with allow-oom', 3, 2, ALLOW_OOM, SET, 3],
    ['several partitions, after its first write', 3, 2, '', `${SET} redis.call('STRLEN', key .. 'kept')`, 65],
    ['bitmaps in several partitions', 3, 2, '', SETBIT, 8],
  ])('stops where the node can still start: %s', (_, replicas, keyCount, shebang, write, count) => {
    const { cluster, run, a, b } = clusterWith({ replicas }, storage);
    const keys = [a, b].slice(0, keyCount);
    const source = `${shebang}for i = 1, ${count} do for _, key in ipairs(KEYS) do ${write} end end return 1`;
    run(`SET ${a}kept v`);
    let [reply, rounds] = [':1\r\n', 0];
    while (reply === ':1\r\n' && rounds < 50) reply = run(['EVAL', source, String(keyCount), ...keys, `${rounds++}:`]);
    const entries = restartAll(cluster, storage);
    expect([reply.slice(0, 4), entries]).toEqual(['-OOM', replicas * (1 + (rounds - 1) * count * keyCount)]);
  });
});

describe('a transaction whose bitmaps take more memory than its records', () => {
  const storage = { nodeMemoryBytes: LIMIT_BYTES };
  const bitmaps = (tags: string[], name = 'seen') =>
    multi(...tags.map((tag, i) => `SETBIT ${tag}${name}${i} 2400000 1`));

  it('is refused if it fits each primary, but not together with the parts that they get as replicas', () => {
    const { cluster, run, a, b } = clusterWith({}, storage);
    expect(run(...bitmaps([a, a, a, b, b, b]))).toContain('-OOM');
    expect(run(...bitmaps([a, b]))).toContain('*2\r\n:0\r\n:0');
    expect(restartAll(cluster, storage)).toBe(3 * 2);
  });

  it('is not refused for the parts that other nodes hold', () => {
    const { run, a, b } = clusterWith({ replicas: 1 }, storage);
    expect(run(...bitmaps([a, a, a, b, b, b]))).toContain('*6');
  });

  it('does not share the free memory with concurrent ones', () => {
    const { cluster, a, b } = clusterWith({}, storage);
    const clients = Array.from({ length: 6 }, (_, i) => cluster.client(`g${1 + (i % 2)}`));
    clients.forEach((client, i) => client.post(...bitmaps([a, b], `c${i}:`)));
    cluster.advance(3_000);
    const replies = clients.map(({ socket }) => /\*2|-OOM/.exec(socket.take())?.[0]);
    expect(replies.toSorted()).toEqual(['*2', ...Array(5).fill('-OOM')]);
    expect(restartAll(cluster, storage)).toBe(3 * 2);
  });

  it.each([1, 2])('takes a store that evicts only max_bytes above its limit, in %i partitions', (count) => {
    const transactions = { maxBytes: LIMIT_BYTES, maxWatchedKeys: 100, maxRunMs: 0, lockTimeoutMs: 1_000 };
    const { run, a, b } = clusterWith({ policy: 'sieve', memoryLimitBytes: 16 * LIMIT_BYTES }, { transactions });
    const writes = Array.from({ length: 5 }, (_, i) => `SETBIT ${[a, b][i % count]}${i} 35000000 1`);
    expect(run(...multi(...writes))).toContain('-OOM');
    expect(run('DBSIZE')).toBe(':0\r\n');
    expect(run(...multi(...writes.slice(3)))).toContain('*2');
  });
});

it.each([1, 3])('renames across partitions only what the nodes can hold twice, with %i replicas', (replicas) => {
  const storage = { nodeMemoryBytes: LIMIT_BYTES };
  const { cluster, run, a, b } = clusterWith({ replicas }, storage);
  run(['SET', `${b}huge`, 'x'.repeat(350_000)], ['SET', `${b}small`, 'x'.repeat(30_000)]);
  for (let i = 0; i < 27; i++) run(['SET', `${a}${i}`, 'x'.repeat(40_000)]);
  expect(run(`RENAME ${b}huge ${a}huge`)).toMatch(/^-OOM/);
  expect(run(`RENAME ${b}small ${a}small`, `STRLEN ${b}huge`)).toBe('+OK\r\n:350000\r\n');
  const keys = Number(run('DBSIZE').slice(1));
  expect(restartAll(cluster, storage)).toBe(replicas * keys);
});

it('moves a member between partitions far above a lowered limit, and lets scripts add only a bounded amount', () => {
  const transactions = { maxBytes: LIMIT_BYTES / 4, maxWatchedKeys: 100, maxRunMs: 0, lockTimeoutMs: 1_000 };
  const { run, a, b } = clusterWith({}, { transactions });
  const value = 'x'.repeat(100_000);
  for (let i = 0; i < 20; i++) run(['SET', `${a}${i}`, value]);
  expect(run(`SADD ${a}s 1 2`, 'STORE ALTER default MAXMEMORY 1mb')).toBe(':2\r\n+OK\r\n');
  expect(run(`SMOVE ${a}s ${b}t 1`, `SADD ${b}t 3`)).toMatch(/^:1\r\n-OOM/);
  const set = "#!lua flags=allow-oom\nreturn redis.call('SET', KEYS[1], ARGV[1])";
  const replies = Array.from({ length: 5 }, (_, i) => run(['EVAL', set, '1', `${b}${i}`, value]).slice(0, 3));
  expect(replies).toEqual(['+OK', '+OK', '+OK', '-OO', '-OO']);
});

it.each([1, 3])('delivers to many groups only as far as a full node can start again, with %i replicas', (replicas) => {
  const storage = { nodeMemoryBytes: LIMIT_BYTES };
  const { cluster, run, a } = clusterWith({ replicas }, storage);
  const groups = Array.from({ length: 20 }, (_, i) => `g${i}`);
  run(...Array(300).fill(`XADD ${a} * f v`), ...groups.map((group) => `XGROUP CREATE ${a} ${group} 0`));
  for (let i = 0; !run(['SET', `${a}${i}`, 'x'.repeat(5_000)]).startsWith('-OOM');) i++;
  const replies = groups.map((group) => run(`XREADGROUP GROUP ${group} c STREAMS ${a} >`).slice(0, 4));
  expect([...new Set(replies)]).toEqual(['*1\r\n', '-OOM']);
  const keys = Number(run('DBSIZE').slice(1));
  expect(restartAll(cluster, storage)).toBe(replicas * keys);
});

it('refuses writes under a maxmemory of one byte, and keeps its entries, also through a restart', () => {
  const { cluster, run, a, b } = clusterWith({});
  expect(run(`MSET ${a}k v ${b}k v`, `RPUSH ${a}list x`, 'CONFIG SET maxmemory 1')).toBe('+OK\r\n:1\r\n+OK\r\n');
  cluster.advance(1_000);
  const writes = ['SET n v', 'INCR n', 'HSET n f v', `RPUSH ${a}list y`, `APPEND ${a}k w`, `MSET ${a}n v ${b}n v`];
  for (const write of [...writes, ['EVAL', "return redis.call('SET', KEYS[1], 'v')", '1', 'n']])
    expect([write, run(write)]).toEqual([write, expect.stringMatching(/^-OOM command not allowed when used memory/)]);
  expect(run(`GET ${a}k`, `DEL ${b}k`)).toBe('$1\r\nv\r\n:1\r\n');
  expect(restartAll(cluster, {})).toBe(2 * 3);
});

describe('a change that lets a store evict more', () => {
  const REFUSAL = /^-ERR STORE ALTER: the store seems to hold a job queue.* add FORCE/;
  const policyOf = (run: (command: string) => string): string => run('CONFIG GET maxmemory-policy').split('\r\n')[4];

  it('needs FORCE if the store has a job queue in any database', () => {
    const { run } = clusterWith({});
    run('SELECT 3');
    for (const key of ['bull:mail:wait', 'rq:queue:default', 'arq:queue', 'queue:default', '_kombu.binding.celery']) {
      run('FLUSHDB', `RPUSH ${key} 1`);
      expect([key, run('STORE ALTER default POLICY sieve')]).toEqual([key, expect.stringMatching(REFUSAL)]);
    }
    expect(run('STORE ALTER default TYPE session')).toMatch(REFUSAL);
    expect(policyOf(run)).toBe('noeviction');
    expect(run('STORE ALTER default POLICY volatile-lru FORCE')).toBe('+OK\r\n');
    expect(run('STORE ALTER default SCOPE all')).toMatch(REFUSAL);
    expect(run('STORE ALTER default POLICY noeviction')).toBe('+OK\r\n');
    run('FLUSHDB', 'SET bulletin 1');
    expect(run('STORE ALTER default POLICY lru')).toBe('+OK\r\n');
    expect(policyOf(run)).toBe('allkeys-lru');
  });

  it('is logged as a warning if CONFIG SET makes it', () => {
    const { run, cluster } = clusterWith({});
    run('RPUSH bull:mail:wait 1');
    for (const policy of ['allkeys-lru', 'allkeys-lfu', 'noeviction'])
      expect(run(`CONFIG SET maxmemory-policy ${policy}`)).toBe('+OK\r\n');
    expect(cluster.logger.lines.filter(({ message }) => message.includes('including jobs'))).toMatchObject([
      { level: 'WARN' },
    ]);
  });
});
