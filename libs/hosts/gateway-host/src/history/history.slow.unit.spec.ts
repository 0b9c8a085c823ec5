/** HISTORY, GETAT and RESTORE-TO over a whole cluster, through any of its gateways. */
import { storeFromPreset } from '#libs/control/cluster';
import { decodeReply, type RespValue } from '#libs/protocol/resp';
import { subjectsOf } from '#libs/protocol/wire';
import { Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';

/** Returns the fields of a map reply in its RESP2 form. */
function fieldsOf(reply: string): Record<string, RespValue> {
  const values = decodeReply(Buffer.from(reply, 'latin1')) as readonly RespValue[];
  const plain = values.map((value) => (value instanceof Uint8Array ? Buffer.from(value).toString() : value));
  return Object.fromEntries(plain.flatMap((name, i) => (i % 2 === 0 ? [[name, plain[i + 1]]] : [])));
}

function withHistory(options = {}): Cluster {
  const cluster = formed({ isKept: true, ...options });
  cluster.addGateway('g2');
  cluster.advance(1_000);
  const client = cluster.client();
  client.post('store alter default history 1h');
  cluster.advance(1_000);
  expect(client.socket.take()).toBe(OK);
  return cluster;
}

/** Sends a slow command and returns its reply. */
function later(cluster: Cluster, command: string, gateway = 'g1'): string {
  const client = cluster.client(gateway);
  client.post(command);
  cluster.advance(3_000);
  return client.socket.take();
}

const now = (cluster: Cluster): number => Math.floor(cluster.network.time.wallMs());

describe('the history of a cluster’s entries', () => {
  it('undoes a FLUSHALL through another gateway, and then undoes the restore', () => {
    const cluster = withHistory();
    const [one, two] = [cluster.client('g1'), cluster.client('g2')];
    const keys = manyKeys(300);
    one.call(...keys.map((key) => ['set', key, `v ${key}`]));
    one.call('pexpire key:0 100000', 'set other 1');
    cluster.advance(10);
    const before = now(cluster);
    cluster.advance(10);
    one.call('flushall', 'set key:1 new', 'set key:new 1');
    cluster.advance(10);
    const emptied = now(cluster);
    cluster.advance(10);
    expect(fieldsOf(later(cluster, `restore-to ${before} match key:* dryrun`, 'g2'))).toMatchObject({
      set: 300,
      deleted: 1,
      left: 0,
      skipped: 0,
    });
    expect(two.call('dbsize')).toBe(':2\r\n');
    expect(fieldsOf(later(cluster, `restore-to ${before} match key:*`, 'g2'))).toMatchObject({ set: 300, deleted: 1 });
    expect(one.call('dbsize', 'get key:7', 'exists other key:new')).toBe(':300\r\n$7\r\nv key:7\r\n:0\r\n');
    expect(Number(one.call('pttl key:0').slice(1))).toBeGreaterThan(90_000);
    expect(fieldsOf(later(cluster, `restore-to ${before} match key:*`))).toMatchObject({
      set: 0,
      deleted: 0,
      left: 300,
    });
    expect(fieldsOf(later(cluster, `restore-to ${emptied} match *`))).toMatchObject({ set: 2, deleted: 299 });
    expect(one.call('dbsize', 'get key:1')).toBe(':2\r\n$3\r\nnew\r\n');
  });

  it('restores into another database, beside the present', () => {
    const cluster = withHistory();
    const client = cluster.client();
    client.call('set a old', ['sadd', 'set', ...manyKeys(300)]);
    cluster.advance(10);
    const restore = `restore-to ${now(cluster)} match *`;
    cluster.advance(10);
    client.call('set a new', 'spop set 10');
    for (const options of ['dryrun into 3', 'into 3'])
      expect(fieldsOf(later(cluster, `${restore} ${options}`))).toMatchObject({ set: 2 });
    expect(client.call('get a', 'scard set')).toBe('$3\r\nnew\r\n:290\r\n');
    expect(client.call('select 3', 'get a', 'scard set')).toBe(`${OK}$3\r\nold\r\n:300\r\n`);
    expect(client.call(`${restore} into 16`, `${restore} into`)).toBe(
      '-ERR DB index is out of range\r\n-ERR syntax error\r\n',
    );
  });

  it('shows in STORE INFO from when it is complete', () => {
    const cluster = withHistory();
    const info = (): Record<string, RespValue> => fieldsOf(later(cluster, 'store info default'));
    const { history_since_ms: sinceMs, history_progress: progress } = info();
    expect(progress).toBe('1.0000');
    expect(later(cluster, `restore-to ${Number(sinceMs)} match *`)).toMatch(/^\*/);
    expect(later(cluster, `restore-to ${Number(sinceMs) - 1} match *`)).toMatch(/^-TRIMMED/);
    later(cluster, 'store alter default history off');
    expect(info()).toMatchObject({ history_since_ms: 0, history_progress: '0.0000', history_bytes: 0 });
  });

  it('refuses a restore with the first time that all partitions accept', () => {
    const cluster = formed({ isKept: true });
    const release = cluster.holdHistoryDisk('s3');
    later(cluster, 'store alter default history 1h');
    release();
    cluster.advance(1_000);
    const { history_since_ms: sinceMs } = fieldsOf(later(cluster, 'store info default'));
    expect(later(cluster, 'restore-to -1m match *')).toContain(`-TRIMMED first=${sinceMs} `);
  });

  it('tracks the current time after the clocks were set forward by an hour and back', () => {
    const cluster = withHistory();
    const { time } = cluster.network;
    const client = cluster.client();
    client.call('set a early');
    time.wallOffsetMs = 3_600_000;
    client.call('set a late', 'set b 1');
    cluster.advance(100);
    time.wallOffsetMs = 0;
    cluster.advance(100);
    client.call('set a last');
    cluster.advance(10);
    expect(client.call('getat a -0s')).toBe('$4\r\nlast\r\n');
    expect(fieldsOf(later(cluster, 'restore-to -0s match *'))).toMatchObject({ set: 0, deleted: 0, left: 2 });
    const [, lateMs] = /at_ms\r\n:(\d+)/.exec(client.call('history b')) ?? [];
    expect(fieldsOf(later(cluster, `restore-to ${lateMs} match *`))).toMatchObject({ set: 1, deleted: 0, left: 1 });
    expect(client.call('get a')).toBe('$4\r\nlate\r\n');
  });

  it('lists the changes of a key, newest first', () => {
    const cluster = withHistory();
    const client = cluster.client();
    client.call('set a 1', 'set a two px 500');
    cluster.advance(1_000);
    client.call('set a 3', 'flushall', 'set a 4', 'del a');
    const reply = decodeReply(Buffer.from(client.call('history a'), 'latin1')) as readonly (readonly RespValue[])[];
    const causes = reply.map((row) => Buffer.from(row[3] as Uint8Array).toString());
    expect(causes).toEqual(['deleted', 'set', 'cleared', 'set', 'expired', 'set', 'set']);
    expect(client.call('history a count 1')).toMatch(/^\*1\r\n/);
    expect(client.call('history b')).toBe('*0\r\n');
    expect(client.call('history a count 0', 'history a 3', 'history a last 3')).toBe(
      '-ERR value is not an integer or out of range\r\n-ERR syntax error\r\n-ERR syntax error\r\n',
    );
  });

  it('reports where the history begins instead of returning an empty result', () => {
    const cluster = withHistory();
    const client = cluster.client();
    client.call('set a 1');
    const early = now(cluster) - 600_000;
    expect(client.call(`getat a ${early}`)).toMatch(
      /^-TRIMMED first=\d+ the history does not reach back so far: it begins at 2023-11-14T/,
    );
    expect(client.call('getat a -10m')).toMatch(/^-TRIMMED /);
    expect(later(cluster, `restore-to ${early} match *`)).toMatch(/^-TRIMMED /);
    expect(client.call('get a', 'getat a -0s', 'getat a soon', 'getat a 9999999999999')).toMatch(
      /^\$1\r\n1\r\n\$1\r\n1\r\n-ERR a time is .*\r\n-ERR the time lies in the future\r\n$/,
    );
    expect(client.call('restore-to -1s', 'restore-to -1s match * now', 'restore-to soon match *')).toMatch(
      /^-ERR wrong number.*\r\n-ERR syntax error\r\n-ERR a time is/,
    );
  });

  it('begins when a store enables it, and is deleted when the store disables it', () => {
    const cluster = formed({ isKept: true });
    const client = cluster.client();
    client.call('set a 1');
    expect(client.call('history a')).toBe(
      '-ERR the store keeps no history: STORE ALTER default HISTORY 24h begins one\r\n',
    );
    const hint = /backup --from-log.*restore --missing/;
    for (const command of ['restore-to -1s match *', 'undo from -1s match *'])
      expect(later(cluster, command)).toMatch(hint);
    expect(later(cluster, 'store alter default history 1d maxhistory 2mb')).toBe(OK);
    expect(later(cluster, 'restore-to -1h match *')).toMatch(new RegExp(`^-TRIMMED .*${hint.source}`));
    expect(client.call('getat a -0s')).toBe('$1\r\n1\r\n');
    expect(client.call('history a')).toContain('found');
    expect(later(cluster, 'store alter default history off')).toBe(OK);
    expect(client.call('getat a -0s')).toContain('keeps no history');
    expect(later(cluster, 'store alter default history 1d')).toBe(OK);
    expect(client.call('getat a -0s', 'getat a -2s')).toMatch(/^\$1\r\n1\r\n/);
  });

  it('is refused with a reason if the nodes have no persistence', () => {
    const cluster = formed();
    expect(later(cluster, 'store alter default history 1h')).toBe(OK);
    const client = cluster.client();
    expect(client.call('history a', 'getat a -1s')).toBe(
      '-ERR the store keeps no history: its storage nodes keep nothing on disk (persistence.enabled)\r\n'.repeat(2),
    );
    expect(later(cluster, 'restore-to -1s match *')).toContain('-ERR the store keeps no history');
  });

  it('moves with its partitions', () => {
    const cluster = withHistory();
    const client = cluster.client();
    const keys = manyKeys(100);
    client.call(...keys.map((key) => ['set', key, 'old']));
    cluster.advance(10);
    const before = now(cluster);
    cluster.addStorage('s4');
    cluster.advance(20_000);
    expect(cluster.shares).toEqual([4, 4, 4, 4]);
    for (const time of [String(before), '-0s'])
      expect(client.call(...keys.map((key) => ['getat', key, time]))).toBe('$3\r\nold\r\n'.repeat(100));
  });
});

describe('a history with three replicas', () => {
  const stores = [storeFromPreset('general', { name: 'default', replicas: 3, historyMs: 3_600_000 })];

  it('begins at once in a new cluster, whose owners ask each other at the same time', () => {
    const cluster = new Cluster({ isKept: true, stores });
    cluster.addGateway();
    const asks = subjectsOf('t').historyOf('');
    for (let ms = 0; ms < 3_000; ms += 50) {
      cluster.network.rule = ({ subject }) => (subject.startsWith(asks) ? 'keep' : 'deliver');
      cluster.advance(50);
      cluster.network.release();
    }
    const keys = manyKeys(100);
    expect(cluster.client().call(...keys.map((key) => ['getat', key, '-0s']))).toBe('$-1\r\n'.repeat(keys.length));
  });

  it('begins within two seconds in a new cluster with 256 partitions', () => {
    const cluster = formed({ isKept: true, stores, partitionCount: 256 });
    expect(fieldsOf(cluster.client().call('store info default')).history_progress).toBe('1.0000');
  });

  it('keeps its start through a failover to an owner that began later', () => {
    const cluster = formed({ isKept: true, stores: [{ ...stores[0], historyMs: 0 }] });
    const client = cluster.client();
    const keys = manyKeys(100);
    client.call(...keys.map((key) => ['set', key, 'old']));
    // Only s1 gets its history started at once.
    const late = ['s2', 's3'].map((node) => cluster.holdHistoryDisk(node));
    expect(later(cluster, 'store alter default history 1h')).toBe(OK);
    const before = now(cluster);
    cluster.advance(100);
    client.call(...keys.map((key) => ['set', key, 'new']));
    for (const release of late) release();
    cluster.advance(5_000);
    cluster.cutOff('s1', true);
    cluster.advance(6_000);
    expect(fieldsOf(later(cluster, 'store info default')).history_since_ms).toBeLessThan(before);
    expect(fieldsOf(later(cluster, `restore-to ${before} match *`))).toMatchObject({ set: 100 });
    expect(client.call('get key:7')).toBe('$3\r\nold\r\n');
  });

  it('restores again what a failover has lost', () => {
    const cluster = formed({ isKept: true, stores });
    const client = cluster.client();
    const keys = manyKeys(100);
    client.call(...keys.map((key) => ['set', key, 'old']));
    cluster.advance(100);
    const before = now(cluster);
    cluster.advance(100);
    client.call('flushall');
    cluster.advance(100);
    const fromS1 = ['s2', 's3'].map((to) => subjectsOf('t').replicate(to, 's1'));
    cluster.network.rule = ({ subject }) => (fromS1.includes(subject) ? 'drop' : 'deliver');
    client.post(`restore-to ${before} match *`);
    cluster.advance(200);
    cluster.cutOff('s1', true);
    cluster.advance(15_000);
    expect(fieldsOf(client.socket.take())).toMatchObject({ set: 100 });
    expect(client.call('dbsize')).toBe(':100\r\n');
  });
});
