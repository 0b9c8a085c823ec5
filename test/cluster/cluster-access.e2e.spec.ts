// The NATS logins and configured ports of `hypercache cluster`, and what `doctor` says about access. The cases share one data folder.
import { execFile } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { freePortPair } from '../support/free-port.js';
import { fileNeeds } from '../support/prerequisites.js';
import { ROOT } from '../support/source-tree.js';
import { eventually } from '../support/until.js';

fileNeeds('nats-server');

const LIMIT_MS = 120_000;
const FLAGS = ['--storage', '1', '--resp-port', '0', '--http-port', '0', '--nats-port', '0'];
const STREAM = 'HC_hypercache_changes';

let cluster = new ClusterScript();
const fileOf = (name: string) => join(cluster.folder, name);
const passwordOf = (user: string) => readFileSync(fileOf(`nats-${user}.password`), 'utf8').trim();
const port = (gateway = 'gateway-1') => cluster.state().processes.find(({ id }) => id === gateway)!.ports.resp;
const nats = (login = {}) => connect({ servers: cluster.state().natsUrl!, reconnect: false, ...login });
const redis = (password: string, ...words: string[]) =>
  withRaw(port(), async (raw) => {
    await raw.run('AUTH', 'default', password);
    return raw.run(...words);
  });
const hypercache = (...args: string[]) =>
  new Promise<string>((resolve) => {
    execFile(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args], (_, stdout, stderr) =>
      resolve(stdout + stderr),
    );
  });

async function accessFindings(password: string) {
  const output = await hypercache('doctor', '--json', '--gateways', `127.0.0.1:${port()}`, '--password', password);
  return JSON.parse(output).findings.filter(({ runbook }) => runbook.path.includes('security'));
}

afterAll(() => cluster.remove());

describe('a cluster without a configured password', () => {
  beforeAll(() => cluster.start(FLAGS), LIMIT_MS);
  afterAll(() => cluster.stop('SIGTERM'), LIMIT_MS);

  it(
    'requires a NATS login, so that a password that is set later protects the entries',
    async () => {
      expect(await redis('any', 'CONFIG', 'SET', 'requirepass', 'old')).toBe('OK');
      await expect(nats()).rejects.toThrow(/authorization/i);
      const frames = ['frames', '--values', '--count', '1', '--nats-servers', cluster.state().natsUrl!];
      expect(await hypercache(...frames)).toContain('refused the credentials');
      expect(await accessFindings('old')).toEqual([]);
    },
    LIMIT_MS,
  );
});

