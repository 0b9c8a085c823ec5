// redis-server's flags and redis.conf.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigFolder, type GivenConfig } from '../../../../../test/support/config-folder.js';
import { configuredLogins, defaultStoreChanges, loadConfig, RuntimeConfig } from '../index.js';
import { directiveVerdict } from './run-time-directives.js';

const folder = new ConfigFolder();
const conf = (text: string, more: GivenConfig = {}): GivenConfig => ({ name: 'redis.conf', text, ...more });
const flags = (line: string): string[] => line.split(' ').map((word) => (word === '""' ? '' : word));
const hash = (password: string): string => createHash('sha256').update(password).digest('hex');
const DIRECTIVES = [
  'bind 127.0.0.1 -::1',
  'port 7000',
  'dir /data',
  'requirepass #012',
  'maxmemory 100m',
  'maxmemory-policy allkeys-lru',
  'appendfsync always',
  'save ""',
  'timeout 30',
  'loglevel notice',
];
const EXPECTED = {
  network: { host: '127.0.0.1,-::1', respPort: 7000 },
  persistence: { dataDir: '/data', enabled: false, appendfsync: 'always' },
  security: { password: '#012' },
  stores: [{ name: 'default', memoryLimit: 100_000_000, policy: 'allkeys-lru' }],
  limits: { clientIdleTimeoutMs: 30_000 },
  logging: { level: 'INFO' },
  origin: { warnings: [] },
};

