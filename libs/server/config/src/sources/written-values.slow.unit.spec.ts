// Values, files and variables as people write them, and messages that must not reveal a secret.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigFolder, type GivenConfig } from '../../../../../test/support/config-folder.js';
import { loadConfig, RuntimeConfig } from '../index.js';
import { SETTINGS } from '../schema/schema.js';

const folder = new ConfigFolder();
const TEXTS = SETTINGS.filter(({ setting }) => setting.isText === true);
const SECRETS = SETTINGS.filter(({ setting }) => setting.notes.secret === true);
const password = (value: string): string => `security:\n  password: ${value}\n`;
const userPassword = (value: string): string => `security:\n  users:\n    - name: app\n      password: ${value}\n`;
const token = (value: string): string => `security:\n  rest_tokens:\n    - ${value}\n`;
const nested = (path: string, value: string): string =>
  `${path
    .split('.')
    .map((key, depth) => `${'  '.repeat(depth)}${key}:`)
    .join('\n')} ${value}\n`;
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const ENCODINGS: [string, (text: string) => Buffer][] = [
  ['CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['CRLF', (text) => Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['UTF-8 with a BOM', (text) => Buffer.from(`\uFEFF${text}`)],
  ['UTF-16LE', (text) => utf16(`\uFEFF${text}`)],
  ['UTF-16BE', (text) => utf16(`\uFEFF${text}`).swap16()],
];

describe('text in YAML', () => {
  it.each(['012345678', '1000e500', '0x1F1F1F1F', '1.50000000', '12345678901234567890', '+12345678'])(
    'keeps %s as typed',
    (text) => {
      expect(folder.load({ text: password(text) }).security.password).toBe(text);
      expect(folder.load({ text: userPassword(text) }).security.users[0].password).toBe(text);
      expect(folder.load({ text: token(text) }).security.restTokens).toEqual([text]);
      expect(folder.load({ text: nested('nats.token', text) }).nats.token).toBe(text);
      expect(folder.load({ text: nested('persistence.data_dir', text) }).persistence.dataDir).toBe(text);
      const env = { HC_SECURITY_USERS: `[{name: true, password: ${text}}]` };
      expect(folder.load({ env }).security.users).toMatchObject([{ name: 'true', password: text }]);
    },
  );

  it.each(['!hunter2', '!hunter2 x', '! hunter2', '!!hunter2', '&hunter2', '#hunter2', '*hunter2', '@hunter2', '>'])(
    'refuses %s as any secret',
    (value) => {
      const texts = SECRETS.filter(({ setting }) => setting.isText === true).map(({ path }) => nested(path, value));
      for (const text of [...texts, userPassword(value), token(value)]) {
        const errors = folder.errors({ text });
        expect(errors).toContain('needs quotes');
        expect(errors).not.toContain('hunter2');
      }
    },
  );

  it.each(['!abc', '&abc'])('refuses %s for every text setting', (value) => {
    for (const { path } of TEXTS) expect(folder.errors({ text: nested(path, value) })).toContain('needs quotes');
  });

  it('accepts special characters in quotes', () => {
    for (const text of ['!a', '&a', '#a', '*a', 'null', '']) {
      const { security, origin } = folder.load({ text: password(`'${text}'`) });
      expect([security.password, origin.warnings]).toEqual([text, []]);
    }
  });

  it('resolves anchors, aliases and merge keys by the type of each setting', () => {
    const text = `${password('&pw 0100')}limits:\n  max_clients: *pw\nnats:\n  token: *pw\nstores:\n  - &a {name: a, type: session}\n  - {<<: *a, name: 1e5}\n`;
    expect(folder.load({ text })).toMatchObject({
      security: { password: '0100' },
      nats: { token: '0100' },
      limits: { maxClients: 100 },
      stores: [{ name: 'default' }, { name: 'a' }, { name: '1e5', type: 'session' }],
      origin: { warnings: [] },
    });
  });

  it.each([
    [password('${HC_SECRET}'), '${HC_SECRET}', 'set HC_PASSWORD or HC_PASSWORD_FILE'],
    [password(''), '', 'has no value'],
    [password('# set elsewhere'), '', 'has no value'],
    [password('null'), '', 'has no value'],
    [password('&unused abc'), 'abc', 'needs quotes'],
    [password('|\n    abc'), 'abc\n', 'ends with a line break'],
    ['cluster:\n  zone: #later\n', '', 'needs quotes'],
  ])('warns of %j', (text, value, warning) => {
    expect(folder.load({ text }).security.password).toBe(value);
    expect(folder.warnings({ text })).toEqual([expect.stringContaining(warning)]);
  });
});

describe('files', () => {
  it.each(ENCODINGS)('reads and rewrites %s', (_what, encode) => {
    const texts = {
      'test.yaml': (clients: number) => `# cache\n${password('pä55')}limits:\n  max_clients: ${clients}\n`,
      'redis.conf': (clients: number) => `# cache\nrequirepass pä55\nmaxclients ${clients}\n`,
    };
    for (const [name, textOf] of Object.entries(texts)) {
      const config = new RuntimeConfig(folder.load({ name, text: encode(textOf(5)) }));
      expect(config.current).toMatchObject({ security: { password: 'pä55' }, limits: { maxClients: 5 } });
      config.follow([{ path: 'limits.max_clients', value: '7' }]);
      expect(config.rewrite()).toBeUndefined();
      expect(readFileSync(join(folder.path, name))).toEqual(encode(textOf(7)));
    }
  });

  it.each<[string | Buffer, string]>([
    [`${password('a')}  password: b\n`, 'test.yaml:3:3: Map keys must be unique'],
    [`${password('a')}---\n${password('b')}`, 'a second YAML document'],
  ])('refuses %j', (text, error) => expect(folder.errors({ text })).toContain(error));

  it.each<[string, Buffer, string]>([
    ['a Latin-1 value', Buffer.from(password('pä55'), 'latin1'), 'not valid UTF-8 (it may be Latin-1'],
    ['a Latin-1 comment', Buffer.from('# für\n', 'latin1'), 'not valid UTF-8 (it may be Latin-1'],
    ['UTF-16LE without a BOM', utf16(password('a')), 'UTF-16 without a byte order mark'],
    ['UTF-16BE without a BOM', utf16(password('a')).swap16(), 'UTF-16 without a byte order mark'],
    ['truncated UTF-16', utf16('\uFEFFab').subarray(0, -1), 'not valid UTF-16LE'],
    ['UTF-32', Buffer.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), 'UTF-32'],
    ['gzip', Buffer.of(0x1f, 0x8b, 8, 0), 'binary'],
  ])('names the cause and the fix for %s, in every kind of file', (_what, bytes, cause) => {
    const file = folder.write('named', bytes);
    for (const given of [
      { text: bytes },
      { name: 'redis.conf', text: `include ${file}` },
      { name: 'redis.conf', text: `aclfile ${file}` },
      { env: { HC_PASSWORD_FILE: file } },
    ])
      for (const part of [cause, 'save it as UTF-8']) expect(folder.errors(given)).toContain(part);
  });

  it.each(['requirepass "a\\xff"', 'user app on ">a\\xff"', 'unixsocket "/\\xff"'])(
    'refuses the escape in %s',
    (text) => expect(folder.errors({ name: 'redis.conf', text })).toContain('is not valid UTF-8'),
  );

  it.each([
    ['a flow mapping', 'security: {password: 012345}\nlogging: {}\ndebug: {level: INFO}\n'],
    ['an anchored value', `${password('012345')}logging:\n  level: &l INFO\ndebug:\n  level: *l\n`],
    ['an anchored section', `${password('012345')}logging: &l\n  level: INFO\ndebug: *l\n`],
    ['an aliased section', `${password('012345')}debug: &l\n  level: INFO\nlogging: *l\n`],
    ['a merge key', `${password('012345')}debug: &l\n  level: INFO\nlogging:\n  <<: *l\n`],
  ])('rewrites %s without changing other settings', (_what, text) => {
    const config = new RuntimeConfig(folder.load({ text }));
    config.follow([{ path: 'logging.level', value: 'TRACE' }]);
    expect(config.rewrite()).toBeUndefined();
    expect(folder.load({ text: readFileSync(join(folder.path, 'test.yaml')) })).toMatchObject({
      security: { password: '012345' },
      logging: { level: 'TRACE' },
      debug: { level: 'INFO' },
    });
  });

  it('writes no secret from the environment', () => {
    const env = { HC_PASSWORD_FILE: folder.write('secret', 'hunter2'), HC_NATS_TOKEN: 'hunter2' };
    const config = new RuntimeConfig(folder.load({ text: '---\n', env }));
    config.follow([{ path: 'limits.max_clients', value: '7' }]);
    expect(config.rewrite()).toBeUndefined();
    expect(readFileSync(join(folder.path, 'test.yaml'), 'utf8')).toBe('---\nlimits:\n  max_clients: 7\n');
  });
});

