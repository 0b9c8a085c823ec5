import { encodeClusterTable, passwordHash } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import { GatewayBench, SUBJECTS } from '../gateway-bench.support.spec.js';

/** The first table is on its way, in which a user has this password alone. */
function sendTable(bench: GatewayBench, name: string, password: string): void {
  const users = [{ name, isEnabled: true, isOpen: false, passwordHashes: [passwordHash(utf8Bytes(password))] }];
  bench.network.bus().publish(SUBJECTS.table, encodeClusterTable({ ...bench.makeTable(), users }));
}

describe('a login before the first table', () => {
  it('ends where the cluster wants a password that it has not given', () => {
    const bench = new GatewayBench({ noTable: true });
    const clients = [
      ['ping'],
      ['auth default guess'],
      ['auth default secret', 'reset'],
      ['hello 3 auth default secret'],
    ].map((commands) => {
      const client = bench.client();
      client.call(...commands);
      return client;
    });
    sendTable(bench, 'default', 'secret');
    bench.network.settle();
    expect(clients.map(({ session }) => session.isClosed)).toEqual([true, true, true, false]);
  });

  it('ends where its configured password was revoked, also if it has logged out since', () => {
    const bench = new GatewayBench({ noTable: true, users: new Map(Object.entries({ bob: 'old', ann: 'pw' })) });
    const clients = [['auth bob old'], ['auth bob old', 'reset'], ['auth ann pw', 'auth bob guess'], ['ping']].map(
      (commands) => {
        const client = bench.client();
        client.call(...commands);
        return client;
      },
    );
    sendTable(bench, 'bob', 'new');
    bench.network.settle();
    expect(clients.map(({ session }) => session.isClosed)).toEqual([true, true, false, false]);
  });

  it('gets nothing through that waited in the turn in which the table came', () => {
    const bench = new GatewayBench({ noTable: true });
    sendTable(bench, 'default', 'secret');
    bench.client().post('bgsave', 'acl setuser eve on nopass', 'set k v');
    bench.time.advance(100);
    expect(bench.node('s1').commands.concat(bench.node('s2').commands)).toEqual([]);
  });

  it('stays where the cluster has no users, and is judged only once', () => {
    const bench = new GatewayBench({ noTable: true });
    const client = bench.client();
    bench.publishTable();
    sendTable(bench, 'default', 'secret');
    bench.network.settle();
    expect(client.call('ping')).toBe('+PONG\r\n');
  });
});
