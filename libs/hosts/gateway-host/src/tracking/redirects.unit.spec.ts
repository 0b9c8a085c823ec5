// CLIENT TRACKING REDIRECT with the tracking connection at g1 and its target at g2.
import { resp } from '../blocking/blocking-rig.support.spec.js';
import { coordinatorRig, execReply, multi } from '../transactions/coordinator-rig.support.spec.js';
import { Cluster } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const HEAD = '*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n';
const ALL = `${HEAD}$-1\r\n`;
const message = (...keys: string[]): string => HEAD + resp(keys);
const onlyNulls = (text: string): boolean => text !== '' && text.replaceAll(ALL, '') === '';
const SECOND = { clientIdBase: 1_000_000 };

function twoGateways({ gateway = {}, second = SECOND, ...options } = {}) {
  const cluster = new Cluster({ nodes: 2, partitionCount: 4, maxPayloadBytes: 128 * 1024, ...options });
  cluster.addGateway('g1', gateway);
  cluster.addGateway('g2', { ...gateway, ...second });
  cluster.advance(2_000);
  return cluster;
}

function connect(cluster: Cluster, mode = '') {
  const [target, reader, writer] = [cluster.client('g2'), cluster.client('g1'), cluster.client('g1')];
  target.call('SUBSCRIBE __redis__:invalidate');
  const track = `CLIENT TRACKING ON REDIRECT ${target.session.id} ${mode}`.trim();
  /** Caches a key, changes it, and returns what the target has received. */
  const change = (key = 'k'): string => {
    reader.call(`GET ${key}`);
    writer.call(`SET ${key} v`);
    return target.socket.take();
  };
  const after = (ms: number): string => {
    cluster.advance(ms);
    return target.socket.take();
  };
  const drop = (isDropped): void => void (cluster.network.rule = (each) => (isDropped(each) ? 'drop' : 'deliver'));
  return { cluster, target, reader, writer, track, change, after, drop };
}

function redirected(cluster = twoGateways(), mode = '') {
  const rig = connect(cluster, mode);
  expect(rig.reader.call(rig.track)).toBe(OK);
  return rig;
}

