import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { storeFromPreset } from '#libs/control/cluster';
import {
  ConfigError,
  HelpRequested,
  HyperCacheConfig,
  loadConfig,
  ROLES,
  storeDefaults,
  storeDefinition,
  type Environment,
  type Role,
} from './index.js';
import { SETTINGS } from './schema/schema.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-config-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

interface Given {
  readonly yaml?: string;
  readonly env?: Environment;
  readonly argv?: readonly string[];
  readonly role?: Role;
}

function load({ yaml = '', env = {}, argv = [], role = 'gateway' }: Given = {}): HyperCacheConfig {
  const file = join(folder, 'test.yaml');
  writeFileSync(file, yaml);
  return loadConfig({ argv: ['--config', file, ...argv], env, role });
}

/** Returns the error's lines, with the file name shortened. */
function faults(given: Given): readonly string[] {
  try {
    load(given);
  } catch (error) {
    if (error instanceof ConfigError) return error.lines.map((line) => line.replaceAll(`${folder}/`, ''));
    throw error;
  }
  throw new Error('the configuration was accepted');
}

const NETWORK_DEFAULTS = {
  host: '127.0.0.1',
  respPort: 6379,
  httpPort: 8080,
  adminPort: 6380,
  reusePort: false,
  unixSocket: '',
  unixSocketPerm: '0',
  unixSocketOnly: false,
  binaryPort: 7946,
  clusterPort: 0,
  binaryHost: '',
  binaryAdvertiseHost: '',
  binaryAdvertisePort: 0,
};

describe('layers', () => {
  it('has defaults for everything', () => {
    const config = load();
    expect(config).toBeInstanceOf(HyperCacheConfig);
    expect(config.network).toEqual(NETWORK_DEFAULTS);
    expect(config.persistence.dataDir).toBe('data/gateway');
    expect(config.stores.map((store) => storeDefinition(store, storeDefaults(config)))).toEqual([
      storeFromPreset('general', {
        name: 'default',
        memoryLimitBytes: config.memory.defaultLimit,
        together: ['bull:'],
        consistency: 'quorum',
        failover: 'safe',
        policy: 'noeviction',
      }),
    ]);
  });

  it('lets the file win over defaults, the environment over the file, and flags over all', () => {
    const yaml = 'network:\n  resp_port: 1\n  http_port: 2\n  admin_port: 3\n';
    const env = { HC_NETWORK_HTTP_PORT: '20', HC_ADMIN_PORT: '30' };
    const { network } = load({ yaml, env, argv: ['--admin-port', '300'] });
    expect(network).toEqual({ ...NETWORK_DEFAULTS, respPort: 1, httpPort: 20, adminPort: 300 });
  });

  it('prefers the variable derived from the path to short and third-party names, and skips empty variables', () => {
    const { nats } = load({ env: { HC_NATS_SERVERS: '', NATS_URL: 'nats://a:1, nats://b:2' } });
    expect(nats.servers).toEqual(['nats://a:1', 'nats://b:2']);
    expect(load({ env: { HC_NETWORK_RESP_PORT: '5', HC_RESP_PORT: '6' } }).network.respPort).toBe(5);
  });

  it('logs less in standalone mode by default', () => {
    expect(load({ role: 'standalone' }).logging.level).toBe('WARN');
    expect(load({ role: 'standalone', env: { HC_LOG_LEVEL: 'debug' } }).logging.level).toBe('DEBUG');
  });

  it('treats empty sections and empty keys as not set', () => {
    expect(load({ yaml: 'network:\ncluster:\n  zone:\n' }).cluster.zone).toBe('');
  });

  it('reaches nested sections by variable and flag', () => {
    const env = { HC_NATS_TLS_CA_FILE: '/ca.pem' };
    const { tls } = load({ env, argv: ['--nats-tls-handshake-first', 'yes'] }).nats;
    expect(tls).toMatchObject({ caFile: '/ca.pem', handshakeFirst: true });
  });
});

