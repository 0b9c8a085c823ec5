// Which reads a gateway answers, and that everything else treats them as before.
import { bulk, execReply, multi } from '../transactions/coordinator-rig.support.spec.js';
import { Cluster, manyKeys } from '../whole-stack.support.spec.js';
import { hotRig, sharedHotRig } from './hot-rig.support.spec.js';

const shared = sharedHotRig();

function withKey() {
  const rig = shared();
  rig.writer.call('SET k v');
  rig.heat('GET k');
  return rig;
}

/** Repeats the commands, and returns how many reads the gateway has answered itself. */
function hitsOf(cluster: Cluster, client, commands, gatewayId = 'g1'): number {
  const { statistics } = cluster.gateways.get(gatewayId);
  const before = statistics.hotReads;
  for (let round = 0; round < 10; round++) {
    expect(client.call(...commands)).toMatch(/^[^-]/);
    cluster.advance(5);
  }
  return statistics.hotReads - before;
}

describe('a gateway answers', () => {
  it('a read of a missing key, until the key is created', () => {
    const { heat, read, writer } = shared();
    heat('GET k');
    expect(read('GET k')).toEqual({ reply: bulk(null), hits: 1 });
    writer.call('SET k v');
    expect(read('GET k').reply).toBe(bulk('v'));
  });

  it('an MGET only if it has all the keys', () => {
    const { heat, read, writer } = shared();
    writer.call('MSET a 1 b 2 c 3');
    heat('GET a', 'GET b', 'GET none');
    expect(read('MGET a none b')).toEqual({ reply: `*3\r\n${bulk(1)}${bulk(null)}${bulk(2)}`, hits: 1 });
    expect(read('MGET a c')).toEqual({ reply: `*2\r\n${bulk(1)}${bulk(3)}`, hits: 0 });
    heat('MGET a c');
  });

  it('an MGET of more keys than are prefetched together', () => {
    const { heat, read, writer } = shared();
    const numbers = Array.from({ length: 70 }, (_, i) => i);
    writer.call(...numbers.map((i) => `SET many${i} ${i}`));
    const mget = `MGET ${numbers.map((i) => `many${i}`).join(' ')}`;
    heat(mget);
    expect(read(mget)).toEqual({ reply: `*70\r\n${numbers.map((i) => bulk(i)).join('')}`, hits: 1 });
  });

  it('without a message to a node', () => {
    const { cluster, read } = withKey();
    cluster.network.published.length = 0;
    expect(read('GET k', 'GET k', 'CONSISTENCY ONE GET k').hits).toBe(3);
    expect(cluster.network.published).toEqual([]);
  });

  it('each store, database and protocol version with its own reply', () => {
    const { cluster, writer } = shared();
    writer.call('STORE CREATE other');
    cluster.advance(500);
    const places = ['0', '1', 'other'];
    writer.call(...places.flatMap((place) => [`SELECT ${place}`, `HSET h f ${place}`]), 'SELECT default');
    for (const place of places) {
      for (const [protocol, header] of [
        [2, '*2'],
        [3, '%1'],
      ]) {
        const client = cluster.client();
        client.call(`HELLO ${protocol}`, `SELECT ${place}`);
        expect(hitsOf(cluster, client, ['HGETALL h'])).toBeGreaterThan(0);
        expect(client.call('HGETALL h')).toBe(`${header}\r\n${bulk('f')}${bulk(place)}`);
      }
    }
  });
});

describe('a gateway leaves to the node', () => {
  it.each([
    ['a transaction', [], multi('GET k')],
    ['a script', [], [['EVAL', "return redis.call('GET', KEYS[1])", '1', 'k']]],
    ['a tracked read', ['HELLO 3', 'CLIENT TRACKING ON'], ['GET k']],
    ['a read at ALL', [], ['CONSISTENCY ALL GET k']],
    ['the reads of a connection at ALL', ['CONSISTENCY ALL'], ['GET k']],
    ['a read that depends on the time', [], ['TTL k']],
    ['a reply above 128 KiB', [['SET', 'long', 'x'.repeat(140_000)]], ['GET long']],
  ])('%s', (_, setUp, commands) => {
    const { cluster } = withKey();
    const client = cluster.client();
    client.call(...setUp);
    expect(hitsOf(cluster, client, commands)).toBe(0);
  });

  it.each(['TYPE session', 'REPLICA-STALENESS-MS 500', 'CONSISTENCY all'])('the reads of a store with %s', (option) => {
    const { cluster, writer } = shared();
    expect(writer.call(`STORE CREATE special REPLICAS 3 ${option}`)).toBe('+OK\r\n');
    cluster.advance(500);
    const client = cluster.client();
    expect(client.call('SELECT special', 'SET k v')).toBe('+OK\r\n+OK\r\n');
    expect(hitsOf(cluster, client, ['GET k'])).toBe(0);
    writer.call('STORE DROP special');
  });

  it('a read that fails', () => {
    const { read, writer } = withKey();
    writer.call('RPUSH list a');
    for (let i = 0; i < 10; i++)
      expect(read('GET list')).toEqual({ reply: expect.stringMatching(/^-WRONGTYPE/), hits: 0 });
  });

  it('a read at a level that its store refuses', () => {
    const { cluster, writer, heat, read } = hotRig({ isKept: true, store: { durable: true, policy: 'noeviction' } });
    writer.call('SET k v');
    cluster.advance(100);
    const expected = writer.call('CONSISTENCY ONE GET k');
    expect(expected).toMatch(/^-/);
    heat('GET k');
    expect(read('CONSISTENCY ONE GET k').reply).toBe(expected);
  });

  it.each([
    ['in a standalone server', { isStandalone: true }, { mode: 'standalone' }],
    ['on a cluster port', {}, { storageNodeId: 's1' }],
    ['at feature level 9', { coordinator: { featureLevel: 9 } }, {}],
    ['without memory for them', {}, { hotReadBytes: 0 }],
  ])('all reads %s', (_, options, gateway) => {
    const cluster = new Cluster({ nodes: 1, partitionCount: 4, ...options });
    cluster.addGateway('g1', gateway);
    cluster.advance(2_000);
    expect(hitsOf(cluster, cluster.client(), ['GET k'])).toBe(0);
  });

  it('the keys that are read once', () => {
    const { read, cluster } = shared();
    const operations = () =>
      [...cluster.storage.values()].reduce(
        (sum, { host }) => sum + host.statistics.operations.reduce((a, b) => a + b),
        0,
      );
    const before = operations();
    for (const key of manyKeys(200)) read(`GET ${key}`);
    expect(operations() - before).toBe(200);
  });

  it('a key that is written as often as it is read', () => {
    const { cluster, read, writer, primaryOf } = shared();
    const { statistics } = cluster.storage.get(primaryOf('busy')).host;
    const before = statistics.leaseWaits;
    for (let i = 1; i <= 500; i++) {
      writer.call('INCR busy');
      expect(read('GET busy').reply).toBe(bulk(i));
      cluster.advance(1);
    }
    expect(statistics.leaseWaits - before).toBeLessThan(10);
  });
});

