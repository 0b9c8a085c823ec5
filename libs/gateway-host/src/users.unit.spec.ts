/** Users of a gateway's configuration and those of the cluster, together. */
import { formed } from './whole-stack.support.spec.js';

const BOB = new Map([['bob', 'old']]);

describe('a configured user', () => {
  it('cannot be removed after a change either, which would bring its old password back', () => {
    const cluster = formed();
    cluster.addGateway('g2', { users: BOB });
    cluster.advance(1000);
    const { call } = cluster.client('g2');
    expect(call('auth bob old', 'acl setuser bob off resetpass')).toBe('+OK\r\n+OK\r\n');
    expect(call('acl deluser bob')).toMatch(/^-ERR User 'bob' is in this gateway's configuration/);
    expect(call('auth bob old')).toMatch(/^-WRONGPASS /);
  });
});