describe('values', () => {
  it('reads sizes in units of 1024', () => {
    const yaml = 'limits:\n  max_value_bytes: 1.5mb\n  link_credit_bytes: 2000000\n';
    expect(load({ yaml }).limits).toMatchObject({ maxValueBytes: 1572864, linkCreditBytes: 2000000 });
  });

  it('reads levels of components from a mapping and from a text', () => {
    const yaml = 'logging:\n  components:\n    raft: debug\n';
    expect(load({ yaml }).logging.components).toEqual({ RAFT: 'DEBUG' });
    expect(load({ env: { HC_LOG_COMPONENTS: 'bus=trace,RESP_PROTOCOL=DEBUG' } }).logging.components).toEqual({
      EVENT_BUS: 'TRACE',
      RESP_SERVER: 'DEBUG',
    });
    const env = { HC_LOG_COMPONENTS: 'RAFT=TRACE, GATEWAY=WARN' };
    expect(load({ yaml, env }).logging.components).toEqual({ RAFT: 'TRACE', GATEWAY: 'WARN' });
  });

  it('reads stores from the file and from a variable, and adds the default one', () => {
    const yaml = 'stores:\n  - name: sessions\n    type: session\n    memory_limit: 64mb\n';
    expect(load({ yaml }).stores.map((store) => store.name)).toEqual(['default', 'sessions']);
    const env = { HC_STORES: '[{name: default, memory_limit: 32mb, default_ttl_ms: 1000}]' };
    expect(load({ yaml, env }).stores).toMatchObject([{ name: 'default', memoryLimit: 33554432, defaultTtlMs: 1000 }]);
  });

  it('takes the OTLP collector from the standard variable', () => {
    const env = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://jaeger:4318' };
    expect(load({ env }).tracing.endpoint).toBe('http://jaeger:4318');
  });
});

