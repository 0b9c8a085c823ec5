/** What the launcher derives from the settings of its services. */
import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadConfig } from '#libs/server/config';
import { memberFlags } from '#libs/server/launcher';
import { parseClusterOptions } from './cluster-options.js';
import { foldersOf } from './data-folder.js';
import { withConfiguredPorts, withNatsLogin } from './service-settings.js';

const folder = mkdtempSync(join(tmpdir(), 'service-settings-'));
beforeAll(() => {
  writeFileSync(join(folder, 'redis.conf'), 'requirepass secret\n');
  writeFileSync(join(folder, 'password'), 'secret\n');
});
afterAll(() => rmSync(folder, { recursive: true }));

const optionsOf = (serviceFlags: string[], flags = {}, natsUrl?: string) =>
  parseClusterOptions(
    { gateways: '2', ...flags },
    { serviceFlags, natsUrl, workingDirectory: folder, clusterCommand: '' },
  );
const user = (fields: object) => ({ HC_SECURITY_USERS: JSON.stringify([fields]) });

describe("the login of the launcher's nats-server", () => {
  it.each([
    [true, [], {}],
    [true, [], { HC_ADMIN_PORT: '6379' }],
    [true, [], user({ name: 'default', login: 'on nopass' })],
    [false, ['--nats-servers', 'nats://127.0.0.1:1'], { HC_PASSWORD: 'secret' }],
    [true, [], { HC_PASSWORD: 'secret' }],
    [true, [], { HC_PASSWORD: 'secret', HC_NATS_TOKEN: 'other' }],
    [true, [], { HC_PASSWORD_FILE: 'password' }],
    [true, [], { HC_REST_TOKENS: 'long-enough' }],
    [true, [], { HC_TLS_RESP_CERT_FILE: 'a', HC_TLS_RESP_KEY_FILE: 'b', HC_TLS_RESP_CA_FILE: 'c' }],
    [true, [], user({ name: 'ann', password: 'secret' })],
    [true, [], user({ name: 'default', login: 'on nopass', rules: '+ping' })],
    [true, ['--requirepass', 'secret'], {}],
    [true, ['--config', 'redis.conf'], {}],
    [true, ['--config', 'missing.conf'], {}],
  ])('is %s with %j and %j', (expected, flags, env) => {
    chmodSync(folder, 0o755);
    expect(withNatsLogin(optionsOf(flags), folder, env).hasNatsLogin === true).toBe(expected);
    expect(statSync(folder).mode & 0o777).toBe(expected ? 0o750 : 0o755);
  });

  it('is not used with NATS_URL', () => {
    const options = optionsOf(['--password', 'secret'], {}, 'nats://127.0.0.1:1');
    expect(withNatsLogin(options, folder, {}).hasNatsLogin).toBeUndefined();
  });

  it.each(['--nats-token', '--nats-user'])('cannot be combined with %s', (flag) => {
    expect(() => withNatsLogin(optionsOf([flag, 'x'], {}), folder, { HC_PASSWORD: 'a' })).toThrow('set NATS_URL');
  });
});

it('keeps its services attached, whatever their file and their flags say', () => {
  const file = join(folder, 'daemon.conf');
  writeFileSync(file, 'daemonize yes\npidfile a.pid\nlogfile a.log\n');
  const place = { host: '127.0.0.1', natsUrl: 'nats://127.0.0.1:1' };
  for (const flags of [['--config', file], '--daemonize yes --pidfile a.pid --logfile a.log'.split(' ')]) {
    const argv = memberFlags({ role: 'gateway', index: 0 }, optionsOf(flags), foldersOf(folder), place);
    const { process } = loadConfig({ argv, env: {}, role: 'gateway' }).origin;
    expect(process).toMatchObject({ daemonizes: false, pidFile: undefined, logFile: undefined });
  }
});

describe('configured ports', () => {
  const env = { HC_SENTINEL_MASTER_NAMES: 'main', HC_SENTINEL_PORT: '5000', HC_CLUSTER_PORT: '7000' };

  it.each([
    [[], {}, [5001, 7001]],
    [['--sentinel-port', '5100', '--cluster-port', '7100'], {}, [5101, 7101]],
    [[], { sharedPort: true, clusterPort: '7200' }, [5000, 7201]],
  ])('with %j and %j are %j at the second processes', (serviceFlags, flags, expected) => {
    const options = withConfiguredPorts(optionsOf(serviceFlags, flags), env);
    const place = { host: '127.0.0.1', natsUrl: 'nats://127.0.0.1:1' };
    const second = (role) =>
      loadConfig({ argv: memberFlags({ role, index: 1 }, options, foldersOf(folder), place), env, role });
    expect([second('gateway').sentinel.port, second('storage-node').network.clusterPort]).toEqual(expected);
  });

  it('must not overlap', () => {
    expect(() => withConfiguredPorts(optionsOf(['--sentinel-port', '6999']), env)).toThrow('port 7000 is also');
  });
});
