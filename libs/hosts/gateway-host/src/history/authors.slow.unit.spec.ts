/** The authors of changes, as HISTORY and HISTORY-SCAN show them. */
import { subjectsOf } from '#libs/protocol/wire';
import { manyKeys } from '../whole-stack.support.spec.js';
import { AuthoredCluster, fields } from './undo.support.spec.js';

const STANDALONE = { nodes: 1, isStandalone: true, sharesCalls: true, store: { replicas: 1 } };

describe.each([
  ['three replicas', {}],
  ['a standalone server', STANDALONE],
])('authors on %s', (_name, options) => {
  it('are the user, address, name and command, however the change is made', () => {
    const cluster = new AuthoredCluster(options);
    const ann = cluster.login('ann');
    ann.run('client setname billing');
    const who = { author: 'client', user: 'ann', addr: ann.address, name: 'billing' };
    const script = "redis.call('incr', KEYS[1]) redis.call('append', KEYS[2], 'x')";
    const cases: [commands: (string | string[])[], key: string, command: string, via?: string][] = [
      [['get a', 'set a 1'], 'a', 'set'],
      [['expire a 100'], 'a', 'expire'],
      [['mset a 2 b 2 c 2'], 'c', 'mset'],
      [['rename a d'], 'a', 'rename'],
      [[['set', 'long', 'x'.repeat(2 ** 21)]], 'long', 'set'],
      [[['sadd', 'large', ...manyKeys(600)]], 'large', 'sadd'],
      [['rpush l 1 2', 'blpop l 1'], 'l', 'blpop'],
      [['lmove l m left left'], 'm', 'lmove'],
      [['multi', 'incr b', 'exec'], 'b', 'incr', 'exec'],
      [['multi', 'incr b', 'del c', 'exec'], 'c', 'del', 'exec'],
      [[['eval', script, '2', '{t}a', '{t}b']], '{t}b', 'append', 'eval'],
      [[['eval', script, '2', 'b', 'e']], 'e', 'append', 'eval'],
      [['unlink-match e'], 'e', 'unlink-match'],
      [['flushall'], 'b', 'flushall'],
    ];
    for (const [commands, key, command, via] of cases) {
      ann.all(...commands);
      const latest = ann.latest(key);
      expect([commands[0][0], latest, latest['via']]).toMatchObject([commands[0][0], { ...who, command }, via]);
    }
  });

  it('follow the changes of a connection within a pipeline', () => {
    const cluster = new AuthoredCluster(options);
    cluster.login('ann');
    const client = cluster.login();
    client.post('get a', 'set a 1', 'client setname x', 'get b', 'set b 1', 'auth ann secret', 'set c 1', 'get c');
    cluster.advance(100);
    client.socket.take();
    expect(['a', 'b', 'c'].map(client.latest)).toMatchObject([
      { user: 'default', name: '' },
      { user: 'default', name: 'x' },
      { user: 'ann', name: 'x' },
    ]);
  });

  it('are the server for expiry, also when a client triggers it', () => {
    const cluster = new AuthoredCluster(options);
    const client = cluster.login();
    client.all('set a 1 px 5', 'hset h f 1 g 2', 'hpexpire h 5 fields 1 f');
    cluster.advance(6);
    client.all('append a x', 'hset h k 3');
    const authors = (key) => client.run(`history ${key}`).map((row) => fields(row)['author']);
    expect(authors('a')).toEqual(['client', 'expiry', 'client']);
    expect(authors('h')).toEqual(['client', 'expiry', 'client', 'client']);
  });
});

