/** The ACL rules `db=`, `alldbs` and `resetdbs`: compared with Valkey, and on the paths that only HyperCache has. */
import { ALL_COMMANDS, CommandTable, keyScopesOf } from '#libs/commands';
import { ALL_RIGHTS, newUser, NO_RIGHTS, withRule } from '#libs/control/cluster';
import { describeBesideValkey, RealRedis } from '../../../../../test/support/real-redis.js';
import { formed } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const DENIED = '-NOPERM No permissions to access database\r\n';
const LOGIN = 'acl setuser app on >pw';

/** Returns a client of the user `app`, which is in database 1 of a store that has a key in each of the databases 0 to 2. */
function withUser(rules: string, ...setup: string[]) {
  const cluster = formed({ nodes: 1 });
  const admin = cluster.client();
  const run = (...commands: string[]): void => {
    for (const command of commands) {
      expect([command, admin.call(command)]).toEqual([command, expect.not.stringMatching(/^-/)]);
      cluster.advance(300);
    }
  };
  run(...setup, 'select 2', 'set two 2', 'select 1', 'set one 1', 'select 0', 'set secret 0', `${LOGIN} ${rules}`);
  const app = cluster.client();
  expect(app.call('auth app pw', 'select 1')).toBe(OK + OK);
  return { cluster, admin, run, app };
}

describeBesideValkey('rules for databases compared with Valkey', (program) => {
  let valkey: RealRedis;
  let client: ReturnType<ReturnType<typeof formed>['client']>;
  beforeAll(async () => {
    valkey = await RealRedis.start(program);
    client = formed({ nodes: 1 }).client();
  });
  afterAll(() => valkey.stop());

  async function expectSame(lines: readonly string[], normalize = (reply: string): unknown => reply) {
    const commands = lines.map((line) => line.split(' '));
    const label = (replies: string[]) => replies.map((reply, at) => [lines[at], normalize(reply)]);
    expect(label(commands.map((command) => client.call(command)))).toEqual(label(await valkey.run(commands)));
  }

  it('are read and listed alike', async () => {
    const rules = `db=1|db=3,1,1|db=1 db=2|DB=01,+2|db=1 alldbs|resetdbs|resetdbs db=2|db=1 reset|db=|db=1,|db=1,,2|db=a
      |db=-1|db=2147483647|db=2147483648|db=1.0|(db=1 +get) (+set) (resetdbs)|(db=x)|(db=-1)`.split(/\s*\|/);
    // HyperCache omits `alldbs`, which Redis cannot read.
    const ofUser = (reply: string) => /user u .*/.exec(reply.replaceAll(' alldbs', ''))?.[0] ?? reply;
    for (const rule of rules) await expectSame(['acl setuser u reset', `acl setuser u ${rule}`, 'acl list'], ofUser);
    for (const rule of ['db=2,1', 'resetdbs'])
      await expectSame(
        [`acl setuser u reset ${rule}`, 'acl getuser u'],
        (reply) => /databases\r\n.*\r\n.*/.exec(reply)?.[0],
      );
  });

  it('refuse and log the same requests', async () => {
    const requests =
      `get a|dbsize|keys *|ping|publish a b|select 0|select 3|select 999|select -1|flushall|flushdb|watch a
      |swapdb 0 1|swapdb 1 3|eval return 0`.split(/\s*\|/);
    await expectSame([
      `${LOGIN} ~* &* +@all db=1,2`,
      ...requests.map((line) => `acl dryrun app ${line}`),
      'auth app pw',
    ]);
    await expectSame([
      ...requests.slice(0, -1),
      ...'multi|select 1|set a 1|exec|move a 0|move a 2|move a x|select 2|copy a b db 0|copy a b db 1'.split('|'),
      ...'copy a c db 0 db 1|multi|select 0|get a|exec|flushall|flushdb|acl setuser app db=1|get a'.split('|'),
      ...'select 1|multi|get b|exec|acl log reset|select 0|flushall'.split('|'),
    ]);
    await expectSame(['acl log'], (reply) => reply.match(/(?:reason|context|object)\r\n.*\r\n.*/g));
  });
});