describe('errors', () => {
  it.each<[string, Given, string]>([
    [
      'a text for a number in the file',
      { yaml: 'network:\n  resp_port: abc\n' },
      'network.resp_port: "abc" is not allowed: use an integer from 0 to 65535 (test.yaml:2)',
    ],
    [
      'a number out of range in a variable',
      { env: { HC_RESP_PORT: '65536' } },
      'network.resp_port: "65536" is not allowed: use an integer from 0 to 65535 (HC_RESP_PORT)',
    ],
    [
      'a text for a number on the command line',
      { argv: ['--weight', 'heavy'] },
      'cluster.weight: "heavy" is not allowed: use an integer from 1 to 64 (--weight)',
    ],
    [
      'a boolean',
      { yaml: 'protocols:\n  rest_enabled: perhaps\n' },
      'protocols.rest_enabled: "perhaps" is not allowed: use true or false (test.yaml:2)',
    ],
    [
      'a choice',
      { env: { HC_LOG_LEVEL: 'LOUD' } },
      'logging.level: "LOUD" is not allowed: use one of ERROR, WARN, INFO, DEBUG, TRACE (HC_LOG_LEVEL)',
    ],
    [
      'a size',
      { yaml: 'limits:\n  max_value_bytes: 2gb\n' },
      'limits.max_value_bytes: "2gb" is not allowed: use a size from 1kb to 512mb, such as 65536, 512kb, 256mb or 2gb (test.yaml:2)',
    ],
    [
      'a name that is not a subject token',
      { env: { HC_CLUSTER: 'a.b' } },
      'cluster.name: "a.b" is not allowed: use 1 to 64 letters, digits, "-" and "_" (HC_CLUSTER)',
    ],
    [
      'a mapping in place of a text',
      { yaml: 'network:\n  host: {a: 1}\n' },
      'network.host: {"a":1} is not allowed: use a host name or an address, such as 127.0.0.1 or 0.0.0.0 (test.yaml:2)',
    ],
    [
      'an alias without an anchor',
      { yaml: 'network:\n  host: *nobody\n' },
      'test.yaml:2:9: *nobody stands for nothing: no &nobody comes before it',
    ],
    [
      'an alias inside its own anchor',
      { yaml: 'network:\n  host: &all [*all]\n' },
      'test.yaml:2:15: *all stands for what it is part of',
    ],
    [
      'a text in place of a section',
      { yaml: 'network: fast\n' },
      'network: "fast" is not allowed: use a mapping of settings (test.yaml:1)',
    ],
    [
      'an unknown section',
      { yaml: 'netwrok:\n  a: 1\n' },
      'netwrok: no such setting; did you mean "network"? (test.yaml:1)',
    ],
    [
      'an unknown key in another spelling',
      { yaml: 'network:\n  respPort: 1\n' },
      'network.respPort: no such setting; did you mean "resp_port"? (test.yaml:2)',
    ],
    [
      'an unknown key without a similar one',
      { yaml: 'cluster:\n  xyz: 1\n' },
      'cluster.xyz: no such setting (test.yaml:2)',
    ],
    [
      'a name with dots in place of nested keys',
      { yaml: 'memory.node_limit: 5gb\n' },
      'memory.node_limit: no such setting; nest it: "memory:", below it "node_limit:" (test.yaml:1)',
    ],
    [
      'the same with three keys',
      { yaml: 'memory.pressure.evict_percent: 90\n' },
      'memory.pressure.evict_percent: no such setting; nest it: "memory:", below it "pressure:", below it "evict_percent:" (test.yaml:1)',
    ],
    [
      'the same within a section',
      { yaml: 'memory:\n  pressure.evict_percent: 90\n' },
      'memory.pressure.evict_percent: no such setting; nest it: "pressure:", below it "evict_percent:" (test.yaml:2)',
    ],
    [
      'a name with dots that is not a setting',
      { yaml: 'memory.evict_percent: 90\n' },
      'memory.evict_percent: no such setting (test.yaml:1)',
    ],
    [
      'an unknown key in a list',
      { yaml: 'stores:\n  - name: a\n    memory-limit: 1\n' },
      'stores[0].memory-limit: no such setting; did you mean "memory_limit"? (test.yaml:3)',
    ],
    [
      'a value in a list',
      { yaml: 'stores:\n  - name: a\n  - name: b\n    type: fast\n' },
      'stores[1].type: "fast" is not allowed: use one of general, session, ttl-only (test.yaml:4)',
    ],
    [
      'a value that should be a list',
      { env: { HC_STORES: 'many' } },
      'stores: "many" is not allowed: use a list of mappings (HC_STORES)',
    ],
    [
      'a list of something else',
      { yaml: 'stores: [1]\n' },
      'stores[0]: 1 is not allowed: use a mapping of settings (test.yaml:1)',
    ],
    [
      'addresses of NATS, without their password',
      { env: { NATS_URL: 'http://me:secret@host' } },
      'nats.servers: "http://***@host" is not allowed: use a list of addresses such as nats://host:4222 (NATS_URL)',
    ],
    [
      'a secret, without showing it',
      { yaml: 'security:\n  rest_tokens: [short]\n' },
      'security.rest_tokens: "***" is not allowed: use a list of tokens of 8 to 512 printable characters without spaces (test.yaml:2)',
    ],
    [
      'a secret in a list',
      { yaml: 'security:\n  users:\n    - name: joe\n      password: [hidden]\n' },
      'security.users[0].password: "***" is not allowed: use 1 to 512 characters (test.yaml:4)',
    ],
    [
      'broken YAML',
      { yaml: 'network:\n  host: [a\n' },
      'test.yaml:3:1: Flow sequence in block collection must be sufficiently indented and end with a ]',
    ],
    ['a file that is a list', { yaml: '- 1\n' }, 'test.yaml: the file must be a mapping of sections'],
    ['an unknown flag', { argv: ['--resp-prot', '1'] }, "unknown option '--resp-prot' (Did you mean --resp-port?)"],
    ['a flag without a value', { argv: ['--resp-port'] }, "option '--resp-port <value>' argument missing"],
    [
      'a partition count that is not a power of two',
      { env: { HC_PARTITIONS: '100' } },
      'cluster.partitions: 100 is not allowed: use a power of two from 1 to 16384 (HC_PARTITIONS)',
    ],
    [
      'a node that is down before it is suspected',
      { yaml: 'cluster:\n  suspect_after_ms: 6000\n' },
      'cluster.down_after_ms: 3000 (default) is not allowed: use more than cluster.suspect_after_ms, which is 6000',
    ],
    [
      'a node that is suspected between two heartbeats',
      { yaml: 'cluster:\n  heartbeat_interval_ms: 3000\n' },
      'cluster.suspect_after_ms: 1500 (default) is not allowed: use more than cluster.heartbeat_interval_ms, which is 3000',
    ],
    [
      'levels of pressure out of order',
      { yaml: 'memory:\n  pressure:\n    evict_percent: 96\n' },
      'memory.pressure.back_pressure_percent: 95 (default) is not allowed: use more than memory.pressure.evict_percent, which is 96',
    ],
    [
      'a node that could hold nothing',
      { yaml: 'memory:\n  node_limit: 10kb\n' },
      'memory.node_limit: 10240 is not allowed: use 0 or at least 1mb (test.yaml:2)',
    ],
    [
      'a port used twice',
      { env: { HC_HTTP_PORT: '6379' } },
      'network.http_port: 6379 is not allowed: use another port than network.resp_port (HC_HTTP_PORT)',
    ],
    [
      'output bounds in the wrong order',
      { yaml: 'limits:\n  max_client_output_bytes: 1mb\n' },
      'limits.pause_client_output_bytes: 4194304 (default) is not allowed: use less than limits.max_client_output_bytes, which is 1048576',
    ],
    [
      'two ways to authenticate at NATS',
      { yaml: 'nats:\n  user: a\n  token: b\n' },
      'nats.user, nats.token: use one way to authenticate, not several',
    ],
    ['a password without a user', { yaml: 'nats:\n  password: b\n' }, 'nats.password: needs nats.user'],
    [
      'half of a key pair',
      { yaml: 'nats:\n  tls:\n    cert_file: b\n' },
      'nats.tls.cert_file and nats.tls.key_file: need each other',
    ],
    [
      'two stores of one name',
      { yaml: 'stores:\n  - name: a\n  - name: a\n' },
      'stores[1].name: "a" is not allowed: use a name that no other element has, as stores[0].name does (test.yaml:3)',
    ],
  ])('names %s', (_what, given, line) => {
    expect(faults(given)).toEqual([line]);
  });

  it('reports everything at once', () => {
    const yaml = 'network:\n  resp_port: abc\n  nonsense: 1\n';
    expect(faults({ yaml, env: { HC_WEIGHT: '-1' } })).toHaveLength(3);
  });

  it('names a missing file', () => {
    const argv = ['--config', join(folder, 'missing.yaml')];
    expect(() => loadConfig({ argv, env: {}, role: 'gateway' })).toThrow(
      /missing\.yaml: the file cannot be read: ENOENT/,
    );
    const env = { HC_CONFIG: join(folder, 'gone.yaml') };
    expect(() => loadConfig({ argv: [], env, role: 'gateway' })).toThrow(/gone\.yaml/);
  });

  it('refuses a small file that expands to a huge one', () => {
    const levels = Array.from(
      { length: 12 },
      (_, i) =>
        `a${i}: &a${i} [${Array(9)
          .fill(i === 0 ? 'x' : `*a${i - 1}`)
          .join(',')}]`,
    );
    expect(faults({ yaml: `${levels.join('\n')}\n` })[0]).toMatch(/alias/i);
  });

  it('shows the first of many syntax errors, and counts the rest', () => {
    const found = faults({ yaml: `cluster: ${'['.repeat(500)}` });
    expect(found).toHaveLength(11);
    expect(found[10]).toMatch(/^test\.yaml: \d+ more errors of syntax$/);
  });

  it('names numbers that JSON cannot represent', () => {
    expect(faults({ yaml: 'memory:\n  node_limit: .nan\n' })[0]).toMatch(/^memory\.node_limit: NaN is not allowed/);
  });

  it('refuses lists that are nested too deeply, at any depth', () => {
    const nested = (depth: number): string => `network: ${'['.repeat(depth)}${']'.repeat(depth)}\n`;
    for (let depth = 50; depth < 3_000; depth += 150) {
      expect(faults({ yaml: nested(depth) })).toEqual([expect.not.stringMatching(/call stack/)]);
    }
    expect(faults({ yaml: nested(20_000) })).toEqual([
      expect.stringMatching(/^test\.yaml:1:\d+: lists or mappings lie too deep within each other$/),
    ]);
  });

  it('keeps warnings for variables that look like settings', () => {
    const { origin } = load({ env: { HC_RESP_PROT: '1', HC_READY_FILE: '/x', OTHER: '1' } });
    expect(origin.warnings).toEqual([
      'the environment variable HC_RESP_PROT is no setting; did you mean "HC_RESP_PORT"?',
    ]);
  });
});

