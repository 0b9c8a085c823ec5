import { loadConfig } from '#libs/server/config';
import { browserPolicy } from './browser-policy.js';

const load = (env: Record<string, string>) => loadConfig({ argv: [], env, role: 'gateway' });

describe('the policy for browsers', () => {
  it.each<[Record<string, string>, 'rest' | 'admin', string, boolean]>([
    [{}, 'rest', '127.0.0.1', true],
    [{ HC_HOST: '::1,10.0.0.7' }, 'admin', '::1', true],
    [{ HC_HOST: '::1,10.0.0.7' }, 'rest', '10.0.0.7', true],
    [{ HC_HOST: '0.0.0.0' }, 'rest', '172.18.0.2', true],
    [{ HC_HOST: '*', HC_HTTP_ALLOWED_HOSTS: 'cache' }, 'rest', '10.0.0.7', true],
    [{ HC_HOST: '*', HC_HTTP_ALLOWED_HOSTS: 'cache' }, 'admin', '10.0.0.7', false],
    [{ HC_HTTP_ALLOWED_HOSTS: '*' }, 'rest', '127.0.0.1', false],
  ])('with %j, checks Host for %s on %s: %s', (env, port, address, isChecked) => {
    expect(browserPolicy(load(env), port).checksHostOn(address)).toBe(isChecked);
  });

  it('allows origins only for REST', () => {
    const config = load({ HC_HTTP_ALLOWED_ORIGINS: 'https://app.example' });
    expect(browserPolicy(config, 'rest').allowedOrigins).toEqual(['https://app.example']);
    expect(browserPolicy(config, 'admin').allowedOrigins).toEqual([]);
  });

  it.each(['*', 'null', 'app.example', 'https://app.example/path'])('cannot allow the origin %s', (origin) => {
    expect(() => load({ HC_HTTP_ALLOWED_ORIGINS: origin })).toThrow('http.allowed_origins');
  });
});