describe('authors', () => {
  it('are hidden from users who may not run CLIENT LIST', () => {
    const cluster = new AuthoredCluster();
    const admin = cluster.login();
    const bob = cluster.login('bob', { rules: '~* +@all -client|list' });
    admin.run('set a 1');
    expect(Object.keys(bob.latest('a'))).not.toEqual(expect.arrayContaining(['author']));
    expect(JSON.stringify([bob.scan(), bob.all('multi', 'history a', 'set b 1', 'exec')])).not.toContain(admin.address);
    const refused = [
      'history-scan 0 user default',
      'undo from -1s addr 10.0.0.1 match *',
      'hc.changes 0 - 1 * name x',
      'hc.restoreex 0 dryrun 0 0 - - from 0 user default',
    ];
    for (const command of refused) expect(bob.run(command)).toMatch(/^-NOPERM /);
    admin.run('acl setuser bob +client|list');
    expect(bob.latest('a')).toMatchObject({ addr: admin.address });
  });

  it('are sent and stored once, not with every write', () => {
    const costOf = (name: string) => {
      const cluster = new AuthoredCluster();
      const client = cluster.login();
      client.run(['client', 'setname', name]);
      let sent = 0;
      cluster.network.rule = ({ payload }) => ((sent += payload.length), 'deliver');
      for (let i = 0; i < 300; i++) client.run('incr a');
      client.run('history a count 1');
      return { sent, stored: fields(client.run('store info default'))['history_bytes'] };
    };
    const [short, long] = ['n', 'n'.repeat(200)].map(costOf);
    expect(long.sent - short.sent).toBeLessThan(2_000);
    expect(long.stored - short.stored).toBeLessThan(1_000);
  });

  it('are known although the frame that introduced them was lost', () => {
    const cluster = new AuthoredCluster();
    const [admin, ann] = [cluster.login(), cluster.login('ann')];
    admin.run('set {t}0 1');
    const operations = subjectsOf('t').operations('');
    cluster.network.rule = ({ subject }) => (subject.startsWith(operations) ? 'drop' : 'deliver');
    ann.call('set {t}1 1');
    cluster.network.release();
    ann.call('set {t}2 1');
    cluster.advance(1_000);
    expect(ann.socket.take()).toBe('+OK\r\n+OK\r\n');
    expect(['{t}1', '{t}2'].map(admin.latest)).toMatchObject([{ user: 'ann' }, { user: 'ann' }]);
  });

  it('are known after a transaction with their first change was undone', () => {
    const cluster = new AuthoredCluster();
    const ann = cluster.login('ann');
    // The script runs on one node first, which undoes it at the second key.
    ann.run(['eval', "redis.call('set', KEYS[1], 1) redis.call('set', 'b' .. '', 1)", '1', 'a']);
    expect(['a', 'b'].map(ann.latest)).toMatchObject([{ user: 'ann' }, { user: 'ann' }]);
  });

  it('stay known for as long as their changes, and then leave the disk', () => {
    const cluster = new AuthoredCluster({ nodes: 1, partitionCount: 1, store: { replicas: 1, historyMs: 5_000 } });
    const ann = cluster.login('ann');
    const bytes = () => fields(ann.run('store info default'))['history_bytes'];
    for (let i = 0; i < 200; i++) cluster.login().all(['client', 'setname', 'n'.repeat(200)], 'set a 1');
    for (let second = 0; second < 100; second++) {
      ann.run('set a 1');
      cluster.advance(1_000);
    }
    expect(bytes()).toBeLessThan(10_000);
    cluster.restart('s1');
    ann.run('set a 2');
    expect(ann.scan('from -9s').map(({ user }) => user)).toEqual(expect.arrayContaining(['ann']));
    expect(ann.scan('from -9s').filter(({ user }) => user !== 'ann')).toEqual([]);
  });

  it('are the server for an eviction, and for a write that a failover had lost', () => {
    const cluster = new AuthoredCluster({ partitionCount: 4, store: { memoryLimitBytes: 4 * 2 ** 20 } });
    const client = cluster.login();
    const authorsOf = (options: string) => new Set(client.scan(options).map(({ author }) => author));
    const fromS1 = ['s2', 's3'].map((to) => subjectsOf('t').replicate(to, 's1'));
    cluster.network.rule = ({ subject }) => (fromS1.includes(subject) ? 'drop' : 'deliver');
    client.call(...manyKeys(20).map((key) => ['set', key, '1']));
    cluster.cutOff('s1', true);
    cluster.advance(8_000);
    cluster.network.release();
    cluster.cutOff('s1', false);
    cluster.advance(15_000);
    expect(authorsOf('')).toEqual(new Set(['client', 'conflict-resolution']));
    for (const key of manyKeys(300)) client.run(['set', `big:${key}`, 'x'.repeat(20_000)]);
    expect(authorsOf('match big:*')).toEqual(new Set(['client', 'eviction']));
  });
});

