// Which ways to start a service leave it open to other machines without a password.
import { loadConfig } from '#libs/server/config';
import { readText } from '../support/source-tree.js';
import { resolveServices } from './compose-files.js';

const IMAGE = Object.fromEntries(
  Array.from(readText('Dockerfile').matchAll(/\b(HC_[A-Z_]+)=(\S+)/g), ([, name, value]) => [name, value]),
);

/** Returns whether protected mode is on, and whether the start warns of it. */
function modeOf(env, argv = [], role = 'gateway') {
  const { security, origin } = loadConfig({ argv, env, role });
  expect(origin.warnings.filter((line) => line.includes('is no setting'))).toEqual([]);
  return [security.protectedMode, origin.warnings.some((line) => line.includes('other machines are refused'))];
}

describe('protected mode', () => {
  it.each([
    ['standalone', '--host 0.0.0.0', {}, true],
    ['gateway', '--port 1', { HC_HOST: '0.0.0.0' }, true],
    ['gateway', '--host 0.0.0.0 --password a', {}, false],
    ['gateway', '--host 0.0.0.0', { HC_SECURITY_USERS: '[{"name":"ann","password":"a"}]' }, false],
    ['gateway', '--port 1', { HC_BIND: '0.0.0.0' }, false],
    ['storage-node', '--host 0.0.0.0 --cluster-port 7001', {}, true],
    ['storage-node', '--host 0.0.0.0', {}, false],
    ['coordinator', '--host 0.0.0.0', {}, false],
  ])('is on for a %s with %s and %j, and a warning is %s', (role, flags, env, warns) => {
    expect(modeOf(env, flags.split(' '), role)).toEqual([true, warns]);
  });

  it('is off in the images', () => {
    expect(modeOf(IMAGE, [], 'standalone')).toEqual([false, false]);
  });
});

describe.each(['gateway', 'gateway-2'])('the %s of Compose', (name) => {
  const modeWith = (variables, more = {}) =>
    modeOf({ ...IMAGE, ...resolveServices(['docker-compose.yml'], variables)[name].environment, ...more });

  it.each([undefined, '127.0.0.2', '[::1]'])('needs no password with HC_BIND=%s', (HC_BIND) => {
    expect(modeWith({ HC_BIND })).toEqual([false, false]);
  });

  it.each(['0.0.0.0', '192.0.2.1', '[::]'])('refuses to start without a password with HC_BIND=%s', (HC_BIND) => {
    expect(() => modeWith({ HC_BIND })).toThrow(`HC_BIND=${HC_BIND} publishes the ports to other machines`);
    expect(() => modeWith({ HC_BIND, HC_REST_TOKENS: 'only-for-rest' })).toThrow('set HC_PASSWORD');
  });

  it('starts with a login, and stays protected if that is removed', () => {
    const HC_BIND = '0.0.0.0';
    expect(modeWith({ HC_BIND, HC_PASSWORD: 'a' })).toEqual([true, false]);
    expect(modeWith({ HC_BIND }, { HC_SECURITY_USERS: '[{"name":"ann","password":"a"}]' })).toEqual([true, false]);
  });

  it('starts without a password if protected mode is turned off', () => {
    expect(modeWith({ HC_BIND: '0.0.0.0', HC_SECURITY_PROTECTED_MODE: 'false' })).toEqual([false, false]);
  });
});