describe('a read that the gateway answers', () => {
  it('needs the rights of its user', () => {
    const { cluster, writer } = withKey();
    writer.call('ACL SETUSER ann on >pw ~k +get');
    const client = cluster.client();
    client.call('AUTH ann pw');
    expect(hitsOf(cluster, client, ['GET k'])).toBeGreaterThan(0);
    writer.call('ACL SETUSER ann resetkeys ~other');
    expect(client.call('GET k')).toMatch(/^-NOPERM/);
  });

  it('waits for the end of a pause', () => {
    const { cluster, writer, heat, reader } = withKey();
    writer.call('CLIENT PAUSE 300 ALL');
    expect(reader.call('GET k')).toBe('');
    cluster.advance(400);
    expect(reader.socket.take()).toBe(bulk('v'));
    writer.call('CLIENT PAUSE 2000 WRITE');
    heat('GET k');
    writer.call('CLIENT UNPAUSE');
  });

  it('appears once in MONITOR', () => {
    const { cluster, heat, read } = shared();
    const monitor = cluster.client('g2');
    monitor.call('MONITOR');
    cluster.advance(100);
    let reads = 1;
    while (read('GET k').hits === 0 && reads < 100) reads++;
    heat('GET k');
    cluster.advance(100);
    expect(monitor.call('RESET').match(/"GET" "k"/gi)).toHaveLength(reads + 1);
  });

  it('counts once in the statistics and in HOTKEYS', () => {
    const { cluster, read, reader, writer, info } = shared();
    writer.call('SET k v');
    reader.call('CONFIG RESETSTAT');
    let hits = 0;
    for (let i = 0; i < 20; i++) hits += read('GET k').hits + read('GET none').hits;
    expect(hits).toBeGreaterThan(20);
    expect([info('keyspace_hits'), info('keyspace_misses')]).toEqual([20, 20]);
    expect(reader.call('INFO commandstats')).toContain('cmdstat_get:calls=40,');
    expect(reader.call('HOTKEYS')).toContain(`${bulk('requests')}:20\r\n`);
    for (let i = 0; i < 5; i++) read('GET k');
    cluster.advance(500);
    expect(writer.call('INFO stats')).toContain('keyspace_hits:25\r\n');
  });

  it('does not count after CONFIG RESETSTAT if it came before', () => {
    const { read, reader, info } = withKey();
    read('GET k', 'GET k');
    reader.call('CONFIG RESETSTAT');
    expect(info('keyspace_hits')).toBe(0);
  });

  it('is never of a missing key while key-miss events are on', () => {
    const { cluster, heat, notify, read } = withKey();
    const listener = cluster.client('g2');
    listener.call('SUBSCRIBE __keyevent@0__:keymiss');
    heat('GET none');
    notify('Em');
    for (let i = 0; i < 100; i++) {
      read('GET none');
      cluster.advance(3);
    }
    expect(listener.call('RESET').match(/none/g)).toHaveLength(100);
    heat('GET k');
    notify('');
  });

  it('is not served once a tracking client, a subscriber or WATCH can know of a write', () => {
    const { cluster, heat, notify, onRevocations, read, writer } = shared();
    writer.call('SET k v');
    notify('KA');
    const [tracker, listener, watcher] = [1, 2, 3].map(() => cluster.client('g2'));
    tracker.call('HELLO 3', 'CLIENT TRACKING ON', 'GET k');
    listener.call('SUBSCRIBE __keyspace@0__:k');
    cluster.advance(200);
    heat('GET k');
    watcher.call('WATCH k');
    onRevocations(() => 'keep');
    writer.call('SET k new');
    cluster.advance(30);
    expect(read('GET k')).toEqual({ reply: bulk('v'), hits: 1 });
    expect(tracker.socket.take() + listener.socket.take()).toBe('');
    cluster.network.release();
    cluster.advance(30);
    expect(tracker.call('RESET')).toContain('invalidate');
    expect(listener.call('RESET')).toContain(bulk('set'));
    expect(execReply(watcher.call(...multi('SET k lost')))).toBe('*-1\r\n');
    notify('');
  });
});
