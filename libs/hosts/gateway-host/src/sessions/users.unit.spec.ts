/** Users of a gateway's configuration and those of the cluster, together. */
import { NO_RIGHTS, withRule } from '#libs/control/cluster';
import { formed } from '../whole-stack.support.spec.js';

const BOB = new Map([['bob', 'old']]);

describe('a configured user', () => {
  it('keeps its configured password when it gets another', () => {
    const cluster = formed();
    cluster.addGateway('g2', { users: BOB });
    cluster.advance(1000);
    const { call } = cluster.client('g2');
    expect(call('auth bob old', 'acl setuser bob >new', 'auth bob old', 'auth bob new')).toBe('+OK\r\n'.repeat(4));
  });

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

describe('a stored user that is also configured', () => {
  function startAfter(change: string) {
    const cluster = formed();
    cluster.client('g1').call(`acl setuser ${change}`);
    const userRules = new Map([['bob', withRule(NO_RIGHTS, '+get')]]);
    cluster.addGateway('g2', { users: new Map([...BOB, ['admin', 'pw']]), userRules });
    cluster.advance(1000);
    const { call } = cluster.client('g2');
    call('auth admin pw');
    const warning = cluster.logger.lines.find(({ message }) => message.includes('overrides'))?.message;
    return { call, warning, overridden: () => /overridden_users:(.*)/.exec(call('info hypercache'))[1] };
  }

  it.each([
    ['bob on >other +get', 'bob=password'],
    ['bob on >old >other +get', 'bob=password'],
    ['bob on nopass +get', 'bob=password'],
    ['bob on >other ~* +@all', 'bob=password+rules'],
    ['default >other', 'default=state'],
  ])('is reported after %s, until the logged command is run', (change, expected) => {
    const { call, warning, overridden } = startAfter(change);
    expect(overridden()).toBe(expected);
    const [command] = /ACL SETUSER[^"]+/.exec(warning);
    expect(call(command.replace('PASSWORD', 'old').replace('RULES', '+get'))).toBe('+OK\r\n');
    expect(overridden()).toBe('');
  });

  it.each(['bob on >old +get', 'bob off >other'])('is not reported after %s', (change) => {
    const { warning, overridden } = startAfter(change);
    expect([warning, overridden()]).toEqual([undefined, '']);
  });
});

describe('more users than one request can remove', () => {
  it('are refused with the limit', () => {
    const names = Array.from({ length: 65 }, (_, i) => `u${i}`).join(' ');
    const reply = formed().client('g1').call(`acl deluser ${names}`);
    expect(reply).toBe('-ERR 65 changes at once; at most 64 are taken\r\n');
  });
});

describe('a user that removes itself', () => {
  it('is answered, and executes nothing more', () => {
    const cluster = formed();
    const client = cluster.client('g1');
    client.call('acl setuser p on >x ~* +@all', 'auth p x');
    expect(client.call('acl deluser p', 'set a 1')).toBe(':1\r\n');
    expect(client.socket.isEnded).toBe(true);
    expect(cluster.client('g1').call('get a')).toBe('$-1\r\n');
  });
});

describe('changes of one user at two gateways at once', () => {
  function userAfter(first: string, second: string): string {
    const cluster = formed();
    cluster.addGateway('g2');
    const [one, two] = [cluster.client('g1'), cluster.client('g2')];
    one.call('acl setuser u on >old');
    cluster.advance(1000);
    one.post(first);
    two.post(second);
    cluster.advance(1000);
    expect(one.socket.take() + two.socket.take()).toMatch(/^(\+OK|:1)\r\n\+OK\r\n$/);
    return one.call('acl list');
  }

  it('both take effect', () => {
    expect(userAfter('acl setuser u off', 'acl setuser u >new')).toMatch(/user u off #\w+ #\w+ resetchannels/);
  });

  it('both take effect on its rules', () => {
    expect(userAfter('acl setuser u ~a +get', 'acl setuser u ~b +set')).toContain(
      ' ~a ~b resetchannels -@all +get +set',
    );
  });

  it('do not restore the state of a removed user', () => {
    expect(userAfter('acl deluser u', 'acl setuser u >new')).toMatch(/user u off #\w+ resetchannels/);
  });
});
