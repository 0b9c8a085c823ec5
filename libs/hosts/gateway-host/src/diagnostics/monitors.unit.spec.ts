import { twoGateways } from '../diagnostics.support.spec.js';

const withoutTimes = (text: string) =>
  text
    .replaceAll(/^\+\d+\.\d{6} /gm, '')
    .split('\r\n')
    .slice(0, -1);
const FROM = '127.0.0.1:40000';

describe('MONITOR', () => {
  it('shows the commands of all gateways, escaped, without secrets or administration', () => {
    const { client, one, two } = twoGateways();
    const watcher = client('g1');
    expect(watcher.call('monitor')).toBe('+OK\r\n');
    one.call(['set', 'k', 'a "b"\r\né'], 'slowlog len', 'nosuch');
    two.call('select 3', 'consistency one get k', 'auth me secret');
    expect(withoutTimes(watcher.socket.take())).toEqual([
      `[0 ${FROM}] "set" "k" "a \\"b\\"\\r\\n\\xc3\\xa9"`,
      `[0 ${FROM}] "select" "3"`,
      `[3 ${FROM}] "get" "k"`,
      `[3 ${FROM}] "auth" "(redacted)" "(redacted)"`,
    ]);
    expect(one.ask('client list')).toContain('flags=O');
    expect(watcher.ask('get k')).toBe("-ERR Replica can't interact with the keyspace");
  });

  it('sends OK before the first line', () => {
    const { cluster, client, one } = twoGateways();
    const watcher = client('g1');
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.diag.g2' ? 'keep' : 'deliver');
    watcher.call('monitor');
    one.call('ping');
    cluster.network.release();
    expect(withoutTimes(watcher.socket.take())).toEqual(['+OK', `[0 ${FROM}] "ping"`]);
  });

  it.each(['reset', 'disconnect'])('covers a gateway that joins later, and stops after a %s', (end) => {
    const { cluster, hosts, client } = twoGateways();
    const watcher = client('g1');
    watcher.call('monitor');
    cluster.addGateway('g3');
    cluster.advance(7000);
    const late = client('g3');
    late.call('ping');
    expect(withoutTimes(watcher.socket.take())).toEqual([`[0 ${FROM}] "ping"`]);
    if (end === 'reset') expect(watcher.call('reset')).toMatch(/\+RESET\r\n$/);
    else hosts[0].sockets.onClose(watcher.session);
    cluster.advance(6500);
    late.call('ping');
    expect(watcher.socket.take()).toBe('');
    expect(cluster.network.payloadsOf('hc.t.v1.mon.g1')).toHaveLength(1);
  });

  it('shortens long commands', () => {
    const { client, two } = twoGateways();
    const watcher = client('g1');
    watcher.call('monitor');
    two.call(['del', ...Array.from({ length: 6 }, () => 'k'.repeat(1030))]);
    const key = `"${'k'.repeat(1024)}... (6 more bytes)" `;
    expect(withoutTimes(watcher.socket.take())).toEqual([`[0 ${FROM}] "del" ${key.repeat(4)}"... (2 more arguments)"`]);
  });

  it('disconnects a monitor that does not read', () => {
    const { client, two } = twoGateways({ maxClientOutputBytes: 20_000 });
    const watcher = client('g1');
    watcher.call('monitor');
    watcher.socket.isSlow = true;
    two.call(...Array.from({ length: 30 }, () => ['echo', 'x'.repeat(1000)]));
    expect(watcher.socket.isDestroyed).toBe(true);
  });

  it('is refused to users without @admin or @dangerous, like the other views of requests', () => {
    const { one, two } = twoGateways();
    for (const category of ['admin', 'dangerous']) {
      one.call(`acl setuser no-${category} on >pw ~* +@all -@${category}`);
      expect(two.ask(`auth no-${category} pw`)).toBe('OK');
      for (const command of ['monitor', 'slowlog get', 'hotkeys', 'latency latest'])
        expect(two.ask(command)).toMatch(/^-NOPERM/);
    }
  });
});
