import { standalone } from './standalone.support.spec.js';
import { Cluster, formed, manyKeys } from './whole-stack.support.spec.js';

const OK = '+OK\r\n';
const OUT_OF_RANGE = /^-ERR DB index is out of range/;
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const shown = (databases: number): string => `*2\r\n${bulk('databases')}${bulk(String(databases))}`;

/** Returns a client's `call`, which lets time pass for disks and the coordinator. */
function caller(cluster: Cluster, gatewayId?: string) {
  const client = cluster.client(gatewayId);
  return (...commands: (string | string[])[]): string => {
    client.post(...commands);
    cluster.advance(20);
    return client.call();
  };
}

describe.each([
  ['a standalone server', () => standalone({ coordinator: { databases: 250 } }).cluster],
  ['a cluster', () => formed({ nodes: 2, partitionCount: 4, coordinator: { databases: 250 } })],
])('250 databases in %s', (_, start) => {
  it('are apart in a pipeline, in every store', () => {
    const call = caller(start());
    expect(call('config get databases', 'store create team maxmemory 8mb')).toBe(shown(250) + OK);
    const places = ['default', 'team'].flatMap((store) =>
      [0, 1, 15, 16, 17, 33, 128, 249].map((db) => `${store} ${db}`),
    );
    call(...places.flatMap((place) => [`select ${place}`, ['set', 'k', place]]));
    call('select team 17', 'flushdb');
    for (const place of places)
      expect(call(`select ${place}`, 'get k')).toBe(OK + (place === 'team 17' ? '$-1\r\n' : bulk(place)));
    expect(call('select 250')).toMatch(OUT_OF_RANGE);
    expect(call('info keyspace')).toMatch(/db128:keys=1,.*\r\ndb249:keys=1,/);
  });

  it('are reached by MOVE, COPY, transactions and scripts', () => {
    const call = caller(start());
    call('store create team maxmemory 8mb', 'select team', 'hset h f v', 'json.set j $ [1]');
    expect(call('move h 249', 'copy j j db 249')).toBe(':1\r\n:1\r\n');
    expect(call('select team 249', 'hget h f', 'json.get j')).toBe(OK + bulk('v') + bulk('[1]'));
    for (const line of ['move h 250', 'copy h c db 250']) expect(call(line)).toMatch(OUT_OF_RANGE);
    call('select 0', 'multi', 'select 200', 'mset a 1 b 2 c 3', 'exec', 'select 0');
    const script = (database: number) => [
      'eval',
      `redis.call('select', ${database}) return redis.call('mget', 'a', 'b')`,
      '0',
    ];
    expect(call(script(200))).toBe(`*2\r\n${bulk('1')}${bulk('2')}`);
    expect(call(script(250))).toMatch(OUT_OF_RANGE);
  });
});

it('swaps any two databases of a standalone server', () => {
  const call = caller(standalone({ coordinator: { databases: 250 } }).cluster);
  call('store create team maxmemory 8mb', 'select team 249', 'set k v', 'select team 3', 'set k w');
  expect(call('swapdb 249 3', 'get k', 'select team 249', 'get k')).toBe(OK + bulk('v') + OK + bulk('w'));
  expect(call('swapdb 0 250')).toMatch(OUT_OF_RANGE);
});

describe('database 249 of a named store', () => {
  it('is named by notifications and the feed, and is outside the search indexes', () => {
    const cluster = formed({ nodes: 1, partitionCount: 1, coordinator: { databases: 250 } });
    const [call, listener] = [caller(cluster), caller(cluster)];
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KA', buses[1]);
    call('store create team maxmemory 8mb changes keys', 'select team', 'ft.create i schema t tag');
    listener('subscribe __keyspace@team/249__:h');
    call('select team 240', 'hset h t x', 'select team 249', 'hset h t x', 'select team');
    expect(listener()).toBe(`*3\r\n${['message', '__keyspace@team/249__:h', 'hset'].map(bulk).join('')}`);
    expect(call('ft.search i *')).toBe('*1\r\n:0\r\n');
    expect(call('xrange __changes__:team - +')).toContain(bulk('database') + bulk('249'));
  });

  it.each(['memory', 'tiered'])('keeps its keys through a restart and a move, with the engine %s', (engine) => {
    const cluster = formed({ nodes: 1, partitionCount: 4, isKept: true, coordinator: { databases: 250 } });
    const call = caller(cluster);
    const keys = manyKeys(20);
    expect(call(`store create team maxmemory 16mb replicas 1 engine ${engine}`, 'select team 249')).toBe(OK + OK);
    call(...keys.map((key) => `set ${key} ${key}`), 'save', 'set late 1 ex 1000');
    const expected = `:21\r\n${keys.map(bulk).join('')}`;
    const read = () => call('dbsize', ...keys.map((key) => `get ${key}`));
    cluster.advance(1500);
    expect(call()).toMatch(/\+OK\r\n$/);
    cluster.stopStorage('s1');
    cluster.addStorage('s1');
    cluster.advance(5000);
    expect(read()).toBe(expected);
    cluster.addStorage('s2');
    cluster.advance(8000);
    expect(cluster.shares).toEqual([2, 2]);
    expect(read()).toBe(expected);
  });

  it('keeps its keys when a prefix is gathered into one partition', () => {
    const cluster = formed({ nodes: 2, partitionCount: 4, coordinator: { databases: 250 } });
    const call = caller(cluster);
    const keys = manyKeys(20);
    call('store create team maxmemory 16mb', 'select team 249', ...keys.map((key) => `set ${key} ${key}`));
    const begun = call('store alter team together key:');
    cluster.advance(8000);
    expect(begun + call()).toBe(OK);
    const counts = [...cluster.storage.values()].flatMap(({ host }) =>
      [0, 1, 2, 3].map((each) => host.stores.get(1)!.count(each, 249)),
    );
    expect(new Set(counts)).toEqual(new Set([0, 20]));
    expect(call('dbsize', ...keys.map((key) => `get ${key}`))).toBe(`:20\r\n${keys.map(bulk).join('')}`);
  });

  it('gets its keys back by an undo, which follows moves and names other flushed databases', () => {
    const { cluster } = standalone({ partitionCount: 4, coordinator: { databases: 250 } });
    const call = caller(cluster);
    call('store create team maxmemory 16mb history 1h');
    cluster.advance(1000);
    // The bits of 249, 217 and 25 are the same in a 32-bit mask.
    call('select team 217', 'set other 1', 'select team 249', 'set k v', 'set moved m');
    const now = () => cluster.network.time.wallMs();
    const beforeMove = now();
    expect(call('move moved 25')).toBe(':1\r\n');
    call(`undo from ${beforeMove} match *`);
    expect(call('get moved', 'select team 25', 'dbsize', 'select team 249')).toBe(`${bulk('m')}${OK}:0\r\n${OK}`);
    const beforeFlush = now();
    call('flushall');
    expect(call(`undo from ${beforeFlush} match *`)).toContain('missing_databases\r\n*1\r\n:217\r\n');
    expect(call('get k')).toBe(bulk('v'));
  });
});

