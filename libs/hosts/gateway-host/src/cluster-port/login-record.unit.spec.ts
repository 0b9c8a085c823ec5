/** The cluster port of a storage node that was started without the gateways' password. */
import { NO_RIGHTS, withRule } from '#libs/control/cluster';
import { formed } from '../whole-stack.support.spec.js';

const WITH_PASSWORD = { users: new Map([['default', 'pw']]) };
const NOAUTH = /^-NOAUTH /;
const PONG = '+PONG\r\n';

function started() {
  const cluster = formed();
  const start = (id: string, options = {}) => {
    cluster.addGateway(id, options);
    cluster.advance(1_000);
  };
  const startPort = (node: number, options = {}) => {
    const advertise = { host: 'h', respPort: 7000 + node, httpPort: 0, adminPort: 0 };
    start(`s${node}--port`, { storageNodeId: `s${node}`, advertise, ...options });
  };
  const at = (id: string, ...lines: string[]): string => {
    const replies = cluster.client(id).call(...lines);
    cluster.advance(200);
    return replies;
  };
  return { cluster, start, startPort, at };
}

describe('a cluster port without a password', () => {
  it.each([
    ['a password', WITH_PASSWORD],
    ['only other users', { users: new Map([['ann', 'pw']]) }],
    [
      'rules for default',
      {
        userLogins: new Map([['default', { name: 'default', isEnabled: true, isOpen: true, passwordHashes: [] }]]),
        userRules: new Map([['default', withRule(NO_RIGHTS, '+ping')]]),
      },
    ],
  ])('admits nobody if a gateway has %s, also while that is away', (_, options) => {
    const { cluster, start, startPort, at } = started();
    start('g2', options);
    cluster.cutOff('g2', true);
    startPort(1);
    expect(at('s1--port', 'DBSIZE')).toMatch(NOAUTH);
    expect(at('s1--port', 'AUTH default any')).toMatch(/^-WRONGPASS /);
    startPort(2, WITH_PASSWORD);
    expect(at('s2--port', 'AUTH pw', 'PING')).toBe(`+OK\r\n${PONG}`);
  });

  it('disconnects its clients when the gateways get a password, and ignores an earlier change of default', () => {
    const { cluster, start, startPort, at } = started();
    at('g1', 'ACL SETUSER default on nopass', 'ACL SETUSER ann on >a +@all');
    startPort(1);
    const [anonymous, ann] = [cluster.client('s1--port'), cluster.client('s1--port')];
    expect([anonymous.call('PING'), ann.call('AUTH ann a')]).toEqual([PONG, '+OK\r\n']);
    start('g2', WITH_PASSWORD);
    expect([anonymous.session.isClosed, ann.call('PING')]).toEqual([true, PONG]);
    expect(at('s1--port', 'PING')).toMatch(NOAUTH);
  });

  it('follows the password of the gateways as it is changed and removed at run time', () => {
    const { start, startPort, at } = started();
    start('g2', WITH_PASSWORD);
    startPort(1);
    at('g2', 'AUTH pw', 'CONFIG SET requirepass new');
    expect(at('s1--port', 'AUTH new')).toBe('+OK\r\n');
    at('g2', 'AUTH new', 'ACL SETUSER default nopass');
    expect(at('s1--port', 'PING')).toBe(PONG);
  });

  it('opens only once the last gateway with a password is replaced', () => {
    const { cluster, start, startPort, at } = started();
    start('g2', WITH_PASSWORD);
    startPort(1);
    start('g3');
    expect(at('s1--port', 'PING')).toMatch(NOAUTH);
    cluster.cutOff('g2', true);
    start('g4');
    expect(at('s1--port', 'PING')).toBe(PONG);
  });
});
