/** ACL rules on every path through a gateway, and the parts of them that Redis does not have. */
import { ALL_COMMANDS, CommandTable, parseConfiguredRules } from '#libs/commands';
import { passwordHash, type UserRules } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import { Cluster, formed } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const NO_KEY = '-NOPERM this user has no permissions to access one of the keys used as arguments\r\n';
const NOT_ALL_KEYS = "-NOPERM this user has no permissions to access all keys that match '*'\r\n";
const noStore = (name: string): string => `-NOPERM this user has no permissions to access the '${name}' store\r\n`;
const noCommand = (name: string): string => `-NOPERM this user has no permissions to run the '${name}' command\r\n`;

/** A user that is created at one gateway and connected to another. */
function withUser(rules: string, ...setup: string[]) {
  const cluster = formed({ nodes: 2 });
  cluster.addGateway('g2');
  const admin = cluster.client('g1');
  const run = (...commands: string[]): void => {
    for (const command of commands) {
      expect([command, admin.call(command)]).toEqual([command, expect.not.stringMatching(/^-/)]);
      cluster.advance(300);
    }
  };
  run(...setup, `acl setuser app on >pw ${rules}`);
  cluster.advance(1000);
  const connect = () => {
    const client = cluster.client('g2');
    expect(client.call('auth app pw')).toBe(OK);
    return client;
  };
  return { cluster, admin, run, connect, app: connect() };
}

describe('a restricted user', () => {
  it('starts without rights, and gains and loses them on an open connection', () => {
    const { app, admin, run } = withUser('', 'set k v');
    expect(app.call('flushall', 'get k')).toBe(noCommand('flushall') + noCommand('get'));
    run('acl setuser app +get ~k');
    expect(app.call('get k')).toBe('$1\r\nv\r\n');
    run('acl setuser app resetkeys');
    expect(app.call('get k')).toBe(NO_KEY);
    expect(app.call('reset', 'get k')).toBe('+RESET\r\n$1\r\nv\r\n');
    expect(admin.session.permissions).toBeUndefined();
  });

  it('may have rules for commands that only Redis or Valkey has', () => {
    const { app, admin } = withUser('~* +@all -psync -DEBUG +debug|sleep -@array -json.set +acl|load -acl -keys');
    expect(app.call('get k', 'keys *')).toBe(`$-1\r\n${noCommand('keys')}`);
    expect(admin.call('acl getuser app')).toContain('-psync -debug');
    expect(admin.call('acl setuser app -acl +acl|load')).toBe(OK);
    expect(admin.call('acl dryrun app acl list')).toContain('no permissions');
    expect(admin.call('acl setuser app -migrat')).toContain('Unknown command');
  });

  it('executes no part of a command that has one forbidden key', () => {
    const { app, admin } = withUser('~a* +@all');
    const many = Array.from({ length: 100 }, (_, i) => `a${i}`).join(' ');
    expect(app.call('mset a1 1 b 2', `del ${many} b`, 'history b', 'getat b -1s', 'hc.get b')).toBe(NO_KEY.repeat(5));
    expect(admin.call('dbsize')).toBe(':0\r\n');
  });

  it('is checked inside CONSISTENCY, also by ACL DRYRUN', () => {
    const { app, admin } = withUser('~a* +get +consistency');
    expect(app.call('consistency one get b', 'consistency one flushall')).toBe(NO_KEY + noCommand('flushall'));
    expect(app.call('consistency one get a')).toBe('$-1\r\n');
    expect(admin.call('acl dryrun app consistency one get b')).toContain("access the 'b' key");
  });

  it('gets no reply from a near filter for a forbidden key', () => {
    const { app, cluster } = withUser(
      '~a* +get',
      'hfilter default enable',
      'hset_filter default near_staleness_ms 5000',
    );
    for (let i = 0; i < 5; i++) {
      expect(app.call('get a', 'get b')).toBe(`$-1\r\n${NO_KEY}`);
      cluster.advance(500);
    }
    expect(cluster.gateways.get('g2')?.nearFilters.figuresOf(0).hits).toBeGreaterThan(0);
  });

  it('sees only readable keys in KEYS and SCAN', () => {
    const { app } = withUser('%R~a* %W~b* +@all', 'mset a1 1 b1 2 c1 3');
    expect(app.call('keys *')).toBe('*1\r\n$2\r\na1\r\n');
    expect(app.call('scan 0 count 1000')).toBe('*2\r\n$1\r\n0\r\n*1\r\n$2\r\na1\r\n');
    expect(app.call('scan x')).toBe('-ERR invalid cursor\r\n');
  });

  it('needs all keys for commands that show or change keys that they do not name', () => {
    const { app, admin, run } = withUser('~a* ~__changes__:* +@all', 'store alter default changes values history 1h');
    const feed = '__changes__:default';
    for (const command of [
      'randomkey',
      'hc.filtercopy x',
      'restore-to -1s match *',
      'hc.restore 0 apply 1 0 - -',
      'hc.prefixes 0 100 0 10 0 a :',
      `xrange ${feed} - +`,
      `xread streams ${feed} 0`,
      `xgroup create ${feed} g 0`,
      `xreadgroup group g c streams ${feed} >`,
      `xack ${feed} g 1-1`,
    ]) {
      expect([command, app.call(command)]).toEqual([command, NOT_ALL_KEYS]);
    }
    expect(app.call('restore-to -0s match ab* dryrun')).not.toMatch(/^-NOPERM/);
    run('acl setuser app %R~*');
    expect(admin.call(`acl dryrun app xread streams ${feed} $`)).toBe(OK);
  });

  it('gets no changes from a blocked read once it has lost the right', () => {
    const { app, run, cluster } = withUser('~* +@all', 'store alter default changes values');
    app.call('xread block 0 streams __changes__:default $');
    run('acl setuser app resetkeys ~a*', 'set secret v');
    cluster.advance(2000);
    expect(app.socket.take()).toBe(NOT_ALL_KEYS);
  });
});

