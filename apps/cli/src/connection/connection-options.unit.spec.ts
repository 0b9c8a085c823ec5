import { addressText } from '#libs/tools/client';
import { parseConnection, parseTls } from './connection-options.js';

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

  it.each([
    [{ port: '7000' }, ['127.0.0.1:7000']],
    [{ gateways: 'a,[::1],b:7000,redis://c', port: '7000' }, ['a:7000', '[::1]:7000', 'b:7000', 'c:7000']],
    [{ gateways: 'redis://a, valkey://[::1]:2/,redis://b:3/0,c:4' }, ['a:6379', '[::1]:2', 'b:3', 'c:4']],
  ])('read the addresses of %j', async (flags, addresses) => {
    const { gateways, ...rest } = await parseConnection(flags, {});
    expect([gateways.map(addressText), rest]).toEqual([addresses, {}]);
  });

  it('take the login and TLS from a URL, and prefer it to the environment', async () => {
    const env = { HC_PASSWORD: 'other' };
    const flags = { gateways: 'rediss://ann:p%40ss%2C@a:1,rediss://b:2', user: 'ann', sni: 'cache' };
    const connection = await parseConnection(flags, env);
    expect(connection).toMatchObject({ user: 'ann', password: 'p@ss,', tls: { servername: 'cache' } });
    const withoutPassword = await parseConnection({ gateways: 'rediss://ann@a' }, env);
    expect(withoutPassword).toMatchObject({ user: 'ann', password: 'other', tls: expect.any(Object) });
  });

  it.each([
    [{ port: '0' }, '--port 0: allowed is an integer from 1 to 65535'],
    [{ gateways: 'a' }, '--gateways a: use host:port'],
    [{ gateways: 'a:1,', port: '1' }, '--gateways : use host:port'],
    [{ gateways: 'redis://:secret@a:1', port: '2' }, '--port 2: --gateways names another port'],
    [{ gateways: 'redis://:secret@a', password: 'secret2' }, '--password: the URL in --gateways has another'],
    [{ gateways: 'redis://ann:secret@a', user: 'bob' }, '--user: the URL in --gateways has another'],
    [{ gateways: 'redis://:secret@a,redis://:secret2@b' }, 'different passwords'],
    [{ gateways: 'redis://ann:secret@a,redis://bob:secret@b' }, 'different users'],
    [{ gateways: 'redis://:secret@a,rediss://b' }, 'either redis:// or rediss://'],
    [{ gateways: 'redis://:secret@a/3' }, "leave out the URL's path"],
    [{ gateways: 'redis://:secret%@a' }, '--gateways: write % in the user or password as %25'],
    ...[
      'http://:secret@a',
      'memcached://a',
      'redis://:secret@a:0',
      'redis://:secret@a:70000',
      'redis://a?password=secret',
      'ann:secret@a:1',
      'redis:/ann:secret@a:1',
      'redis://ann:1,secret,x@a:1',
      'redis://ann:1/secret@a:1',
      'redis://ann:secret#@a:1',
    ].map((gateways) => [{ gateways }, '--gateways: use host:port or redis[s]://']),
  ])('refuse %j without repeating a password', async (flags, problem) => {
    const { problems } = await parseConnection(flags, {}).catch((error) => error);
    expect(problems).toEqual([expect.stringContaining(problem)]);
    expect(problems[0]).not.toContain('secret');
  });

  it('name the flag that is invalid', async () => {
    await expect(parseConnection({ gateways: 'a:70000' }, {})).rejects.toThrow('--gateways a:70000');
    expect(() => parseTls({ cert: 'a' }, '--source-')).toThrow('--source-cert and --source-key');
    expect(() => parseTls({ cacert: 'missing.pem' })).toThrow('--cacert missing.pem: cannot be read (ENOENT)');
  });
});
