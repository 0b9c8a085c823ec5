/** To a user whose rules name one store, that store is the whole server. */
import { confiningStore, NO_RIGHTS, withRule } from '#libs/control/cluster';
import { latin1Bytes, sha1Hex } from '#libs/foundation/kernel';
import { standalone } from '../standalone.support.spec.js';
import { formed } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const NULL = '$-1\r\n';
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const MISSING = "-ERR unknown store 'billing'\r\n";

function setUp(cluster = formed({ nodes: 2, partitionCount: 4 })) {
  const admin = cluster.client();
  const change = (...lines: string[]): void => {
    for (const line of lines) {
      admin.post(line);
      cluster.advance(200);
      expect(admin.socket.take()).toBe(OK);
    }
  };
  change('store create billing maxmemory 8mb policy lru', 'store create other');
  change('acl setuser ann on >pw store=billing ~* &* +@all', 'acl setuser root on >pw ~* &* +@all');
  change('acl setuser bob on >pw store=other ~* &* +@all');
  const logIn = (user = 'ann', gateway = 'g1') => {
    const client = cluster.client(gateway);
    expect(client.call(`auth ${user} pw`)).toBe(OK);
    return client;
  };
  const read = (place: string, line: string): string => cluster.client().call(`select ${place}`, line).slice(OK.length);
  return { cluster, admin, change, logIn, read };
}

it.each([
  [['store=a', '+@all'], 'a'],
  [['store=a'], 'a'],
  [['store=default', '+get'], 'default'],
  [['store=a', '+get', '(store=a +set)'], 'a'],
  [['(store=a +get ~*)'], 'a'],
  [['+@all'], undefined],
  [['store=a', 'store=b', '+@all'], undefined],
  [['store=a', '+get', '(+set)'], undefined],
  [['~*', '(store=a +get)'], undefined],
  [['resetstores', '+@all'], undefined],
  ...['a*', 'a?', '[a]', '\\a', '*'].map((pattern) => [[`store=${pattern}`, '+@all'], undefined]),
])('the rules %j confine a user to %s', (rules, store) => {
  expect(confiningStore(rules.reduce(withRule, NO_RIGHTS))).toBe(store);
});