describe('HISTORY-SCAN', () => {
  it('filters by pattern, time and author, and lists deleted keys and each flush once', () => {
    const cluster = new AuthoredCluster();
    const [ann, bob] = [cluster.login('ann'), cluster.login('bob', { gateway: 'g2', host: '[::ffff:10.0.0.2]' })];
    ann.run('mset user:1 a user:22 b other c');
    const middle = cluster.mark();
    bob.all('client setname cron', 'del user:1', 'flushdb', 'set other 1', 'flushdb', 'select 1', 'set elsewhere 1');
    const found = (options) =>
      ann
        .scan(options)
        .map(({ key, cause }) => `${key} ${cause}`)
        .toSorted();
    const bobs = ['null cleared', 'null cleared', 'other set', 'user:1 deleted'];
    for (const options of [`from ${middle}`, 'user bob', 'name cron', 'addr 10.0.0.2', `addr ${bob.address}`])
      expect(found(options)).toEqual(bobs);
    expect(found(`match user:* until ${middle}`)).toEqual(['user:1 set', 'user:22 set']);
    expect(found('user ann addr 10.0.0.2')).toEqual([]);
    expect(found('addr 10.0.0')).toEqual([]);
  });

  it('lists hundreds of flushes once each, on several pages', () => {
    const cluster = new AuthoredCluster({ ...STANDALONE, partitionCount: 4 });
    const client = cluster.login();
    for (const key of manyKeys(350)) {
      client.all(['mset', 'a', '1', key, '1'], 'flushdb');
      cluster.advance(3);
    }
    const changes = client.scan('count 1000');
    const times = changes.filter(({ key }) => key === null).map(({ at_ms }) => at_ms);
    expect([changes.length, times.length, new Set(times).size]).toEqual([1_050, 350, 350]);
  });

  it('returns each change once, in pages of any size', () => {
    const cluster = new AuthoredCluster();
    const client = cluster.login();
    client.call(...manyKeys(300).map((key) => ['set', key, '1']), ...Array.from({ length: 700 }, () => 'incr hot'));
    for (const count of [7, 100, 5_000]) {
      const changes = client.scan(`count ${count}`).map(({ key, version }) => `${key} ${version}`);
      expect([changes.length, new Set(changes).size]).toEqual([1_000, 1_000]);
    }
    expect(client.scan('match key:1? count 3')).toHaveLength(10);
  });

  it('reveals no key that the user may not read, not even in a cursor', () => {
    const cluster = new AuthoredCluster({ partitionCount: 2 });
    cluster
      .login()
      .call(...manyKeys(9_000).map((key, i) => ['set', i % 3_000 === 0 ? `mine:${i}` : `secret${key}`, '1']));
    const bob = cluster.login('bob', { rules: '%R~mine:* +@read (~secret* +set)' });
    const pages: unknown[] = [];
    for (let cursor = '0'; pages.length === 0 || cursor !== '0';) {
      const page = bob.run(`history-scan ${cursor} count 1`);
      cursor = page[0];
      pages.push(page, Buffer.from(cursor.split('-')[1] ?? '', 'hex').toString());
    }
    expect(JSON.stringify(pages)).not.toContain('secret');
    expect(bob.scan()).toHaveLength(3);
    expect(bob.run('hc.changes 0 - 1 *')).toMatch(/^-NOPERM /);
  });

  it('refuses bad input', () => {
    const client = new AuthoredCluster().login();
    const errors = {
      x: 'invalid cursor',
      '17': 'invalid cursor',
      '0 count 0': 'not an integer',
      '0 from soon': 'a time is',
      '0 user': 'syntax',
      '0 user a user b': 'syntax',
      '0 dryrun': 'syntax',
    };
    for (const [options, error] of Object.entries(errors))
      expect(client.run(`history-scan ${options}`)).toContain(error);
    expect(client.run('history-scan 1-ff')).toEqual(['0', []]);
  });
});