describe('variables', () => {
  it('reads secrets from files', () => {
    const env = {
      HC_PASSWORD_FILE: folder.write('password', ' 012 \r\n'),
      HC_REST_TOKENS_FILE: folder.write('tokens', 'token-one\ntoken-two\n'),
      HC_SECURITY_USERS_FILE: folder.write('users', '- name: app\n  password: 007\n'),
    };
    expect(folder.load({ text: password('old'), env })).toMatchObject({
      security: { password: ' 012 ', restTokens: ['token-one', 'token-two'], users: [{ password: '007' }] },
      origin: { warnings: [] },
    });
  });

  it.each(SECRETS.flatMap((row) => row.variables))('refuses an unusable %s_FILE', (name) => {
    const errors = (file: string, env = {}): string => folder.errors({ env: { ...env, [`${name}_FILE`]: file } });
    expect(errors(join(folder.path, 'hunter2'))).toMatch(/cannot be read: ENOENT: no such file or directory$/);
    expect(errors(folder.path)).toContain('cannot be read: EISDIR');
    expect(errors(folder.write('empty', '\n'))).toContain('is empty');
    expect(errors(folder.write('full', 'abcdefgh'), { [name]: 'abcdefgh' })).toContain('use one');
  });

  it.each(['256Mi', '256MiB', '256 mib', '"256mb"', '0.25Gi'])('reads the size %s', (size) => {
    expect(folder.load({ env: { HC_MEMORY_LIMIT: size } }).memory.defaultLimit).toBe(2 ** 28);
  });

  it('reads quoted numbers and booleans, and the level warning', () => {
    const text = 'network:\n  resp_port: "7000"\ndebug:\n  enabled: "true"\nlogging:\n  components: {raft: warning}\n';
    const env = { HC_HTTP_PORT: '"7001"', HC_PERSISTENCE: "'false'", HC_DEBUG_LEVEL: 'warning' };
    expect(folder.load({ text, env })).toMatchObject({
      network: { respPort: 7000, httpPort: 7001 },
      debug: { enabled: true, level: 'WARN' },
      persistence: { enabled: false },
      logging: { components: { RAFT: 'WARN' } },
    });
  });

  it('ignores Kubernetes service links', () => {
    const links = ['HC', 'HC_RESP', 'HC_ADMIN', 'HC_NETWORK_HTTP'].flatMap((service) => [
      [`${service}_PORT`, 'tcp://[fd00::1]:6379'],
      [`${service}_PORT_6379_TCP`, 'tcp://10.0.0.1:6379'],
      [`${service}_PORT_6379_TCP_PROTO`, 'tcp'],
      [`${service}_PORT_6379_TCP_PORT`, '6379'],
      [`${service}_PORT_53_UDP_ADDR`, '10.0.0.1'],
      [`${service}_SERVICE_HOST`, '10.0.0.1'],
      [`${service}_SERVICE_PORT`, '6379'],
      [`${service}_SERVICE_PORT_REDIS`, '6379'],
    ]);
    expect(folder.load({ env: { ...Object.fromEntries(links), HC_HTTP_PORT: '81' } })).toMatchObject({
      network: { respPort: 6379, httpPort: 81, adminPort: 6380 },
      origin: { warnings: [] },
    });
  });
});