describe('a user with rules for databases', () => {
  it('gets nothing from any command in a database that it may not use', () => {
    const { app, run } = withUser('~* &* +@all db=1');
    run('acl setuser app db=2');
    const onKeys = ALL_COMMANDS.filter(({ route, flags, group, ignoresEntries, name }) => {
      const isOnData = route !== 'gateway' || flags.includes('readonly') || flags.includes('write');
      return isOnData && ignoresEntries !== true && group !== 'pubsub' && name !== 'swapdb';
    });
    expect(onKeys.length).toBeGreaterThan(300);
    const admitted = onKeys.filter(({ name, arity }) => {
      const words = name.split('|');
      const request = [...words, ...Array(Math.max(0, Math.abs(arity) - words.length)).fill('2')];
      return app.call(request) !== DENIED;
    });
    expect(admitted.map(({ name }) => name)).toEqual([]);
  });

  it('may not run what covers or names other databases', () => {
    const { app } = withUser('~* &* +@all db=1,255', 'store alter default changes values history 1h');
    const lines = `sync|hc.backup begin|hc.backup begin default|hc.backup changes default 0-0|hc.cutread 0 a -
      |hc.cutkeys 0 a - b|xrange __changes__:default - +|xread streams __changes__:default 0|hc.filtercopy x
      |hc.prefixes 0 100 0 10 0 a :|hc.restore 0 apply 1 0 - -|restore-to -0s match * into 0|memory prefixes db 0
      |store drop default|store alter default history 0|select default|select default 2|consistency one move one 0`;
    for (const line of lines.split(/\s*\|/)) expect([line, app.call(line)]).toEqual([line, DENIED]);
    expect(app.call('select default 1', 'get one')).toBe(`${OK}$1\r\n1\r\n`);
    expect(app.call('memory prefixes').match(/database\r\n:\d+/g)).toEqual(['database\r\n:1']);
  });

  it('is checked in a script, and again at EXEC', () => {
    const { app, admin, run } = withUser('~* +@all db=1,2');
    const script = (source: string): string => app.call(['eval', source, '0']);
    expect(script("redis.call('select', 2) return redis.call('get', 'two')")).toBe('$1\r\n2\r\n');
    for (const call of ["'select', 0", "'move', 'one', 0", "'flushall'"])
      expect(script(`return redis.call(${call})`)).toContain(
        'ACL failure in script: No permissions to access database',
      );
    expect(admin.call('acl log 1')).toMatch(/database.*lua.*flushall/s);
    app.call('multi', 'select 2', 'get two');
    run('acl setuser app db=2');
    expect(app.call('exec', 'multi', 'get two')).toBe(`*2\r\n${OK}$1\r\n2\r\n${OK}+QUEUED\r\n`);
    run('acl setuser app db=1');
    expect(app.call('exec')).toMatch(/^\*1\r\n-NOPERM ACLs rules changed.*: no permission\r\n$/);
  });

  it('has the keys of each selector only in its databases', () => {
    const { app } = withUser('db=1,2 ~one +@all (db=1 ~* +@all)');
    expect(app.call('multi', 'select 2', 'keys *', 'select 1', 'keys *', 'exec')).toContain(
      `*0\r\n${OK}*1\r\n$3\r\none`,
    );
    expect(app.call('select 2', 'keys *', 'unlink-match *', 'dbsize')).toBe(`${OK}*0\r\n:0\r\n:1\r\n`);
    expect(app.call('get two')).toMatch(/^-NOPERM/);
  });

  it('gets no key names in broadcast invalidations, which do not tell the databases apart', () => {
    const { cluster, app, run } = withUser('~* +@all db=1');
    app.call('hello 3', 'client tracking on bcast');
    cluster.advance(1000);
    run('set secret 1');
    expect(app.socket.take()).toBe('>2\r\n$10\r\ninvalidate\r\n_\r\n');
  });

  it('counts as a writer that may not read, because databases share compression dictionaries', () => {
    const users = ['db=1', 'resetdbs'].map((rule) => ({ ...newUser(rule), rules: withRule(ALL_RIGHTS, rule) }));
    expect([...keyScopesOf(users, new CommandTable(ALL_COMMANDS))]).toEqual([['db=1', '>*']]);
  });

  it('is neither stored nor sent with a script below feature level 10', () => {
    const cluster = formed({ nodes: 1, storage: { featureLevel: 9 } });
    const admin = cluster.client();
    for (const rule of ['db=1', 'alldbs', '(+get resetdbs)', '(db=1)'])
      expect(admin.call(`acl setuser app ${rule}`)).toContain('needs feature level 10');
    expect(admin.call('acl setuser app reset ~db=1')).toBe(OK);
    const userRules = new Map([['bob', ['db=0', '~*', '+@all'].reduce(withRule, NO_RIGHTS)]]);
    cluster.addGateway('g2', { users: new Map([['bob', 'pw']]), userRules });
    cluster.advance(2000);
    const bob = cluster.client('g2');
    expect(bob.call('auth bob pw', 'select 1')).toBe(OK + DENIED);
    expect(bob.call('eval return 0')).toContain('needs feature level 10');
    expect(bob.call('acl setuser bob -get')).toContain('needs feature level 10');
  });
});