describe('the store of a connection', () => {
  it('follows the login, and SELECT chooses its databases', () => {
    const { cluster, logIn, read } = setUp();
    const ann = logIn();
    expect(ann.call('set k 0', 'select 3', 'set k 3', 'dbsize', 'select billing', 'get k')).toBe(
      `${OK.repeat(3)}:1\r\n${OK}${bulk('0')}`,
    );
    expect([read('billing 3', 'get k'), read('3', 'get k'), read('0', 'get k')]).toEqual([bulk('3'), NULL, NULL]);
    for (const line of ['select default', 'select other 1']) expect(ann.call(line)).toMatch(/^-NOPERM/);
    expect(cluster.client().call('select 3', 'hello 2 auth ann pw', 'get k')).toContain(bulk('3'));
  });

  it('changes with a second login and with RESET, unless the client has named it', () => {
    const { logIn } = setUp();
    const { call, session } = logIn();
    const after = (...lines: string[]): string => (call(...lines), session.store);
    expect(after('auth bob wrong')).toBe('billing');
    expect(after('auth bob pw')).toBe('other');
    expect(after('auth root pw')).toBe('default');
    expect(after('select other', 'auth ann pw')).toBe('billing');
    expect(after('select billing', 'auth root pw')).toBe('billing');
    expect(after('auth ann pw', 'reset')).toBe('default');
  });

  it('is that of a confined user `default`, also after RESET', () => {
    const { cluster, change, logIn, read } = setUp();
    const root = logIn('root');
    const before = cluster.client();
    change('acl setuser default store=billing');
    expect([before.session.isClosed, root.session.isClosed]).toEqual([true, false]);
    expect(cluster.client().call('set a 1', 'reset', 'set b 1')).toBe(`${OK}+RESET\r\n${OK}`);
    expect([read('billing', 'dbsize'), logIn('root').call('dbsize')]).toEqual([':2\r\n', ':0\r\n']);
  });

  it('stays in transactions and scripts', () => {
    const { logIn, read } = setUp();
    const ann = logIn();
    expect(ann.call('multi', 'select 2', 'set k t', 'select billing 4', 'set k u', 'exec')).toContain(`*4\r\n${OK}`);
    expect(ann.call(['eval', "redis.call('select', 5) return redis.call('set', 'k', 's')", '0'])).toBe(OK);
    expect([2, 4, 5].map((database) => read(`billing ${database}`, 'get k'))).toEqual([...'tus'].map(bulk));
    expect(ann.call(['eval', "return redis.call('select', 'default')", '0'])).toMatch(/^-/);
    expect(logIn('root').call('multi', 'auth ann pw', 'set k v', 'exec')).toMatch(/one store.*EXECABORT/s);
    expect(read('0', 'info keyspace')).not.toContain('db');
  });

  it('is closed when the rules confine its user to another store, and kept when they widen', () => {
    const { change, logIn } = setUp();
    const ann = logIn();
    change('acl setuser ann store=other');
    expect([ann.call('set k v'), ann.session.store]).toEqual([OK, 'billing']);
    change('acl setuser ann resetstores store=other');
    expect([ann.session.isClosed, logIn().session.store]).toEqual([true, 'other']);
  });

  it('fails while the store is missing, and continues in a new one of that name', () => {
    const { change, logIn, read } = setUp();
    const early = logIn();
    change('store drop billing keepusers');
    const late = logIn();
    expect(early.call('set k v')).toMatch(/^-ERR unknown store/);
    expect(late.call('set k v', 'select 0', 'flushall', 'auth ann pw', 'get k')).toBe(
      MISSING + OK + MISSING + OK + MISSING,
    );
    expect(late.call('multi', 'set k v', 'exec')).toContain('EXECABORT');
    expect(late.call('info')).toContain('maxmemory:0');
    change('store create billing');
    expect([early.call('set a 1'), late.call('set b 1')]).toEqual([OK, OK]);
    expect([read('billing', 'dbsize'), read('0', 'dbsize')]).toEqual([':2\r\n', ':0\r\n']);
  });

  it('is found once a starting gateway has the cluster table', () => {
    const { cluster, read } = setUp();
    const rules = ['store=billing', '~*', '+@all'].reduce(withRule, NO_RIGHTS);
    cluster.addGateway('g2', { users: new Map([['cat', 'pw']]), userRules: new Map([['cat', rules]]) });
    const cat = cluster.client('g2');
    cat.post('auth cat pw', 'select 1', 'set k early');
    cluster.advance(2000);
    expect(cat.socket.take()).toMatch(/^\+OK\r\n\+OK\r\n-(CLUSTERDOWN|LOADING)/);
    expect([cat.call('set k v'), read('billing 1', 'get k')]).toEqual([OK, bulk('v')]);
  });
});

describe('STORE DROP', () => {
  const REFUSED = /^-WRONGPASS/;

  it("turns off the store's users, also configured ones, and closes their connections at every gateway", () => {
    const { cluster, admin, change, logIn } = setUp();
    const rules = ['store=billing', '~*', '+@all'].reduce(withRule, NO_RIGHTS);
    const users = new Map(['cat', 'ops'].map((name) => [name, 'pw']));
    cluster.addGateway('g2', { users, userRules: new Map([['cat', rules]]) });
    cluster.advance(2000);
    change('acl setuser dan on >pw store=billing +@all', 'acl setuser wide on >pw store=billing store=other +@all');
    const former = [logIn(), logIn('ann', 'g2'), logIn('cat', 'g2'), logIn('dan')];
    const [ops, ...others] = [logIn('ops', 'g2'), logIn('bob'), logIn('wide')];
    change('acl setuser dan off');
    ops.post('store drop billing');
    cluster.advance(200);
    expect(ops.socket.take()).toBe('+OK Warning: the users of this store were turned off: ann, cat\r\n');
    expect([...former, ...others].map(({ session }) => session.isClosed)).toEqual([
      true,
      true,
      true,
      true,
      false,
      false,
    ]);
    change('store create billing');
    for (const user of ['ann', 'cat']) expect(cluster.client('g2').call(`auth ${user} pw`)).toMatch(REFUSED);
    change('acl setuser ann on');
    expect([logIn().call('set k v'), admin.call('store drop billing keep')]).toEqual([OK, '-ERR syntax error\r\n']);
  });

  it('turns off more users than one change holds, and replies to one of them', () => {
    const { cluster, admin, change, logIn } = setUp();
    change(...Array.from({ length: 70 }, (_, i) => `acl setuser u${i} on store=billing +get`));
    const ann = logIn();
    ann.post('store drop billing');
    cluster.advance(400);
    expect([ann.socket.take(), ann.socket.isEnded]).toEqual([expect.stringMatching(/^\+OK .*: ann, u0, .*u9\r/), true]);
    expect(admin.call('acl list').match(/user \w+ on/g)).toEqual(['user bob on', 'user default on', 'user root on']);
  });

  it('turns off nobody if it fails', () => {
    const { cluster, admin, change } = setUp();
    change('acl setuser cat on store=default +get', 'acl setuser dan on store=later +get');
    admin.post('store drop default', 'store drop later');
    cluster.advance(400);
    expect(admin.socket.take()).toMatch(/^-ERR .*cannot be dropped\r\n-ERR there is no store "later"; stores: /);
    expect(admin.call('acl list')).not.toContain(' off ');
  });

  it('keeps a connection with an earlier password out of the next store', () => {
    const { change, logIn } = setUp();
    const ann = logIn();
    change('acl setuser ann resetpass >next', 'store drop billing keepusers', 'store create billing');
    expect(ann.session.isClosed).toBe(true);
  });
});

