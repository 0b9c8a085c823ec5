/** Users of a gateway's configuration and those of the cluster, together. */
import { newUser, NO_RIGHTS, passwordHash, withRule } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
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

  it('can be removed at all gateways, without its configured password coming back', () => {
    const { at } = withBob('old');
    expect(at('g2', 'acl setuser bob >new', 'acl deluser bob', 'acl deluser bob')).toBe('+OK\r\n:1\r\n:0\r\n');
    expect(at('g3', 'acl users')).not.toContain('bob');
    expect(at('g3', 'auth bob old')).toMatch(/^-WRONGPASS /);
    expect(at('g3', 'acl setuser bob on >again', 'auth bob old')).toMatch(/^\+OK\r\n-WRONGPASS /);
  });
});

/** Two gateways, g2 and g3, that are configured with bob and admin. */
function withBob(password: string, rules?: string) {
  const cluster = formed();
  const usersWith = (bob?: string) => new Map(Object.entries({ admin: 'pw', ...(bob && { bob }) }));
  const userRules = rules === undefined ? undefined : new Map([['bob', withRule(NO_RIGHTS, rules)]]);
  const start = (id: string, bob?: string, more = {}): void => {
    cluster.addGateway(id, { users: usersWith(bob), userRules, ...more });
    cluster.advance(1000);
  };
  const at = (id: string, ...commands: string[]): string => {
    const { call } = cluster.client(id);
    call('auth admin pw');
    const replies = commands.map((command) => call(command)).join('');
    cluster.advance(100);
    return replies;
  };
  const accepted = (id: string): string[] =>
    ['old', 'changed', 'new', 'later'].filter((each) => cluster.client(id).call(`auth bob ${each}`) === '+OK\r\n');
  for (const id of ['g2', 'g3']) start(id, password);
  return { cluster, start, at, accepted };
}

describe('a user that was changed at run time', () => {
  it('yields to a changed configuration, one gateway at a time, and does not return with the earlier one', () => {
    const { cluster, start, at, accepted } = withBob('old');
    at('g2', 'acl setuser bob resetpass >changed');
    start('g4', 'old');
    start('g5', 'new');
    expect(['g2', 'g4', 'g5'].map(accepted)).toEqual([['changed'], ['changed'], ['new']]);
    expect(cluster.logger.lines.map(({ message }) => message)).toContain(
      'the configuration of the user "bob" replaces its changes at run time',
    );
    start('g6', 'old');
    expect(accepted('g6')).toEqual(['old']);
  });

  it('is changed again from the new configuration, for all gateways', () => {
    const { start, at, accepted } = withBob('old');
    at('g2', 'acl setuser bob resetpass >changed');
    start('g4', 'new');
    at('g4', 'acl setuser bob >later');
    start('g5', 'new');
    expect(['g2', 'g4', 'g5'].map(accepted)).toEqual(Array(3).fill(['new', 'later']));
  });

  it('keeps a change that follows one at a gateway which has not restarted yet', () => {
    const { start, at, accepted } = withBob('old');
    at('g2', 'acl setuser bob resetpass >changed');
    start('g4', 'new');
    at('g2', 'acl setuser bob +get >old');
    at('g4', 'acl setuser bob resetpass >later');
    start('g5', 'new');
    expect(accepted('g5')).toEqual(['later']);
  });

  it('yields to changed rules', () => {
    const { start, at } = withBob('old', '+get');
    at('g2', 'acl setuser bob +set');
    start('g4', 'old', { userRules: new Map([['bob', withRule(NO_RIGHTS, '+ping')]]) });
    expect(at('g4', 'acl list')).toMatch(/user bob on #\w+ resetchannels -@all \+ping\r/);
  });

  it('stays off until it is turned on', () => {
    const { start, at, accepted } = withBob('old');
    at('g2', 'acl setuser bob off');
    start('g4', 'new');
    expect(accepted('g4')).toEqual([]);
    at('g4', 'acl setuser bob on');
    expect(accepted('g4')).toEqual(['new']);
  });

  it('is gone where the configuration no longer has it, but not at a cluster port without users', () => {
    const { start, at, accepted } = withBob('old');
    at('g2', 'acl setuser bob resetpass >changed');
    start('g4');
    start('g5', undefined, { users: new Map(), storageNodeId: 's1' });
    start('g6', 'old');
    expect(['g4', 'g5', 'g6'].map(accepted)).toEqual([[], ['changed'], ['changed']]);
  });

  it('stays deleted if a gateway without the configuration deletes it', () => {
    const { start, at, accepted } = withBob('old');
    start('g4');
    at('g2', 'acl setuser bob resetpass >changed');
    expect(at('g4', 'acl deluser bob')).toBe(':1\r\n');
    start('g5', 'old');
    expect(['g2', 'g4', 'g5'].map(accepted)).toEqual([[], [], []]);
  });

  it('can be created anew where the configuration no longer has it', () => {
    const { start, at, accepted } = withBob('old');
    at('g2', 'acl setuser bob off');
    start('g4');
    expect(at('g4', 'acl setuser bob new on >later')).toBe('+OK\r\n');
    expect(at('g4', 'acl setuser bob new')).toContain('exists already');
    expect(accepted('g4')).toEqual(['later']);
  });

  it('keeps the password of default if a gateway starts without any', () => {
    const { cluster, start } = withBob('old');
    start('g4', undefined, { users: new Map([['default', 'old']]) });
    cluster.client('g4').call('auth old', 'config set requirepass changed');
    start('g5', undefined, { users: new Map() });
    expect(cluster.client('g5').call('ping', 'auth changed')).toMatch(/^-NOAUTH .*\r\n\+OK\r\n$/);
  });

  it('that release 0.7.0 has stored stays until the configuration next changes', () => {
    const { cluster, start, accepted } = withBob('old');
    // A change without a basis is what that release sends.
    const initial = { ...newUser('bob'), isEnabled: true, passwordHashes: [passwordHash(utf8Bytes('changed'))] };
    cluster.cutOff('g1', true);
    cluster.gateways.get('g2').change([{ type: 'ChangeUser', initial, edits: [] }], () => undefined);
    cluster.advance(1000);
    start('g4', 'old');
    start('g5', 'new');
    expect(['g4', 'g5'].map(accepted)).toEqual([['changed'], ['new']]);
  });
});

describe('a stored user that is also configured', () => {
  function startAfter(change: string) {
    const { cluster, start, at } = withBob('old', '+get');
    at('g2', `acl setuser ${change}`);
    start('g4', 'old');
    const { call } = cluster.client('g4');
    call('auth admin pw');
    const warning = cluster.logger.lines.find(({ message }) => message.includes('overrides'))?.message;
    return { call, warning, overridden: () => /overridden_users:(.*)/.exec(call('info hypercache'))[1] };
  }

  it.each([
    ['bob resetpass >other', 'bob=password'],
    ['bob >other', 'bob=password'],
    ['bob nopass', 'bob=password'],
    ['bob resetpass >other ~* +@all', 'bob=password+rules'],
    ['default on >other', 'default=state'],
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
