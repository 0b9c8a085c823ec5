import { encodeClusterTable, passwordHash } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import { GatewayBench, SUBJECTS } from '../gateway-bench.support.spec.js';

/** Sends the first table, in which the user has only this password. */
function sendTable(bench: GatewayBench, name: string, password: string): void {
  const users = [{ name, isEnabled: true, isOpen: false, passwordHashes: [passwordHash(utf8Bytes(password))] }];
  bench.network.bus().publish(SUBJECTS.table, encodeClusterTable({ ...bench.makeTable(), users }));
}

describe('a login before the first table', () => {
  it('is disconnected if the cluster requires a password that it has not given', () => {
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

  it('may have only the password that the cluster turns out to require', () => {
    const bench = new GatewayBench({ noTable: true, maxLoadingMs: 10_000 });
    const [right, wrong] = [bench.client(), bench.client()];
    expect([right.call('auth secret'), wrong.call('auth guess')]).toEqual(['+OK\r\n', '+OK\r\n']);
    sendTable(bench, 'default', 'secret');
    bench.network.settle();
    expect([right.session.isClosed, wrong.session.isClosed]).toEqual([false, true]);
  });

  it('is disconnected if its configured password was revoked, even if it has logged out since', () => {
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

  it('executes no command that was queued in the turn in which the table arrived', () => {
    const bench = new GatewayBench({ noTable: true });
    sendTable(bench, 'default', 'secret');
    bench.client().post('bgsave', 'acl setuser eve on nopass', 'set k v');
    bench.time.advance(100);
    expect(bench.node('s1').commands.concat(bench.node('s2').commands)).toEqual([]);
  });

  it('stays valid if the cluster has no users, and is checked only once', () => {
    const bench = new GatewayBench({ noTable: true });
    const client = bench.client();
    bench.publishTable();
    sendTable(bench, 'default', 'secret');
    bench.network.settle();
    expect(client.call('ping')).toBe('+PONG\r\n');
  });
});