describe('REDIRECT to a client of another gateway', () => {
  it.each(['cluster', 'gateway'])('delivers invalidations in the scope %s, until tracking ends', (clientScope) => {
    const { target, reader, writer, track, change, after } = redirected(twoGateways({ gateway: { clientScope } }));
    expect([change(), after(3_000), reader.call('CLIENT GETREDIR')]).toEqual([
      message('k'),
      '',
      `:${target.session.id}\r\n`,
    ]);
    writer.call('FLUSHALL');
    expect(after(0)).toBe(ALL);
    expect([reader.call('CLIENT TRACKING OFF'), change(), after(3_000)]).toEqual([OK, '', '']);
    expect([execReply(reader.call(...multi(track))), change(), after(3_000)]).toEqual([
      `*1\r\n${OK}`,
      message('k'),
      '',
    ]);
  });

  it('refuses an id that no gateway has, that two have, or that a silent gateway may have', () => {
    const { cluster, reader, track, drop } = connect(twoGateways({ second: { clientIdBase: 0 } }));
    const redirect = (id: number): string => reader.call(`CLIENT TRACKING ON REDIRECT ${id}`);
    expect(redirect(999)).toBe('-ERR The client ID you want redirect to does not exist\r\n');
    expect(reader.call(track)).toMatch(/^-ERR .* exists at several gateways/);
    drop(({ subject }) => subject.endsWith('.diag.g2'));
    redirect(999);
    cluster.advance(1_200);
    expect(reader.call('CLIENT GETREDIR')).toMatch(/^-TIMEOUT no reply from the gateway g2.*\r\n:-1\r\n$/);
  });

  it('names only keys that the tracking user may read, in any number and length', () => {
    const cluster = twoGateways();
    const { reader, writer, track, after } = connect(cluster, 'BCAST');
    writer.post('ACL SETUSER app on >pw +@all ~{a}*');
    cluster.advance(500);
    expect(reader.call('AUTH app pw', track)).toBe(OK + OK);
    const keys = [...Array.from({ length: 1_000 }, (_, i) => `{a}${'k'.repeat(60)}${i}`), '{a}'.padEnd(65_536, 'x')];
    for (const some of [keys.slice(0, -1), keys.slice(-1)])
      writer.call(['MSET', 'secret', 'v', ...some.flatMap((key) => [key, 'v'])]);
    const text = after(100);
    expect([text.match(/\{a\}\w+/g)?.toSorted(), text.includes('secret'), text.includes(ALL)]).toEqual([
      keys.toSorted(),
      false,
      false,
    ]);
  });

  it('holds an invalidation until the reply that it concerns has been written', () => {
    const { cluster, reader, writer, after } = redirected();
    reader.call('BLPOP empty 1', 'PING');
    cluster.advance(1_100);
    let isReading = true;
    cluster.network.rule = ({ subject }) => (isReading && subject.includes('.re.g1.') ? 'keep' : 'deliver');
    reader.call('GET k');
    isReading = false;
    cluster.client('g2').call('SET k v');
    expect([after(0), writer.socket.take()]).toEqual(['', '']);
    cluster.network.release();
    expect(after(0)).toBe(message('k'));
  });

  it('sends the null after a gap, and throughout a silence', () => {
    const { change, after, drop } = redirected();
    const toTarget = ({ subject }): boolean => subject.endsWith('.diag.g2');
    drop(toTarget);
    expect(change()).toBe('');
    drop(() => false);
    expect([onlyNulls(after(300)), after(3_000), change()]).toEqual([true, '', message('k')]);
    drop(toTarget);
    expect([after(1_100), after(1_050)]).toEqual([ALL, ALL]);
    drop(() => false);
    expect([onlyNulls(after(300)), after(3_000), change()]).toEqual([true, '', message('k')]);
  });

  it('sends the null if the first frame or only the replies are lost', () => {
    const { cluster, reader, track, change, after, drop } = connect(twoGateways());
    drop(({ payload }) => Buffer.from(payload).includes('client-invalidate'));
    expect([reader.call(track), change()]).toEqual([OK, '']);
    drop(() => false);
    expect(onlyNulls(after(300))).toBe(true);
    const inboxes = new Set();
    drop(({ subject, replyTo }) => {
      if (subject.endsWith('.diag.g2')) inboxes.add(replyTo);
      return inboxes.has(subject);
    });
    cluster.advance(1_500);
    expect([change(), onlyNulls(after(300))]).toEqual(['', true]);
  });

  it('sends the null after a failover, and then continues', () => {
    const { cluster, primaryOf, cutOff } = coordinatorRig();
    for (let i = 0; i < 8; i++) cluster.client('g2');
    const { reader, writer, change, after } = redirected(cluster);
    reader.call('GET k');
    cutOff(primaryOf('k'));
    writer.post('SET k 1');
    expect([onlyNulls(after(6_000)), writer.socket.take(), change()]).toEqual([true, OK, message('k')]);
  });

  it('sends the null if the tracking gateway fails, and accepts its successor', () => {
    const { cluster, target, track, after } = redirected();
    cluster.cutOff('g1', true);
    expect(after(1_100)).toBe(ALL);
    cluster.advance(4_000);
    cluster.addGateway('g1');
    after(3_000);
    const reader = cluster.client('g1');
    expect([after(3_000), reader.call(track, 'GET k', 'SET k v')]).toEqual(['', `${OK}$-1\r\n${OK}`]);
    expect(target.socket.take()).toBe(message('k'));
  });

  it.each(['disconnects', 'loses its gateway'])('reports a broken redirect if the target %s', (event) => {
    const { cluster, target, reader, writer } = redirected();
    reader.call('HELLO 3', 'GET k');
    let namesake = target;
    if (event === 'disconnects') cluster.gateways.get('g2')!.sockets.onClose(target.session);
    else {
      cluster.cutOff('g2', true);
      cluster.advance(5_000);
      cluster.addGateway('g2', SECOND);
      namesake = cluster.client('g2');
      cluster.advance(2_000);
      namesake.call('SUBSCRIBE __redis__:invalidate');
    }
    reader.call('GET k');
    writer.call('SET k v');
    expect([namesake.session.id, namesake.socket.take()]).toEqual([target.session.id, '']);
    expect(reader.call('CLIENT TRACKINGINFO')).toMatch(/tracking-redir-broken[^]*broken_redirect/);
  });
});