describe('messages', () => {
  it.each<GivenConfig>([
    { text: 'security:\n  password:hunter2\n' },
    { text: 'security:\n  password hunter2\n' },
    { text: 'security: {password:hunter2}\n' },
    { text: 'security: {password: ab,hunter2}\n' },
    { text: 'security:\n  users:\n    - {name: a, password: ab,hunter2}\n' },
    { text: 'network:\n  host:\n    password: hunter2\n' },
    { text: password('|hunter2') },
    { text: password('"\\Uhunter22"') },
    { text: password('"a"hunter2') },
    { text: password(']hunter2') },
    { text: password('!a!hunter2') },
    { text: password('{{ hunter2 }}') },
    { env: { HC_SECURITY_USERS: '[{name: a, password: *hunter2}]' } },
    { env: { NATS_URL: 'nats://me:hunter2/x@host' } },
    { argv: ['--pasword=hunter2'] },
    { argv: ['--password hunter2'] },
    { argv: ['-ahunter2'] },
    { argv: ['--password', 'my', 'hunter2'] },
    { argv: ['--requirepass', 'my', 'hunter2'] },
    { name: 'redis.conf', text: 'requirepass "hunter2\n' },
    { name: 'redis.conf', text: 'requirepas hunter2\n' },
    { name: 'redis.conf', text: 'port 1\nrequirepass\nhunter2\n' },
  ])('hide the secret in %j', (given) => expect(folder.errors(given)).not.toContain('hunter2'));

  it('hide a first argument that is not a file', () => {
    expect(() => loadConfig({ argv: ['hunter2'], env: {}, role: 'standalone' })).toThrow(
      /^(?!.*hunter2).*first argument/,
    );
  });
});
