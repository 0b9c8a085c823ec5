import { ALL_RIGHTS, editedUser, NO_RIGHTS, passwordHash } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import { decoded } from '../testing/decoded.js';
import { GatewayBench } from '../testing/gateway-bench.js';

const hashOf = (password: string): string => passwordHash(utf8Bytes(password));
const ANN = { name: 'ann', isEnabled: true, isOpen: false, passwordHashes: [hashOf('pw')], isConfigured: false };
const DEFAULT = { name: 'default', isEnabled: true, isOpen: true, passwordHashes: [], isConfigured: true };

let bench: GatewayBench;
beforeEach(() => {
  bench = new GatewayBench();
  bench.users = [ANN, DEFAULT];
});

describe('ACL SETUSER', () => {
  const madeBy = (...rules: string[]): unknown => {
    expect(bench.run(`ACL SETUSER ${rules.join(' ')}`)).toBe('+OK\r\n');
    const change = bench.changes.at(-1);
    if (change?.type !== 'ChangeUser') return change;
    const { type, initial, edits } = change;
    return { type, user: edits.reduce(editedUser, initial.name === ANN.name ? ANN : initial) };
  };

  it('creates a user without any rights until they are granted', () => {
    const bob = { name: 'bob', isEnabled: false, isOpen: false, passwordHashes: [] as string[] };
    expect(madeBy('bob')).toEqual({ type: 'ChangeUser', user: { ...bob, rules: NO_RIGHTS } });
    const user = { ...bob, isEnabled: true, passwordHashes: [hashOf('pässword'), hashOf('b')], rules: ALL_RIGHTS };
    expect(
      madeBy('bob', 'ON', `>${Buffer.from('pässword').toString('latin1')}`, `#${hashOf('b')}`, '~*', '&*', '+@all'),
    ).toEqual({
      type: 'ChangeUser',
      user,
    });
  });

  it('changes an existing user', () => {
    expect(madeBy('ann', '<pw', '>other')).toMatchObject({
      user: { isEnabled: true, passwordHashes: [hashOf('other')] },
    });
    expect(madeBy('ann', 'nopass')).toMatchObject({ user: { isOpen: true, passwordHashes: [] } });
    expect(madeBy('ann', 'nopass', '>x')).toMatchObject({ user: { isOpen: false, passwordHashes: [hashOf('x')] } });
    expect(madeBy('ann', `!${hashOf('pw')}`)).toMatchObject({ user: { isOpen: false, passwordHashes: [] } });
    expect(madeBy('ann', 'resetpass')).toMatchObject({ user: { isEnabled: true, passwordHashes: [] } });
    expect(madeBy('ann', 'reset')).toMatchObject({ user: { isEnabled: false, passwordHashes: [] } });
    expect(madeBy('ann', 'off')).toMatchObject({ user: { isEnabled: false, passwordHashes: ANN.passwordHashes } });
  });

  it.each([
    ['"a b" on', /^-ERR Usernames can't contain spaces/],
    [`${'x'.repeat(129)} on`, /^-ERR the name of a user has 1 to 128 visible characters/],
    ['ann >a >b >c >d', /^-ERR a user has at most 4 passwords/],
    ['bob "(+get >secret)"', /^-ERR Error in ACL SETUSER modifier '\(\+get >\*\*\*': Syntax error/],
    ['bob store=', /^-ERR Error in ACL SETUSER modifier 'store=': Syntax error/],
    [`bob ~${'a'.repeat(3000)} ~${'b'.repeat(3000)}`, /^-ERR the rules of a user have at most 4096 bytes/],
    [`bob ${'on '.repeat(1025)}`, /^-ERR at most 1024 rules/],
    ['ann <nope', /^-ERR Error in ACL SETUSER modifier '<\*\*\*': The password you are trying to remove/],
    ['ann #12', /^-ERR Error in ACL SETUSER modifier '#12': The password hash must be exactly 64 characters/],
    [`ann >${'x'.repeat(5000)}`, /^-ERR Error in ACL SETUSER modifier '>\*\*\*': it is too long/],
  ])('refuses %s', (rules, error) => {
    expect(bench.run(`ACL SETUSER ${rules}`)).toMatch(error);
    expect(bench.changes).toEqual([]);
  });
});

describe('ACL DELUSER', () => {
  it('removes the users that exist, and returns their number', () => {
    expect(bench.run('ACL DELUSER ann nobody ann')).toBe(':1\r\n');
    expect(bench.changes).toEqual(['ann', 'nobody'].map((name) => ({ type: 'RemoveUser', name })));
    expect(bench.run('ACL DELUSER nobody')).toBe(':0\r\n');
  });

  it('does not skip a user that is unknown to this gateway while the cluster is unreachable', () => {
    bench.outcome = { ok: false, code: 'unavailable', reason: 'nobody is there' };
    expect(bench.run('ACL DELUSER eve')).toBe('-CLUSTERDOWN nobody is there\r\n');
  });

  it('cannot remove the user default', () => {
    expect(bench.run('ACL DELUSER default')).toBe("-ERR The 'default' user cannot be removed\r\n");
  });
});

describe('ACL', () => {
  it('lists the users', () => {
    expect(decoded(bench.run('ACL USERS'))).toEqual(['ann', 'default']);
    expect(decoded(bench.run('ACL LIST'))).toEqual([
      `user ann on #${hashOf('pw')} ~* &* +@all`,
      'user default on nopass ~* &* +@all',
    ]);
    expect(decoded(bench.run('ACL WHOAMI'))).toBe('default');
    expect(decoded(bench.run('ACL GETUSER ann'))).toEqual([
      'flags',
      ['on'],
      'passwords',
      [hashOf('pw')],
      'commands',
      '+@all',
      'keys',
      '~*',
      'channels',
      '&*',
      'selectors',
      [],
    ]);
    expect(bench.run('ACL GETUSER nobody')).toBe('*-1\r\n');
  });

  it('lists the categories, and the commands of one', () => {
    expect(decoded(bench.run('ACL CAT'))).toContain('keyspace');
    expect(decoded(bench.run('ACL CAT string'))).toContain('getdel');
    expect(bench.run('ACL CAT nonsense')).toBe("-ERR Unknown category 'nonsense'\r\n");
    expect(bench.run('ACL CAT a b')).toMatch(/^-ERR wrong number of arguments/);
  });
});