describe('store rules', () => {
  it('apply to the selected store and to every store that a command names', () => {
    const { app, admin } = withUser('store=app-* ~* +@all', 'store create app-1', 'store create other changes keys');
    expect(app.call('get k', 'flushall', 'select 0', 'restore-to -1s match *')).toBe(noStore('default').repeat(4));
    expect(app.call('select app-1', 'set k v')).toBe(OK + OK);
    for (const command of [
      'select other',
      'store info other',
      'store alter other changes off',
      'store drop other',
      'store create other',
      'hstats other',
      'hfilter other enable',
      'hget_filter other',
      'hset_filter other enabled on',
      'hc.storereport other',
      'cluster repair other',
      'xrange __changes__:other - +',
      'xread streams __changes__:app-1 __changes__:other 0 0',
      'xgroup destroy __changes__:other g',
    ]) {
      expect([command, app.call(command)]).toEqual([command, noStore('other')]);
    }
    for (const command of ['hc.storereport', 'cluster repair'])
      expect(app.call(command)).toContain("all stores that match '*'");
    expect(app.call('store list')).toMatch(/^\*1\r\n/);
    expect(admin.call('acl list')).toContain(' ~* resetchannels resetstores store=app-* +@all\r\n');
    expect(admin.call('acl getuser app')).toMatch(/\$6\r\nstores\r\n\$11\r\nstore=app-\*\r\n$/);
  });

  it('apply to SYNC', () => {
    const { app } = withUser('store=app-* ~* +@all');
    expect(app.call('replconf capa eof rdb-only 1', 'sync')).toBe(OK + noStore('default'));
  });

  it('or the right to SELECT are needed for the feed of a named store', () => {
    const { app, run, cluster, connect } = withUser('~* +@all -select', 'store create other changes keys');
    const feed = '__changes__:other';
    const reads = [`xread streams ${feed} 0`, `xrange ${feed} - +`, `xgroup create ${feed} g $`, `xlen ${feed}`];
    expect(app.call(...reads)).toBe(noStore('other').repeat(reads.length));
    expect(app.call('xlen __changes__:default')).not.toContain('NOPERM');
    for (const rule of ['+select', '+select|other', 'store=other', 'store=*']) {
      run(`acl setuser app allstores -select ${rule}`);
      // Confining the user to `other` closes its connections in `default`.
      const reader = app.session.isClosed ? connect() : app;
      reader.post(`xrange ${feed} - +`);
      cluster.advance(1000);
      expect([rule, reader.socket.take()]).toEqual([rule, '*0\r\n']);
    }
    run('acl setuser app allstores +select');
    const blocked = connect();
    expect(blocked.call(`xread block 0 streams ${feed} $`)).toBe('');
    run('acl setuser app -select', 'select other', 'set secret 1');
    cluster.advance(1000);
    expect(blocked.socket.take()).toMatch(/^-NOPERM/);
  });

  it('belong to one selector', () => {
    const { app, run } = withUser('store=default ~* +get +select (store=s ~* +set +select)', 'store create s');
    expect(app.call('get k', 'set k v')).toBe(`$-1\r\n${noStore('default')}`);
    expect(app.call('select s', 'set k v', 'get k')).toBe(OK + OK + noStore('s'));
    run('acl setuser app allstores');
    expect(app.call('get k')).toBe('$1\r\nv\r\n');
  });
});

