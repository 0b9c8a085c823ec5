import { clientAttributes } from './request-attributes.js';

describe('clientAttributes', () => {
  it.each([
    ['10.0.0.9:51234', '10.0.0.9', 51234],
    ['[::1]:5000', '::1', 5000],
    ['[::ffff:10.0.0.9]:5000', '::ffff:10.0.0.9', 5000],
    ['[fe80::1%eth0]:5000', 'fe80::1%eth0', 5000],
  ])('splits %s', (text, address, port) => {
    expect(clientAttributes(text)).toEqual({ 'client.address': address, 'client.port': port });
  });

  it.each([
    ['/run/hypercache.sock:0', '/run/hypercache.sock'],
    ['[/run/cache:6379]:0', '/run/cache:6379'],
    ['internal', 'internal'],
  ])('gives no port for %s', (text, address) => {
    expect(clientAttributes(text)).toEqual({ 'client.address': address });
  });
});