describe('the server that a confined user sees', () => {
  const codesOf = (info: string) => info.match(/(?<=errorstat_)\w+:count=\d+/g) ?? [];
  const failing = (code: string) => ['eval', `return redis.error_reply('${code} x')`, '0'];

  it("has only the errors of its store's users", () => {
    const { admin, change, logIn } = setUp();
    const ann = logIn();
    logIn('bob').call(failing('THEIRS'), 'multi', failing('QUEUED'), 'exec');
    ann.call(failing('OWN'), 'multi', failing('OWN'), 'select 99', 'exec');
    const own = ['ERR:count=1', 'OWN:count=2'];
    expect(codesOf(logIn().call('info errorstats'))).toEqual(own);
    expect(codesOf(ann.call(['eval', "return redis.call('info', 'errorstats')", '0']))).toEqual(own);
    expect(codesOf(admin.call('info errorstats'))).toEqual([...own, 'QUEUED:count=1', 'THEIRS:count=1']);
    change('store drop billing keepusers', 'store create billing');
    expect(codesOf(ann.call('info errorstats'))).toEqual([]);
    admin.call('config resetstat');
    expect(codesOf(logIn('bob').call('info errorstats'))).toEqual([]);
  });

  it("shows only the scripts that its store's users have sent, at any gateway", () => {
    const { cluster, change, logIn } = setUp();
    cluster.addGateway('g2', { clientIdBase: 1000 });
    cluster.advance(2000);
    const [ann, bob] = [logIn(), logIn('bob')];
    const sources = ['return 1', 'return 2', 'return 3', 'return 4'];
    const shas = sources.map((source) => sha1Hex(latin1Bytes(source)));
    ann.call(['eval', sources[0], '0'], ['script', 'load', sources[1]], ['eval', sources[2], '0']);
    bob.call(['eval', sources[2], '0'], ['script', 'load', sources[3]], `evalsha ${shas[0]} 0`);
    const shownTo = (client) =>
      shas.map((sha) => /return (\d)|NOSCRIPT/.exec(client.call(`script show ${sha}`))![1] ?? '-');
    for (const gateway of ['g1', 'g2'])
      expect(['ann', 'bob', 'root'].map((user) => shownTo(logIn(user, gateway)).join(''))).toEqual([
        '123-',
        '--34',
        '1234',
      ]);
    const far = logIn('ann', 'g2');
    cluster.cutOff('g1', true);
    expect(far.call(`script show ${shas[1]}`)).toBe(bulk(sources[1]));
    cluster.cutOff('g1', false);
    change('store drop billing keepusers', 'store create billing');
    expect(shownTo(ann).join('')).toBe('----');
  });

  it("calls no script by its SHA1 that only another store's users have sent, at any gateway", () => {
    const { cluster, admin, logIn } = setUp();
    cluster.addGateway('g2', { clientIdBase: 1000 });
    cluster.advance(2000);
    const shas = [1, 2, 3, 4, 5].map((n) => sha1Hex(latin1Bytes(`return ${n}`)));
    logIn().call(['eval', 'return 1', '0'], ['script', 'load', 'return 2']);
    admin.call(['eval', 'return 3', '0'], ['script', 'load', 'return 4']);
    const bob = logIn('bob');
    expect(bob.call('multi', ['script', 'load', 'return 5'], `evalsha ${shas[4]} 0`, 'exec')).toMatch(/:5\r\n$/);
    for (const gateway of ['g2', 'g1'])
      for (const [user, expected] of Object.entries({ ann: '1234-', bob: '--345', root: '12345' })) {
        const client = logIn(user, gateway);
        const exists = client.call(['script', 'exists', ...shas]).match(/(?<=:)\d/g)!;
        const results = shas.map((sha) => /^:(\d)|^-NOSCRIPT/.exec(client.call(`evalsha ${sha} 0`))![1] ?? '-');
        expect([results.join(''), exists.join('')]).toEqual([
          expected,
          expected.replace(/\d/g, '1').replace(/-/g, '0'),
        ]);
      }
  });

  it('has the keys, memory and policy of its store', () => {
    const { cluster, admin, logIn } = setUp();
    admin.call('mset a 1 b 2 c 3', 'select 7', 'set a 1', 'select other', 'set a 1');
    const ann = logIn();
    ann.call('set a 1', 'select 2', 'set a 1', 'set b 1');
    const info = ann.call('info');
    expect(info.match(/^db\d+:keys=\d+/gm)).toEqual(['db0:keys=1', 'db2:keys=2']);
    expect(info).toMatch(/maxmemory:8388608\r\n.*maxmemory_policy:allkeys-lru/s);
    expect(info + ann.call('info hypercache', 'cluster info')).not.toMatch(
      /store_|storage_memory|overridden_users|long_scripts/,
    );
    expect(ann.call('config get maxmemory-policy')).toContain('allkeys-lru');
    expect(ann.call('config get *')).not.toContain('security.');
    expect(ann.call('memory stats')).toContain('keys.count\r\n:3\r\n');
    cluster.advance(2000);
    expect(ann.call(['eval', "return redis.call('info', 'memory', 'keyspace')", '0'])).toMatch(
      /allkeys-lru.*Keyspace\r\ndb0:keys=1,[^\n]*\ndb2:keys=2,[^\n]*\n\r\n$/s,
    );
    expect(admin.call('info keyspace stores')).toMatch(
      /db0:keys=3.*db7:keys=1.*store_billing:keys=3.*store_other:keys=1/s,
    );
  });

  it('has the same databases in a script as outside', () => {
    const { cluster, logIn } = setUp();
    const ann = logIn();
    ann.call('select 3', 'set a 1 ex 1000', 'select 15', 'set a 1', 'hset h f v', 'hexpire h 1000 fields 1 f');
    cluster.advance(2000);
    const rowsOf = (info: string) => info.replaceAll(/avg_ttl=99\d{4}/g, 'avg_ttl=99x').match(/^db\d+:.*/gm);
    const rows = rowsOf(ann.call(['eval', "return redis.call('info', 'keyspace')", '0']));
    expect(rows).toEqual([
      'db3:keys=1,expires=1,avg_ttl=99x,subexpiry=0',
      expect.stringMatching(/^db15:keys=2,.*subexpiry=1$/),
    ]);
    expect(rows).toEqual(rowsOf(ann.call('info keyspace')));
  });

  it('is all that SWAPDB and FLUSHALL change', () => {
    const { admin, logIn, read } = setUp(standalone().cluster);
    admin.call('set k default');
    const ann = logIn();
    expect(ann.call('set k own', 'swapdb 0 1', 'select 1', 'get k')).toBe(OK.repeat(3) + bulk('own'));
    expect(ann.call('select 0', 'flushall', 'select 1', 'dbsize')).toBe(`${OK.repeat(3)}:0\r\n`);
    expect(read('0', 'get k')).toBe(bulk('default'));
  });

  it('has only the clients of its store, at every gateway', () => {
    const { cluster, logIn } = setUp();
    cluster.addGateway('g2', { clientIdBase: 1000 });
    cluster.advance(2000);
    const ann = logIn();
    const [mate, ...others] = [logIn('ann', 'g2'), logIn('bob'), logIn('bob', 'g2')];
    expect(ann.call('client list').match(/user=\w+/g)).toEqual(['user=ann', 'user=ann']);
    for (const { session, call } of others) {
      call('blpop list 0');
      expect(ann.call(`client unblock ${session.id}`, `client kill id ${session.id}`)).toBe(':0\r\n:0\r\n');
      expect(ann.call(`client tracking on redirect ${session.id}`)).toMatch(/^-ERR The client ID/);
    }
    expect(ann.call(`client tracking on redirect ${mate.session.id}`)).toBe(OK);
    mate.call('blpop list 0');
    expect(ann.call(`client unblock ${mate.session.id}`, 'client kill not-name x')).toBe(':1\r\n:1\r\n');
  });
});