describe('subscribers', () => {
  it('are disconnected when they lose a channel or a pattern, and only then', () => {
    const { connect, run } = withUser('&a* &b* +@pubsub');
    const clients = ['subscribe a1', 'subscribe a1 b1', 'psubscribe b*', 'ssubscribe b2'].map((command) => {
      const client = connect();
      expect(client.call(command)).not.toMatch(/^-/);
      return client;
    });
    run('acl setuser app resetchannels &a*');
    expect(clients.map(({ session }) => session.isClosed)).toEqual([false, true, true, true]);
  });

  it('receive keyspace notifications only for keys and stores that they may read', () => {
    const { app, admin, cluster } = withUser('store=default %R~a* &* +@pubsub');
    app.call('psubscribe *');
    for (const space of ['0', 'other']) {
      for (const key of ['a1', 'b1'])
        admin.call(`publish __keyspace@${space}__:${key} set`, `publish __keyevent@${space}__:set ${key}`);
    }
    admin.call('publish news b1');
    cluster.advance(100);
    expect(app.socket.take().match(/__key.*|news/g)).toEqual(['__keyspace@0__:a1', '__keyevent@0__:set', 'news']);
  });
});

describe('ACL LOG', () => {
  it('keeps 128 entries of bounded size', () => {
    const { app, cluster } = withUser('+get');
    for (let i = 0; i < 200; i++) app.call(`get ${i}${'k'.repeat(5000)}`);
    const log = cluster.client('g2').call('acl log 1000');
    expect(log).toMatch(/^\*128\r\n/);
    expect(log.length).toBeLessThan(128 * 1024);
  });
});

describe('requirepass', () => {
  it('is the password of default on every gateway, and is never shown', () => {
    const { admin, run, cluster } = withUser('', 'config set requirepass pw');
    expect(cluster.client('g2').call('get k', 'auth default pw', 'auth pw')).toBe(
      `-NOAUTH Authentication required.\r\n${OK}${OK}`,
    );
    expect(admin.call('config get requirepass')).toBe('*2\r\n$11\r\nrequirepass\r\n$3\r\n***\r\n');
    expect(admin.call('config set requirepass ***')).toMatch(/^-ERR CONFIG SET failed .* placeholder/);
    run('config set requirepass ');
    expect(cluster.client('g2').call('get k')).toBe('$-1\r\n');
    // Nothing is left in the cluster that would override a configured password.
    cluster.addGateway('g3', { users: new Map([['default', 'configured']]) });
    cluster.advance(1000);
    expect(cluster.client('g3').call('get k')).toMatch(/^-NOAUTH/);
  });

  it('may be configured with password hashes, without a password, or as off', () => {
    const hashes = ['a', 'b'].map((password) => passwordHash(latin1Bytes(password)));
    const logins = [
      { name: 'hashed', isEnabled: true, isOpen: false, passwordHashes: hashes },
      { name: 'open', isEnabled: true, isOpen: true, passwordHashes: [] },
      { name: 'retired', isEnabled: false, isOpen: false, passwordHashes: hashes },
    ];
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { userLogins: new Map(logins.map((user) => [user.name, user])) });
    cluster.advance(3000);
    const lines = [
      'get k',
      'auth hashed a',
      'auth hashed b',
      `auth hashed ${hashes[0]}`,
      'auth open x',
      'auth retired a',
    ];
    const codes = lines.map((line) => /\w+/.exec(cluster.client().call(line))![0]);
    expect(codes).toEqual(['NOAUTH', 'OK', 'OK', 'WRONGPASS', 'OK', 'WRONGPASS']);
  });

  it('yields to a password that is configured later, and is reported if it lifts that', () => {
    const { cluster } = withUser('', 'acl setuser default nopass');
    const users = new Map([['default', 'configured']]);
    cluster.addGateway('g3', { users });
    cluster.advance(1000);
    const replies = cluster.client('g3').call('ping', 'auth configured', 'acl setuser default nopass');
    expect(replies).toMatch(/^-NOAUTH /);
    cluster.addGateway('g4', { users });
    cluster.advance(1000);
    expect(cluster.logger.matching(/the user "default" needs no password/)).toHaveLength(1);
  });
});

it('applies the configured rules to a user that release 0.1.0 has stored without rules', () => {
  const rules = parseConfiguredRules('~a* +get +acl', new CommandTable(ALL_COMMANDS)) as UserRules;
  const cluster = formed({ nodes: 1 });
  expect(cluster.client().call('acl setuser bob on >stored')).toBe(OK);
  const gateway = cluster.addGateway('g2', { users: new Map([['bob', 'pw']]), userRules: new Map([['bob', rules]]) });
  cluster.advance(1000);
  gateway['parts'].connections.users.follow(
    gateway.routing!.table.users!.map((user) => ({ ...user, rules: undefined })),
  );
  expect(cluster.client('g2').call('auth bob stored', 'get a', 'get b')).toBe(`${OK}$-1\r\n${NO_KEY}`);
});