describe('Redis directives', () => {
  it('mean the same in a file, a first argument and flags', () => {
    const text = `# cache\n\n${DIRECTIVES.join('\n')}\n`;
    expect(folder.load(conf(text))).toMatchObject(EXPECTED);
    expect(loadConfig({ argv: [folder.write('6379', text)], env: {}, role: 'standalone' })).toMatchObject(EXPECTED);
    expect(folder.load({ argv: DIRECTIVES.flatMap((line) => flags(`--${line}`)) })).toMatchObject(EXPECTED);
  });

  it('are read from the standard input if the first or the last argument is a dash', () => {
    const load = (argv: string[], text = DIRECTIVES.join('\n')) =>
      loadConfig({ argv, env: {}, role: 'standalone', readInput: () => text });
    const file = folder.write('redis.conf', 'port 1\nmaxclients 5');
    expect(load(['-'])).toMatchObject({ ...EXPECTED, origin: { file: undefined } });
    expect(load([file, '-'])).toMatchObject({ network: { respPort: 7000 }, limits: { maxClients: 5 } });
    expect(load(['-', '--port', '2']).network.respPort).toBe(2);
    expect(load(['--port', '2', '-'])).toMatchObject({ network: { respPort: 2 }, security: { password: '#012' } });
    expect(load(['--requirepass', '-']).security.password).toBe('-');
    expect(load(['-'], 'network: {resp_port: 3}').network.respPort).toBe(3);
    expect(load(['-'], '').network.respPort).toBe(6379);
    expect(() => load(['-'], 'port 1\nport')).toThrow('(standard input:2)');
  });

  it('are not expected in a .conf file that holds YAML', () => {
    expect(folder.load(conf('network :\n  resp_port: 1\n')).network.respPort).toBe(1);
  });

  it.each([
    ['REQUIREPASS "a b\\x41\\n\\""', 'a bA\n"'],
    ["  requirepass\t'it\\'s \\n'", "it's \\n"],
    ['requirepass a\nrequirepass pä55', 'pä55'],
    ['requirepass a\uFFFDb', 'a\uFFFDb'],
    ['requirepass "\\xef\\xbf\\xbd😀"', '\uFFFD😀'],
  ])('follow the quoting rules in %j', (text, password) => {
    expect(folder.load(conf(text)).security.password).toBe(password);
  });

  it('follow the order of sources, and of flags', () => {
    const port = (given: GivenConfig): number => folder.load(conf('port 1', given)).network.respPort;
    expect(port({ env: { HC_RESP_PORT: '2' } })).toBe(2);
    expect(port({ env: { HC_RESP_PORT: '2' }, argv: ['--port=3'] })).toBe(3);
    expect(port({ argv: flags('--port 3 --resp-port 4') })).toBe(4);
    expect(port({ argv: ['--resp-port', '4', '--port 3'] })).toBe(3);
    expect(port({ argv: flags('--password --port') })).toBe(1);
  });

  it.each([
    ['appendonly no', '', true],
    ['appendonly no\nsave ""', '', false],
    ['appendonly yes', '--save ""', true],
    ['save ""\nsave 60 1', '', true],
    ['save ""', '--save 3600 1 300 100', true],
    ['save 60 1', '--save --appendonly no', false],
    ['save ""', '--persistence true', true],
  ])('persist data if Redis would: %j %s', (text, line, enabled) => {
    expect(folder.load(conf(text, { argv: line === '' ? [] : flags(line) })).persistence.enabled).toBe(enabled);
  });

  it('change only the limit and policy of the default store', () => {
    const text =
      'stores:\n  - {name: a}\n  - {name: default, memory_limit: 2mb, eviction_scope: all, timestamps: true}\n';
    expect(folder.load({ text, argv: flags('--maxmemory 4mb --maxmemory-policy volatile-lru') }).stores).toMatchObject([
      expect.not.objectContaining({ memoryLimit: expect.anything() }),
      { memoryLimit: 4 * 2 ** 20, policy: 'volatile-lru', timestamps: true },
    ]);
    const env = { HC_STORES: '[{name: default, memory_limit: 2mb}]' };
    expect(folder.load(conf('maxmemory 4mb\nmaxmemory-policy noeviction', { env })).stores).toMatchObject([
      { memoryLimit: 2 * 2 ** 20, policy: 'noeviction' },
    ]);
  });

  it('name the changes to an existing default store, and are updated by a rewrite', () => {
    expect(defaultStoreChanges(folder.load({ argv: flags('--memory-limit 4mb') }))).toBeUndefined();
    expect(defaultStoreChanges(folder.load(conf('maxmemory 0')))).toEqual({ memoryLimitBytes: 0 });
    const config = folder.load(conf('maxmemory 4mb\nmaxmemory-policy volatile-lru\n'));
    expect(defaultStoreChanges(config)).toMatchObject({ memoryLimitBytes: 4_194_304, evictionScope: 'volatile' });
    const current = new Map(Object.entries({ maxmemory: '4194304', 'maxmemory-policy': 'noeviction' }));
    expect(new RuntimeConfig(config).rewrite(current)).toBeUndefined();
    expect(readFileSync(join(folder.path, 'redis.conf'), 'utf8')).toBe('maxmemory 4mb\nmaxmemory-policy noeviction\n');
  });

  it('define users', () => {
    const text =
      'user default on nopass sanitize-payload ~* &* +@all\nuser app on ">a b" ~app:* +@read\n' +
      'user admin on >b allkeys allchannels +@all\nuser idle on >c';
    expect(folder.load(conf(text)).security.users).toMatchObject([
      { name: 'app', password: 'a b', rules: '~app:* +@read' },
      { name: 'admin', password: 'b', rules: '' },
      { name: 'idle', password: 'c', rules: '-@all' },
    ]);
    const guarded = conf('protected-mode yes\nbind *\nuser default on >a ~* &* +@all');
    expect(folder.load(guarded).security.users).toMatchObject([{ name: 'default', password: 'a' }]);
  });

  it.each([
    [`on #${hash('a')} >b`, { isEnabled: true, isOpen: false, passwordHashes: [hash('a'), hash('b')] }],
    [`>a >b <a ON nopass >c !${hash('c')}`, { isEnabled: true, isOpen: false, passwordHashes: [] }],
    ['on >a reset >b', { isEnabled: false, isOpen: false, passwordHashes: [hash('b')] }],
    ['on >a nopass alldbs (alldbs +get ~a) (+set alldbs)', { isEnabled: true, isOpen: true, passwordHashes: [] }],
  ])('give a user the login %s', (words, login) => {
    const { users, userLogins } = configuredLogins(folder.load(conf(`user app ${words}`)).security);
    expect([users.size, ...userLogins.values()]).toEqual([0, { name: 'app', ...login }]);
  });

  it.each([
    [`on sanitize-payload #${hash('old')}`, {}, 'old'],
    [`on #${hash('new')}`, {}, undefined],
    [`off #${hash('old')}`, {}, undefined],
    ['on nopass', {}, 'old'],
    [`on #${hash('new')}`, { env: { HC_PASSWORD: 'given' } }, 'given'],
    [`on #${hash('new')}`, { argv: flags('--requirepass given') }, 'given'],
  ])('weigh requirepass against the user default %s, with %j', (login, more, password) => {
    const given = conf(`requirepass old\nuser default ${login} ~* &* +@all`, more);
    const { users, userLogins } = configuredLogins(folder.load(given).security);
    expect([users.get('default'), userLogins.has('default')]).toEqual([password, password === undefined]);
  });

  it('warn if other users turn off the user default', () => {
    const given = conf('user default on nopass ~* &* +@all\nuser app on >a');
    expect(folder.warnings(given)).toEqual([expect.stringContaining('the user default is off')]);
  });

  it('come from included files and an ACL file', () => {
    folder.write('a.part', 'port 2\nmaxclients 2\ntimeout 2\n');
    folder.write('b.part', 'maxclients 3\naclfile users.acl\n');
    folder.write('users.acl', 'user app on >"a ~* +get\r\n\r\n');
    expect(folder.load(conf(`port 1\ndir ${folder.path}\ninclude *.part\ninclude *.none\ntimeout 4`))).toMatchObject({
      network: { respPort: 2 },
      limits: { maxClients: 3, clientIdleTimeoutMs: 4_000 },
      security: { users: [{ name: 'app', password: '"a', rules: '~* +get' }] },
    });
    const self = `include ${join(folder.path, 'redis.conf')}\n`;
    expect(folder.errors(conf(self.repeat(2)))).toContain('does one include itself?');
    expect(folder.errors(conf(`aclfile ${join(folder.path, 'a.part')}`))).toContain(
      'must start with "user" (a.part:1)',
    );
  });

  it('of Valkey and of older versions set what they mean', () => {
    const text =
      'availability-zone zone-a\ncommandlog-execution-slower-than 5\nhash-max-ziplist-value 2kb\nset-max-intset-entries 9\n' +
      'proto-max-bulk-len 100mb\nreplicaof no one\ntls-ciphers HIGH\ntls-replication no';
    expect(folder.load(conf(text))).toMatchObject({
      cluster: { zone: 'zone-a' },
      diagnostics: { slowlogLogSlowerThan: 5 },
      encodings: { hashMaxListpackValue: 2048, setMaxIntsetEntries: 9 },
      limits: { maxValueBytes: 100 * 2 ** 20 },
      origin: { warnings: [] },
    });
  });

  it('set the output limit of each class', () => {
    const limit = 'client-output-buffer-limit';
    const lines = ['normal 1kb 0 0', 'pubsub 1 1 1', 'replica 2kb 0 0 pubsub 3kb 1kb 60'];
    const { limits, origin } = folder.load(conf(lines.map((line) => `${limit} ${line}`).join('\n')));
    expect(limits).toMatchObject({ normalOutputLimit: '1024 0 0', pubsubOutputLimit: '3072 1024 60' });
    expect(origin.givenDirectives).toEqual(new Map([[limit, '2048 0 0']]));
    expect(origin.warnings).toEqual([]);
  });

  it('that are ignored can be read back, unless they are secret or promise a protection', () => {
    const text =
      'hz 5\nhz 50\nmasterauth a\ntls-client-key-file-pass b\nmin-replicas-to-write 1\nmin-slaves-to-write 0';
    const config = new RuntimeConfig(folder.load(conf(text)));
    expect(Object.fromEntries(config.current.origin.givenDirectives!)).toEqual({
      hz: '50',
      'min-slaves-to-write': '0',
    });
    const values = config.directiveValues(new Map());
    expect(
      ['hz', 'min-replicas-to-write', 'masterauth', 'tls-client-key-file-pass'].map((name) => values.get(name)),
    ).toEqual(['50', '0', undefined, undefined]);
    config.follow([{ path: 'redis.hz', value: '20' }]);
    expect([config.overrides, config.rejected]).toEqual([[], []]);
  });

  it('are shown with the changed value, else the given one, else the default, under both of their names', () => {
    const text = 'dir /data\nlogfile a.log\nhz 5\nslave-priority 7\nsave 1 1\nsave ""\nsave 900 1\nsave 60 5';
    const changed = new Map(Object.entries({ hz: '20', 'min-replicas-max-lag': '3', logfile: 'b.log' }));
    expect(Object.fromEntries(new RuntimeConfig(folder.load(conf(text))).directiveValues(changed))).toMatchObject({
      dir: '/data',
      logfile: 'a.log',
      hz: '20',
      save: '900 1 60 5',
      'replica-priority': '7',
      'min-slaves-max-lag': '3',
      'maxmemory-samples': '5',
    });
  });

  it('describe the process, with paths that start at dir', () => {
    const given = conf('daemonize Yes\npidfile /run/a.pid\nlogfile a.log\nsupervised auto\ndir /data');
    expect(folder.load(given).origin).toMatchObject({
      process: { daemonizes: true, isSupervised: true, pidFile: '/run/a.pid', logFile: '/data/a.log' },
      warnings: [],
    });
    const { process } = folder.load({ ...given, argv: flags('--daemonize=no --pidfile= --logfile ""') }).origin;
    expect(process).toMatchObject({ daemonizes: false, pidFile: undefined, logFile: undefined });
    expect(() => folder.load(conf('daemonize true'))).toThrow('daemonize: use yes or no');
  });

  it('set what clients and the log are shown', () => {
    const text =
      'cluster-enabled yes\ncluster-announce-ip 10.0.0.7\ncluster-announce-port 7001\nhide-user-data-from-log yes';
    expect(folder.load(conf(text))).toMatchObject({
      protocols: { redisMode: 'cluster' },
      cluster: { advertiseHost: '10.0.0.7', advertiseRespPort: 7001 },
      logging: { includeKeys: false },
    });
    expect(folder.load(conf('cluster-enabled no')).protocols.redisMode).toBe('auto');
  });

  it('may limit the memory to a few bytes, with a warning', () => {
    expect(folder.load(conf('maxmemory 1')).stores).toMatchObject([{ memoryLimit: 1 }]);
    expect(folder.warnings(conf('maxmemory 100'))).toEqual([expect.stringContaining('is a unit missing?')]);
  });

  it.each([
    ['logfile', 'a.log', 'refused'],
    ['lazyfree-lazy-expire', 'yes', 'ignored'],
    ['primaryauth', 'x', 'secret'],
    ['min-replicas-to-write', '0', 'ignored'],
    ['min-replicas-to-write', '1', 'refused'],
    ['tls-replication', 'yes', 'refused'],
    ['replicaof', 'primary 6379', 'refused'],
    ['dir', '/tmp', 'refused'],
    ['nosuch', '1', undefined],
  ])('at run time, %s %s is %s', (name, value, kind) => expect(directiveVerdict(name, value)?.kind).toBe(kind));

  it('get the nearest value that is supported, with a warning', () => {
    const given = conf('maxmemory-policy volatile-lrm\nnotify-keyspace-events KEAoc\nproto-max-bulk-len 1gb');
    expect(folder.load(given)).toMatchObject({
      stores: [{ policy: 'volatile-lru' }],
      limits: { maxValueBytes: 2 ** 29 },
    });
    expect(folder.warnings(given)).toEqual(
      ['"volatile-lru"', '"KEA"', '"512mb"'].map((text) => expect.stringContaining(text)),
    );
  });

  it.each<[string, Record<string, string>, boolean, boolean]>([
    ['bind 0.0.0.0', {}, true, true],
    ['bind * -::*\nuser default on nopass ~* +@read', {}, true, true],
    ['bind 0.0.0.0\nrequirepass a', {}, true, false],
    ['bind 127.0.0.1', {}, true, false],
    ['bind 0.0.0.0\nprotected-mode no', {}, false, false],
    ['bind 0.0.0.0', { HC_HOST: '0.0.0.0', HC_IMAGE: '1' }, false, false],
    ['protected-mode Yes', { HC_HOST: '0.0.0.0', HC_IMAGE: '1' }, true, true],
  ])('%j with %j: protected mode is %s, and a warning %s', (text, env, isOn, warns) => {
    const argv = text.split('\n').flatMap((line) => flags(`--${line}`));
    for (const { security, origin } of [folder.load(conf(text, { env })), folder.load({ argv, env })]) {
      expect(security.protectedMode).toBe(isOn);
      expect(origin.warnings.some((line) => line.includes('other machines are refused'))).toBe(warns);
    }
  });

  it.each(['min-replicas-to-write 0', 'min-replicas-to-write 1\nmin-replicas-max-lag 0'])('accept %j', (text) =>
    expect(folder.warnings(conf(text))).toEqual([expect.stringContaining('are ignored')]),
  );

  it('turn on TLS for RESP and REST', () => {
    const text = 'tls-port 7000\ntls-cert-file c\ntls-key-file k\ntls-ca-cert-file ca\ntls-protocols "TLSv1.3"';
    const tls = { certFile: 'c', keyFile: 'k', caFile: 'ca', clientAuth: 'yes', minVersion: 'TLSv1.3' };
    expect(folder.load(conf(text, { argv: flags('--port 0') }))).toMatchObject({
      network: { respPort: 7000 },
      tls: { resp: tls, rest: tls },
    });
  });

  it('are named in one warning if ignored', () => {
    const given = conf('rdbchecksum yes\nhz 10\nhz 20\nprotected-mode yes', { argv: flags('--repl-timeout 5') });
    expect(folder.warnings(given)).toEqual(['these Redis directives are ignored: rdbchecksum, hz, repl-timeout']);
  });

  it.each(['busy-reply-threshold', 'lua-time-limit'])('ignore %s, and show it under both of its names', (name) => {
    const shown = (text: string, changed: [string, string][] = []) => {
      const values = new RuntimeConfig(folder.load(conf(text))).directiveValues(new Map(changed));
      return [values.get('busy-reply-threshold'), values.get('lua-time-limit')];
    };
    expect(folder.warnings(conf(`${name} 100`))).toEqual([`these Redis directives are ignored: ${name}`]);
    expect(directiveVerdict(name, '200')).toEqual({ kind: 'ignored' });
    expect(shown('hz 10')).toEqual(['5000', '5000']);
    expect(shown(`${name} 100`)).toEqual(['100', '100']);
    expect(shown(`${name} 100`, [[name, '200']])).toEqual(['200', '200']);
  });

  it('give a Unix socket, which only the directive port 0 leaves without TCP', () => {
    const text = 'unixsocket r.sock\nunixsocketperm 0770\ndir /data\nport 0';
    expect(folder.load(conf(text)).network).toMatchObject({
      unixSocket: '/data/r.sock',
      unixSocketPerm: '0770',
      unixSocketOnly: true,
    });
    for (const line of ['--resp-port 0', '--port 7000', '--unixsocket ""'])
      expect(folder.load(conf(text, { argv: flags(line) })).network.unixSocketOnly).toBe(false);
    expect(folder.errors(conf(text, { argv: flags('--redis-mode cluster') }))).toContain('without a Redis TCP port');
  });

  it.each([
    ['unixsocket /r.sock\nunixsocketperm 789', /octal digits.*redis.conf:2/],
    ['unixsocketperm 700 # private\nunixsocket /r.sock', /unixsocketperm: takes one value.*redis.conf:1/],
    ['unixsocket /r.sock\nunixsocketperm', /unixsocketperm: needs a value.*redis.conf:2/],
    ['unixsocket /my folder/r.sock', /unixsocket: takes one value.*redis.conf:1/],
    ['hz 10\nclient-output-buffer-limit', /client-output-buffer-limit: use a class.*redis.conf:2/],
  ])('refuse %j with or without a port, and name the line', (text, error) => {
    expect(folder.errors(conf(text))).toMatch(error);
    expect(folder.errors(conf(`${text}\nport 0`))).toMatch(error);
  });

  it('start with an invalid output limit in the stored table', () => {
    const config = new RuntimeConfig(folder.load(conf('client-output-buffer-limit normal 1kb 0 0')));
    config.follow([
      { path: 'limits.normal_output_limit', value: '1mb' },
      { path: 'redis.client.output.buffer.limit', value: 'replica 1mb' },
    ]);
    expect(config.current.limits.normalOutputLimit).toBe('1024 0 0');
    expect(config.rejected).toEqual([expect.stringContaining('limits.normal_output_limit')]);
  });

  it.each([
    ['databases 64', 64, undefined],
    ['databases 4\ncluster-databases 1', 4, undefined],
    ['cluster-databases 1', 16, undefined],
    ['databases 16\ncluster-databases 64', 64, undefined],
    ['databases 1000', 250, 1000],
    ['cluster-databases 1000', 250, 1000],
  ])('take the number of databases from %j', (text, databases, promised) => {
    const { cluster, origin } = folder.load(conf(text));
    expect([cluster.databases, origin.promisedDatabases]).toEqual([databases, promised]);
    expect(folder.warnings(conf(text))).toEqual(promised ? [expect.stringContaining('250 is the most')] : []);
  });

  it('warn of replication without master names', () => {
    expect(folder.warnings(conf('sentinel.emulate_replication yes'))[0]).toContain('without sentinel.master_names');
  });

  it('warn where the result differs from Redis', () => {
    folder.write('dump.rdb', '');
    expect(folder.warnings(conf(`appendonly no\nmaxmemory 8mb\ndir ${folder.path}`))).toEqual([
      expect.stringContaining('does not turn persistence off'),
      expect.stringContaining('(dump.rdb) is loaded only at the first start'),
    ]);
  });

  it.each([
    ['user app on >two words', 'only on, off, nopass'],
    ['user app on #abc', 'only on, off, nopass'],
    ['user app on >a dbs=1', 'only on, off, nopass'],
    ['user app on >a db=-1', 'database ID is out of range'],
    ['aclfile absent.acl', 'absent.acl cannot be read'],
    ['rename-command FLUSHALL other', 'cannot be ignored safely'],
    ['rename-command FLUSHAL ""', 'no such command'],
    ['rename-command CONFIG|SET ""', 'no such command'],
    ['rename-command FLUSHALL', 'use a command and ""'],
    ['include absent.conf', 'absent.conf cannot be read'],
    ['replicaof primary 6379', 'cannot be ignored safely'],
    ['tls-port 7000\ntls-auth-clients-user CN', 'cannot be ignored safely'],
    ['min-replicas-to-write 1', 'cannot be ignored safely'],
    ['min-replicas-to-write 0\nmin-slaves-to-write 2', 'QUORUM'],
    ['tls-port 7000\ntls-ciphers HIGH', 'cannot be ignored safely'],
    ['tls-port 7000', 'needs tls-cert-file'],
    ['tls-cert-file c', 'no effect without a tls-port'],
    ['unixsocket /s\nport 0\nunixsocketperm 789', 'octal digits'],
    ['unixsocketperm 2770', 'octal digits'],
    ['unixsocket /my folder/r.sock', 'takes one value'],
    ['client-output-buffer-limit pubsub 1mb', 'use a class, a hard limit'],
    ['client-output-buffer-limit master 0 0 0', 'use a class, a hard limit'],
    ['protected-mode maybe', 'use yes or no'],
    ['save 60', 'pairs of seconds and changes'],
    ['cluster-nme main', 'unknown'],
    ['appendonly maybe', 'use yes or no'],
    ['port 1 # ours', 'takes one value'],
    ['maxmemory lots', '"lots" is not allowed'],
    ['maxmemory-polcy noeviction', 'unknown'],
  ])('refuse %j', (text, error) => {
    expect(folder.errors(conf(text))).toContain(error);
    expect(folder.errors({ argv: text.split('\n').flatMap((line) => flags(`--${line}`)) })).toContain(error);
  });

  it('of Redis 8.10 and 8.12 are ignored, in a file and as flags', () => {
    const lines = ['backupdirname backupdir', 'hash-min-template-entries 0', 'off-cpu-tracking no', 'preload-file ""'];
    const warnings = ['these Redis directives are ignored: backupdirname, hash-min-template-entries, off-cpu-tracking'];
    expect(folder.warnings(conf(lines.join('\n')))).toEqual(warnings);
    expect(folder.warnings({ argv: lines.flatMap((line) => flags(`--${line}`)) })).toEqual(warnings);
  });

  it.each([
    ['queue-max-node-entries 100', 'queue-max-node-entries: unknown directive, ignored'],
    ['cluster-gossip-fanout 3', 'cluster-gossip-fanout: unknown directive, ignored'],
    ['bf.bloom-tightening-ratio 0.5', 'bf.bloom-tightening-ratio: unknown directive, ignored'],
    ['tls-expected-peer-name ""', 'tls-expected-peer-name: unknown directive, ignored'],
    ['correct horse', 'unknown directive, ignored'],
  ])('of a later Redis cause a warning: %j', (line, warning) => {
    expect(folder.warnings(conf(`${line}\nport 7000`))).toEqual([`${warning} (redis.conf:1)`]);
    expect(folder.load(conf(`${line}\nport 7000`)).network.respPort).toBe(7000);
  });

  it.each([
    ['prot 7000', 'did you mean "port"'],
    ['requirpas a', 'did you mean "requirepass"'],
    ['resp-port 7000', 'did you mean "network.resp_port"'],
    ['network.listen_backlog 1', 'unknown directive'],
    ['hunter2', 'unknown directive'],
    ['stores: []', 'unknown directive'],
    ['preload-file rdb:/a.rdb', 'hypercache import'],
    ['tls-expected-peer-name a', 'security or the choice of data'],
    ['acl-default-role reader', 'security or the choice of data'],
    ['ldap.auth_enabled yes', 'security or the choice of data'],
    ['enable-backup-command no', 'security or the choice of data'],
    ['snapshotdirname s', 'security or the choice of data'],
  ])('that are unknown stop the start if they look mistyped or important: %j', (line, error) => {
    expect(folder.errors(conf(`port 1\n${line}`))).toContain(error);
  });

  it('are rewritten in place, and restored after a reset', () => {
    const text = '# maxclients 1\nmaxclients 2\nMAXCLIENTS "3"\nrequirepass "a b"\nloglevel notice\n';
    const read = (): string => readFileSync(join(folder.path, 'redis.conf'), 'utf8');
    const config = new RuntimeConfig(folder.load(conf(text)));
    config.follow([
      { path: 'limits.max_clients', value: '7' },
      { path: 'logging.level', value: 'trace' },
      { path: 'limits.client_idle_timeout_ms', value: '2000' },
      { path: 'limits.tcp_keep_alive_ms', value: '1500' },
      { path: 'changes.notify_keyspace_events', value: '' },
    ]);
    expect(config.rewrite()).toBeUndefined();
    expect(read()).toBe(
      '# maxclients 1\nmaxclients 2\nmaxclients 7\nrequirepass "a b"\nlogging.level TRACE\ntimeout 2\n' +
        'limits.tcp_keep_alive_ms 1500\nnotify-keyspace-events ""\n',
    );
    const { limits, logging } = config.current;
    expect(folder.load(conf(read()))).toMatchObject({ limits, logging });
    config.follow([]);
    expect(config.rewrite()).toBeUndefined();
    expect(read()).toBe(text);
  });
});