describe('help', () => {
  function helpOf(role: Role, ...argv: string[]): string {
    try {
      loadConfig({ argv, env: {}, role });
    } catch (error) {
      if (error instanceof HelpRequested) return error.text;
      throw error;
    }
    throw new Error('no help was printed');
  }
  const flagsIn = (help: string) => help.match(/(?<=^ {2})--[\w-]+/gm);

  it('lists every flag with its variables and default for --help-all', () => {
    const text = helpOf('gateway', '--port', '1', '--help-all');
    expect(text).toMatch(/--resp-port <value>\s+Port of Redis's protocol/);
    expect(text.replace(/\s+/g, ' ')).toContain('(HC_NETWORK_RESP_PORT, HC_RESP_PORT; default: 6379)');
    expect(flagsIn(text)).toEqual(expect.arrayContaining(SETTINGS.map(({ flag }) => `--${flag}`)));
  });

  it.each(ROLES)('fits the common flags of a %s on one screen', (role) => {
    const text = helpOf(role, '--help');
    const lines = text.trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(30);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
    expect(flagsIn(text)).toEqual(expect.arrayContaining(['--config', '--help-all']));
    expect(flagsIn(helpOf(role, '--help-all'))).toEqual(expect.arrayContaining(flagsIn(text)));
    expect(helpOf(role, '-h')).toBe(text);
  });

  it('begins with the port for a standalone server', () => {
    expect(helpOf('standalone', '--help')).toMatch(/^Options:\n {2}--port <port> .*\(6379\)$/m);
  });
});

describe('durable stores', () => {
  it('makes only the store default durable with HC_DURABLE', () => {
    const config = load({
      env: { HC_DURABLE: 'true' },
      yaml: 'stores: [{ name: cache }, { name: jobs, durable: true }]',
    });
    const stores = config.stores.map((store) => [store.name, storeDefinition(store, storeDefaults(config))]);
    const durable = { durable: true, replicas: 3, consistency: 'quorum', failover: 'safe', policy: 'noeviction' };
    expect(Object.fromEntries(stores)).toMatchObject({ default: durable, jobs: durable, cache: { durable: false } });
  });

  it.each<[Given, string]>([
    [{ role: 'standalone' }, 'cluster.durable: needs a cluster'],
    [{ yaml: 'persistence: { enabled: false }' }, 'persistence.enabled'],
    [{ yaml: 'stores: [{ name: default, policy: lru }]' }, 'never evicts'],
  ])('refuses it with %j', (given, text) => {
    expect(faults({ ...given, env: { HC_DURABLE: 'true' } })).toEqual([expect.stringContaining(text)]);
  });
});

describe('the history of the store default', () => {
  function retentions(given: Given) {
    const config = load(given);
    const stores = config.stores.map((store) => storeDefinition(store, storeDefaults(config)));
    return Object.fromEntries(stores.map(({ name, historyMs }) => [name, historyMs]));
  }

  it.each<[Given, number]>([
    [{}, 0],
    [{ env: { HC_HISTORY: '' } }, 0],
    [{ env: { HC_HISTORY: '7d' } }, 604_800_000],
    [{ env: { HC_HISTORY: '"90S"' } }, 90_000],
    [{ env: { HC_HISTORY: '7d' }, argv: ['--history', 'OFF'] }, 0],
    [{ argv: ['--history', '24h'], role: 'standalone' }, 86_400_000],
    [{ argv: ['--history', '1500'], role: 'coordinator' }, 1_500],
    [{ argv: ['--history', 'off', '--persistence', 'false'] }, 0],
    [{ yaml: 'cluster: { history: 1500 }' }, 1_500],
    [{ yaml: 'cluster: { history: off }' }, 0],
  ])('is set by %j to %i ms', (given, ms) => {
    expect(retentions(given)).toEqual({ default: ms });
  });

  it.each([
    ['', ['bull:']],
    ['shop:, rq:', ['shop:', 'rq:']],
    ['["a,b", ""]', ['a,b', '']],
    ['[]', []],
  ])('takes the prefixes of only that store from HC_TOGETHER=%s', (HC_TOGETHER, prefixes) => {
    const config = load({ yaml: 'stores: [{ name: other }]', env: { HC_TOGETHER } });
    const lists = config.stores.map((store) => [store.name, storeDefinition(store, storeDefaults(config)).together]);
    expect(Object.fromEntries(lists)).toEqual({ default: prefixes, other: ['bull:'] });
  });

  it.each(['a:,', 'a: b:', '""', 'a,a', '[1]', '[a', 'x'.repeat(65)])('refuses HC_TOGETHER=%s', (HC_TOGETHER) => {
    expect(faults({ env: { HC_TOGETHER } })).toEqual([expect.stringContaining('cluster.together')]);
  });

  it('takes the disk limit of only that store from HC_MAX_HISTORY', () => {
    const config = load({ yaml: 'stores: [{ name: other }]', env: { HC_MAX_HISTORY: '4gb' } });
    const limits = config.stores.map((store) => [
      store.name,
      storeDefinition(store, storeDefaults(config)).maxHistoryBytes,
    ]);
    expect(Object.fromEntries(limits)).toEqual({ default: 4 * 2 ** 30, other: 2 ** 30 });
  });

  it.each([
    ['stores: [{ name: default, max_history: 20gb }]', '4gb', 20 * 2 ** 30],
    ['stores: [{ name: default }]', '256mb', 2 ** 28],
  ])('lets HC_MAX_HISTORY lower only the default limit: %s', (yaml, HC_MAX_HISTORY, bytes) => {
    const config = load({ yaml, env: { HC_MAX_HISTORY } });
    expect(storeDefinition(config.stores[0], storeDefaults(config)).maxHistoryBytes).toBe(bytes);
  });

  it('overrides only that store, and only if it is on', () => {
    const yaml = 'stores: [{ name: default, history_ms: 5000 }, { name: cold, engine: tiered }]';
    expect(retentions({ yaml, argv: ['--history', '1s'] })).toEqual({ default: 1_000, cold: 0 });
    expect(retentions({ yaml, argv: ['--history', 'off'] })).toEqual({ default: 5_000, cold: 0 });
  });

  it.each(['soon', '1.5h', '-1', '5y', '36501d', 'true'])('refuses %s', (text) => {
    expect(faults({ env: { HC_HISTORY: text } })).toEqual([
      expect.stringMatching(/^cluster\.history: .* use a time of up to 36500d, such as .* or off \(HC_HISTORY\)$/),
    ]);
  });

  it.each([
    ['persistence: { enabled: false }', 'persistence.enabled is false'],
    ['stores: [{ name: default, engine: tiered }]', 'the store default is tiered'],
  ])('is refused with %s', (yaml, reason) => {
    expect(faults({ yaml, argv: ['--history', '24h'] })).toEqual([
      expect.stringMatching(`^cluster.history: .* use off where ${reason}.*--history`),
    ]);
  });

  it.each(['standalone', 'coordinator'] as const)('is in the help of a %s', (role) => {
    expect(() => load({ argv: ['--help'], role })).toThrow(
      expect.objectContaining({ text: expect.stringContaining('--history <time>') }),
    );
  });
});