describe('the same cluster with a password in its file', () => {
  let sentinelPort: number;
  beforeAll(async () => {
    sentinelPort = await freePortPair();
    const settings = {
      security: { password: 'new' },
      changes: { jetstream: true },
      sentinel: { master_names: ['main'], port: sentinelPort },
    };
    writeFileSync(fileOf('settings.json'), JSON.stringify(settings));
    writeFileSync(fileOf('users.acl'), 'user app on >one ~* +get\nuser gone on >one\n');
    cluster = new ClusterScript(cluster.folder);
    await cluster.start([
      ...FLAGS,
      '--gateways',
      '2',
      '--',
      '--config',
      fileOf('settings.json'),
      '--aclfile',
      fileOf('users.acl'),
    ]);
  }, LIMIT_MS);

  it(
    'gives each gateway its own Sentinel port',
    async () => {
      for (const each of [sentinelPort, sentinelPort + 1]) {
        await eventually('the port replies', async () =>
          expect(await withRaw(each, (raw) => raw.run('PING'))).toBe('PONG'),
        );
      }
    },
    LIMIT_MS,
  );

  it(
    'prefers that password to the earlier one, and names the command that ends a later override',
    async () => {
      expect(String(await redis('old', 'PING'))).toContain('NOAUTH');
      expect(await redis('new', 'CONFIG', 'SET', 'requirepass', 'later')).toBe('OK');
      const command = 'ACL SETUSER default resetpass >PASSWORD';
      expect(await accessFindings('later')).toMatchObject([
        { code: 'user-overridden', action: expect.stringContaining(command) },
      ]);
      expect(await redis('later', ...command.replace('PASSWORD', 'new').split(' '))).toBe('OK');
      expect(await accessFindings('new')).toEqual([]);
    },
    LIMIT_MS,
  );

  it(
    'applies ACL LOAD and ACL DELUSER at the other gateway too',
    async () => {
      const expectLogins = (expected: string[]) =>
        eventually('the other gateway follows', () =>
          withRaw(port('gateway-2'), async (raw) => {
            const accepted: string[] = [];
            for (const login of ['app one', 'app two', 'app three', 'gone one', 'extra one'])
              if ((await raw.run('AUTH', ...login.split(' '))) === 'OK') accepted.push(login);
            expect(accepted).toEqual(expected);
          }),
        );
      const acl = (line: string) => redis('new', 'ACL', ...line.split(' '));
      expect([await acl('SETUSER app resetpass >two'), await acl('SETUSER extra on >one')]).toEqual(['OK', 'OK']);
      await expectLogins(['app two', 'gone one', 'extra one']);
      writeFileSync(fileOf('users.acl'), 'user app on >three ~* +get\n');
      expect(await acl('LOAD')).toBe('OK');
      await expectLogins(['app three']);
      expect([await acl('SETUSER extra on >one'), await acl('SAVE'), await acl('DELUSER app extra')]).toEqual([
        'OK',
        'OK',
        2,
      ]);
      await expectLogins([]);
      expect(await acl('LOAD')).toBe('OK');
      await expectLogins(['app three', 'extra one']);
    },
    LIMIT_MS,
  );

  it('requires a NATS login, and keeps the passwords in private files', async () => {
    await expect(nats()).rejects.toThrow(/authorization/i);
    for (const name of ['nats-services.password', 'nats-changes.password', 'run/nats.conf']) {
      expect(statSync(fileOf(name)).mode & 0o777).toBe(0o600);
    }
    const { processes } = cluster.state();
    const commandLines = process.platform === 'linux' ? processes.map(({ pid }) => `/proc/${pid}/cmdline`) : [];
    const files = [fileOf('cluster.json'), ...commandLines, ...processes.map(({ logFile }) => logFile)];
    const visible = cluster.output + files.map((file) => readFileSync(file, 'utf8')).join();
    expect(['services', 'changes'].filter((user) => visible.includes(passwordOf(user)))).toEqual([]);
  });

  it(
    'lets the user changes read the feeds and nothing else',
    async () => {
      expect(await redis('new', 'STORE', 'ALTER', 'default', 'CHANGES', 'values')).toBe('OK');
      const reader = await nats({ user: 'changes', pass: passwordOf('changes') });
      try {
        let live = '';
        reader.subscribe('hc.hypercache.v1.changes.>', { callback: (_, message) => void (live += message.string()) });
        await eventually(
          'a change arrives',
          async () => {
            await redis('new', 'SET', 'greeting', 'v');
            expect(live).toContain('greeting');
          },
          30_000,
        );
        const consumer = await jetstream(reader).consumers.get(STREAM);
        expect((await consumer.next())?.string()).toContain('greeting');
        await expect(reader.subscribe('hc.>')[Symbol.asyncIterator]().next()).rejects.toThrow(/permission/i);
        await expect(reader.request('hc.hypercache.v1.changes.default.0', '', { timeout: 30_000 })).rejects.toThrow(
          /permission/i,
        );
        await expect((await jetstreamManager(reader)).streams.purge(STREAM)).rejects.toThrow(/permission/i);
      } finally {
        await reader.close();
      }
    },
    LIMIT_MS,
  );

  it(
    'gives frames and joining nodes the login from the data folder',
    async () => {
      const frames = (...flags: string[]) => hypercache('frames', '>', '--count', '1', ...flags);
      expect(await frames('--data-dir', cluster.folder)).toContain('subject=');
      expect(await frames('--nats-servers', cluster.state().natsUrl!)).toContain('pass its --data-dir');
      const joined = await cluster.join(1);
      expect(await joined.stop('SIGTERM')).toBe(0);
    },
    LIMIT_MS,
  );
});