describe('the number of databases', () => {
  const start = (coordinator = {}, isKept = false) => {
    const cluster = new Cluster({ nodes: 1, partitionCount: 2, coordinator, isKept });
    cluster.settings = { ...cluster.settings, faultsOf: () => [] };
    cluster.addGateway();
    cluster.advance(2000);
    return cluster;
  };

  it('is raised for all gateways by CONFIG SET', () => {
    const cluster = start();
    cluster.addGateway('g2');
    cluster.advance(1000);
    const [first, second] = [caller(cluster), caller(cluster, 'g2')];
    expect(second('select 16')).toMatch(OUT_OF_RANGE);
    expect(first('config set databases 64')).toBe(OK);
    expect(second('config get databases', 'select 63', 'set k v')).toBe(shown(64) + OK + OK);
    expect(first('config set databases default')).toContain('give a number');
  });

  it('is lowered only past empty databases, and their clients then reach no key', () => {
    const cluster = start({ databases: 64 });
    const [admin, call] = [caller(cluster), caller(cluster)];
    call('store create team maxmemory 8mb', 'select team 40', 'set k v');
    expect(admin('config set databases 40')).toContain('database 40 of a store has keys');
    expect(admin('config set databases 41')).toBe(OK);
    cluster.advance(1000);
    call('del k');
    expect(admin('config set databases 4')).toBe(OK);
    cluster.advance(2000);
    expect(call('ping', 'set k v', 'set l v')).toMatch(
      /^\+PONG\r\n(-ERR DB index is out of range: database 40 .*\r\n){2}$/,
    );
    expect(admin('config get databases', 'select 4')).toBe(`${shown(4)}-ERR DB index is out of range\r\n`);
  });

  it('is raised again if a write has raced with its lowering', () => {
    const cluster = start({ databases: 64 });
    cluster.addGateway('g2');
    cluster.advance(1000);
    const [admin, late] = [caller(cluster), caller(cluster, 'g2')];
    late('select 40');
    cluster.controlBusOf('g2').setStatus('disconnected');
    expect(admin('config set databases 16')).toBe(OK);
    expect(late('set k v')).toBe(OK);
    cluster.advance(1000);
    expect(admin('config get databases', 'select 40', 'get k')).toBe(shown(41) + OK + bulk('v'));
    expect(cluster.logger.matching(/databases is raised to 41/)).toHaveLength(1);
  });

  it('keeps an undo from moving a key back into a database that is gone', () => {
    const cluster = start({ databases: 64 }, true);
    const call = caller(cluster);
    call('store create team maxmemory 8mb history 1h');
    cluster.advance(1000);
    call('select team 40', 'set k v');
    const from = cluster.network.time.wallMs();
    expect(call('move k 0', 'select team', 'config set databases 16')).toBe(`:1\r\n${OK}${OK}`);
    expect(call(`undo from ${from} match *`)).toContain(bulk('outside'));
    expect(call('get k')).toBe(bulk('v'));
  });

  it('may be below 16 in a new cluster', () => {
    expect(caller(start({ databases: 1 }))('config get databases', 'select 1')).toMatch(/\$1\r\n1\r\n-ERR DB index/);
  });

  it('is not known to a new gateway, which still accepts a SELECT', () => {
    const cluster = new Cluster({ nodes: 1, partitionCount: 2, coordinator: { databases: 64 } });
    cluster.addGateway();
    const [valid, invalid] = [cluster.client(), cluster.client()];
    expect([valid.call('select 40'), invalid.call('select 70')]).toEqual([OK, OK]);
    expect(valid.call('set k v')).toMatch(/^-LOADING/);
    cluster.advance(2000);
    expect([valid.call('set k v'), invalid.call('set k v')]).toEqual([OK, expect.stringMatching(OUT_OF_RANGE)]);
  });
});
