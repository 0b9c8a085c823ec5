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
    expect(stateOf('s3')).toEqual(state);
  });
});

describe('the error of a full store', () => {
  const OOM = "OOM command not allowed when used memory > 'maxmemory'.";
  const VALUE = 'x'.repeat(20_000);

  it.each([
    [{}, `${OOM} To make the store a cache that evicts: STORE ALTER default POLICY sieve`],
    [{ durable: true }, OOM],
    [{ policy: 'lru', evictionScope: 'volatile' }, OOM],
  ])('names the command that makes it a cache only if that applies: %j', (store, text) => {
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