describe('Pub/Sub', () => {
  const channelsOf = (pushes: string): string[] => pushes.match(/__key\w+@[\w/]+__:\w+/g) ?? [];

  function notifying() {
    const rig = setUp();
    for (const { host, buses } of rig.cluster.storage.values()) host.notifyKeyspaceEvents('KEA', buses[1]);
    const listen = (user: string, line: string) => {
      const client = rig.logIn(user);
      client.call(line);
      return () => channelsOf(client.socket.take());
    };
    const write = (): void => {
      for (const place of ['0', '2', 'other', 'billing', 'billing 2']) rig.read(place, `set ${place[0]} v`);
      rig.cluster.advance(100);
    };
    return { ...rig, listen, write };
  }

  it.each(['sharedchannels', 'privatechannels'])('notifies a confined user with %s by number and by name', (rule) => {
    const { change, listen, write } = notifying();
    change(`acl setuser ann ${rule}`);
    const numbered = listen('ann', 'subscribe __keyevent@0__:set __keyspace@2__:b __keyspace@2__:2');
    const named = listen('ann', 'psubscribe __keyspace@billing__:*');
    const both = listen('ann', 'psubscribe __keyspace@*');
    write();
    expect(numbered()).toEqual(['__keyevent@0__:set', '__keyspace@2__:b']);
    expect(named()).toEqual(['__keyspace@billing__:b']);
    expect(both()).toEqual(['__keyspace@0__:b', '__keyspace@2__:b']);
  });

  it('gives other users only the names that include the store', () => {
    const { listen, write } = notifying();
    const all = listen('root', 'psubscribe __keyspace@*');
    write();
    expect(all().map((name) => name.slice('__keyspace@'.length))).toEqual([
      '0__:0',
      '2__:2',
      'other__:o',
      'billing__:b',
      'billing/2__:b',
    ]);
  });

  it('does not pass on what another client publishes as a notification of a store', () => {
    const { admin, change, listen } = notifying();
    change('acl setuser ann privatechannels');
    listen('ann', 'psubscribe *');
    expect(admin.call('publish __keyspace@billing__:k set', 'publish __keyspace@0__:k set')).toBe(':0\r\n:0\r\n');
  });

  it('withholds a notification that it cannot parse from restricted users', () => {
    const { admin, logIn } = setUp();
    logIn().call('psubscribe *');
    for (const channel of ['__keyspace@other:1__:k', '__keyevent@other/x__:set', `__keyspace@${'x'.repeat(99)}__:k`])
      expect(admin.call(['publish', channel, 'm'])).toBe(':0\r\n');
    expect(admin.call('publish __keyboard m')).toBe(':1\r\n');
  });

  it('lists and counts only the channels that the user may use', () => {
    const { change, logIn } = setUp();
    change('acl setuser cat on >pw &cat:* +@all');
    logIn('root').call('subscribe cat:1 dog:1 __keyspace@0__:k', 'ssubscribe dog:2', 'psubscribe cat:* dog:*');
    const cat = logIn('cat');
    expect(cat.call('pubsub channels', 'pubsub shardchannels', 'pubsub numpat')).toBe(
      `*1\r\n${bulk('cat:1')}*0\r\n:1\r\n`,
    );
    expect(cat.call('pubsub numsub cat:1 dog:1')).toBe(`*4\r\n${bulk('cat:1')}:1\r\n${bulk('dog:1')}:0\r\n`);
    expect(cat.call(['eval', "return redis.call('pubsub', 'channels')", '0'])).toBe(`*1\r\n${bulk('cat:1')}`);
    expect(logIn().call('pubsub channels')).not.toContain('__keyspace');
  });
});

it("keeps a BCAST client's cache while other stores and users change, but not when its own rules do", () => {
  const { cluster, change, logIn } = setUp();
  const ann = logIn();
  ann.call('hello 3');
  ann.post('client tracking on bcast');
  cluster.advance(1500);
  expect(ann.socket.take()).toBe(OK);
  logIn('bob').post('ft.create index schema f text');
  change('acl setuser bob -get');
  cluster.advance(1500);
  expect(ann.socket.take()).toBe('');
  change('acl setuser ann resetkeys ~a*');
  cluster.advance(1500);
  expect(ann.socket.take()).toContain('invalidate');
});
