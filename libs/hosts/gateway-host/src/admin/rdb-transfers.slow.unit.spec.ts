import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { RdbFileReader } from '#libs/protocol/rdb';
import { formed, manyKeys } from '../whole-stack.support.spec.js';
import { heldBy, NOTHING_HELD } from './cuts-rig.support.spec.js';

const REQUEST = ['REPLCONF capa eof', 'REPLCONF rdb-only 1', 'SYNC'];
const LIBRARY = "#!lua name=one\nredis.register_function('one', function() return 1 end)";

/** Returns `database key` for each key of the file in a reply, and the code of each library. */
function recordsOf(reply: string): string[] {
  const [, , file] = /\$EOF:(\w{40})\r\n([^]*)\1$/.exec(reply)!;
  const reader = new RdbFileReader(file.length);
  reader.push(latin1Bytes(file));
  const records: string[] = [];
  for (let record = reader.next()!; record.type !== 'end'; record = reader.next()!) {
    const bytes = record.type === 'key' ? record.key : record.code;
    records.push((record.type === 'key' ? `${record.database} ` : '') + latin1Text(bytes, 0, bytes.length));
  }
  return records;
}

describe('SYNC', () => {
  it('sends the libraries and all databases after the earlier replies, and closes the connection', () => {
    const cluster = formed();
    const client = cluster.client();
    client.post(['FUNCTION', 'LOAD', LIBRARY], 'SET a 1', 'SELECT 9', 'RPUSH b x', ...REQUEST, 'PING');
    cluster.advance(500);
    const [library, ...keys] = recordsOf(client.socket.text);
    expect([library, keys.toSorted()]).toEqual([LIBRARY, ['0 a', '9 b']]);
    expect(client.socket.isEnded).toBe(true);

    const second = cluster.client();
    second.post('REPLCONF rdb-filter-only functions', ...REQUEST);
    cluster.advance(100);
    expect(recordsOf(second.socket.text)).toEqual([LIBRARY]);
  });

  it.each([
    ['--rdb', REQUEST],
    ['--cluster backup', ['CLUSTER NODES', 'SYNC']],
  ])('sends redis-cli %s only the keys of a cluster port, and all keys of a gateway', (_, request) => {
    const cluster = formed();
    for (const node of [1, 2]) {
      const advertise = { host: 'h', respPort: 7000 + node, httpPort: 0, adminPort: 0 };
      cluster.addGateway(`s${node}--port`, { storageNodeId: `s${node}`, advertise });
    }
    cluster.advance(2_000);
    cluster.client().call(...manyKeys(60).map((key) => `SET ${key} 1`));
    for (const id of ['s1--port', 's2--port', 'g1']) {
      const client = cluster.client(id);
      const own = client.call('KEYS *').match(/key:\d+/g)!;
      client.post(...request);
      cluster.advance(500);
      expect(recordsOf(client.socket.text).toSorted()).toEqual(own.map((key) => `0 ${key}`).toSorted());
    }
    expect(cluster.client().call('CLUSTER NODES', 'REPLCONF capa eof', 'SYNC')).toContain('replicas are not supported');
  });

  it('keeps the expiries of hash fields', () => {
    const cluster = formed({ nodes: 1 });
    const client = cluster.client();
    client.post('HSET h f v', 'HPEXPIREAT h 4000000000000 FIELDS 1 f', ...REQUEST);
    cluster.advance(500);
    const [, , file] = /\$EOF:(\w{40})\r\n([^]*)\1$/.exec(client.socket.text)!;
    const reader = new RdbFileReader(file.length);
    reader.push(latin1Bytes(file));
    expect(reader.next()).toMatchObject({ value: { expiries: [4_000_000_000_000] } });
  });

  it('fails if a named store has keys, unless the client is in one store or wants no keys', () => {
    const cluster = formed({ nodes: 1 });
    const replyTo = (...commands: string[]): string => {
      const { post, socket } = cluster.client();
      post(...commands);
      cluster.advance(500);
      return socket.text;
    };
    const users = ['team', 'default'].map(
      (store) => `ACL SETUSER of-${store} on nopass store=${store} ~* +@all -@admin +sync +replconf`,
    );
    replyTo('STORE CREATE team', ...users, 'SET a 1');
    expect(recordsOf(replyTo(...REQUEST, 'PING'))).toEqual(['0 a']);
    replyTo('SELECT team', 'SET b 1');
    expect(replyTo(...REQUEST)).toMatch(/\n-ERR .*others with keys: team; .*hypercache export --store.*\r\n$/);
    expect(recordsOf(replyTo('AUTH of-team x', ...REQUEST))).toEqual(['0 b']);
    expect(recordsOf(replyTo('SELECT team', ...REQUEST))).toEqual(['0 b']);
    expect(recordsOf(replyTo('AUTH of-default x', ...REQUEST))).toEqual(['0 a']);
    expect(recordsOf(replyTo('REPLCONF rdb-filter-only functions', ...REQUEST))).toEqual([]);
  });

  it.each([
    ['a Bloom filter', 'BF.ADD k a'],
    ['a stream whose encoding depends on the server', `XADD k * f ${'x'.repeat(16_378)}`],
  ])('breaks off a file that would have %s', (_, command) => {
    const cluster = formed({ nodes: 1 });
    const { post, socket } = cluster.client();
    post(command, ...REQUEST);
    cluster.advance(500);
    expect(socket.text).toContain('$EOF:');
    expect(socket.text).not.toMatch(/\$EOF:(\w{40})[^]*\1/);
    expect(socket.isDestroyed).toBe(true);
  });

  it('pauses while its client is behind, and limits the transfers', () => {
    const cluster = formed({ nodes: 1 });
    cluster.client().call('SET a 1');
    const [slow, stuck] = [cluster.client(), cluster.client()];
    for (const { call, socket } of [slow, stuck]) {
      call(...REQUEST);
      socket.queuedBytes = 2 ** 21;
    }
    cluster.advance(200);
    expect(slow.socket.text).toBe('');
    expect(cluster.client().call(...REQUEST)).toContain('-BUSY');
    slow.socket.queuedBytes = 0;
    cluster.advance(100);
    expect([slow.socket.text.startsWith('REDIS0010'), slow.socket.isEnded]).toEqual([true, true]);
    cluster.advance(60_000);
    expect([stuck.socket.text, stuck.socket.isDestroyed]).toEqual(['', true]);
  });

  it('keeps a transfer for the operator while a team does not read its files', () => {
    const cluster = formed({ nodes: 1 });
    cluster.client().post('STORE CREATE team', 'ACL SETUSER team on nopass store=team ~* +@all');
    cluster.advance(500);
    const begin = (...login: string[]) => {
      const { call, socket } = cluster.client();
      const reply = call(...login, ...REQUEST);
      socket.queuedBytes = 2 ** 21;
      return { reply, socket };
    };
    const stuck = begin('AUTH team x');
    expect(stuck.reply).toContain('$EOF');
    expect(begin('AUTH team x').reply).toContain('-BUSY');
    expect(begin().reply).toContain('$EOF');
    stuck.socket.queuedBytes = 0;
    cluster.advance(100);
    expect(begin('AUTH team x').reply).toContain('$EOF');
  });

  it('waits for a storage node that is unreachable, and sends each key once', () => {
    const cluster = formed();
    const client = cluster.client();
    client.call(...manyKeys(40).map((key) => `SET ${key} 1`));
    cluster.cutOff('g1', true);
    client.post(...REQUEST);
    cluster.advance(3_000);
    expect(client.socket.isEnded).toBe(false);
    cluster.cutOff('g1', false);
    cluster.advance(5_000);
    expect(recordsOf(client.socket.text).toSorted()).toEqual(
      manyKeys(40)
        .map((key) => `0 ${key}`)
        .toSorted(),
    );
  });

  it('sends one moment, and keeps its cut for a slow client', () => {
    const cluster = formed();
    const [writer, client] = [cluster.client(), cluster.client()];
    const keys = manyKeys(40);
    writer.call(...keys.map((key) => `SET ${key} 1`));
    const write = client.socket.write.bind(client.socket);
    client.socket.write = (...parts) => {
      if (heldBy(cluster).cuts > 0 && !client.socket.text.includes('REDIS')) client.socket.queuedBytes = 2 ** 21;
      return write(...parts);
    };
    client.post(...REQUEST);
    cluster.advance(200);
    writer.call(['DEL', ...keys], 'SET later 1');
    cluster.advance(59_000);
    expect([client.socket.isEnded, heldBy(cluster).cuts]).toEqual([false, 3]);
    client.socket.queuedBytes = 0;
    cluster.advance(200);
    expect(recordsOf(client.socket.text).toSorted()).toEqual(keys.map((key) => `0 ${key}`).toSorted());
    expect(heldBy(cluster)).toEqual(NOTHING_HELD);
  });

  it('keeps the keys of a database together within a chunk', () => {
    const cluster = formed({ nodes: 1, partitionCount: 1 });
    const client = cluster.client();
    const writes = manyKeys(20).map((key) => `SET ${key} 1`);
    client.post(...writes, 'SELECT 1', ...writes, ...REQUEST);
    cluster.advance(500);
    const databases = recordsOf(client.socket.text).map(([database]) => database);
    expect(databases.join('')).toBe('0'.repeat(20) + '1'.repeat(20));
  });

  it('refuses replicas, and users without the admin category or all keys', () => {
    const cluster = formed({ nodes: 1 });
    const client = cluster.client();
    expect(client.call('REPLCONF capa eof', 'SYNC')).toContain('-ERR replicas are not supported');
    expect(client.call('REPLCONF ack 1', 'REPLCONF capa')).toMatch(/^-ERR Unrecognized.*\r\n-ERR syntax/);
    client.post('ACL SETUSER reader on nopass ~* +@all -@admin', 'ACL SETUSER partial on nopass ~a* +@all');
    cluster.advance(200);
    for (const user of ['reader', 'partial']) {
      expect(cluster.client().call(`AUTH ${user} x`, ...REQUEST)).toMatch(/-NOPERM[^\n]*\n$/);
    }
  });
});
