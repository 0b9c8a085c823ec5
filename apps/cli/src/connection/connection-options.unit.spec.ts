import { addressText, parseConnection, parseTls } from './connection-options.js';

describe('the connection flags', () => {
  it('default to the local gateway without a login', async () => {
    expect(await parseConnection({}, { HC_PASSWORD: '' })).toEqual({ gateways: [{ host: '127.0.0.1', port: 6379 }] });
  });

  it('take several addresses, and prefer the flag to the environment', async () => {
    const { gateways, password } = await parseConnection(
      { gateways: 'a:1, [::1]:2', password: 'x' },
      { HC_PASSWORD: 'y' },
    );
    expect([gateways.map(addressText), password]).toEqual([['a:1', '[::1]:2'], 'x']);
  });

  it('name the flag that is invalid', async () => {
    await expect(parseConnection({ gateways: 'a:70000' }, {})).rejects.toThrow('--gateways a:70000');
    expect(() => parseTls({ cert: 'a' }, '--source-')).toThrow('--source-cert and --source-key');
    expect(() => parseTls({ cacert: 'missing.pem' })).toThrow('--cacert missing.pem: cannot be read (ENOENT)');
  });
});
