// A subscriber either gets a message or is disconnected, whichever connection of the bus or sender fails.
import { coordinatorRig, multi } from '../transactions/coordinator-rig.support.spec.js';
import { Cluster } from '../whole-stack.support.spec.js';

const SUBSCRIPTIONS = ['SUBSCRIBE c', 'PSUBSCRIBE c*', 'SSUBSCRIBE c', 'PSUBSCRIBE __key*'];
const SCRIPT = ['EVAL', "redis.call('INCR', KEYS[1]) return redis.call('PUBLISH', 'c', 'm')", '1', 'k'];
const [NONE, ALL] = [false, true].map((isClosed) => SUBSCRIPTIONS.map(() => isClosed));
const DOWN_MS = 6_000;
const isMessage = ({ subject }): boolean => subject.includes('.ps.') || subject.includes('.~messages:g2');

/** The publisher is at g1, and the subscribers are at g2. */
function start() {
  const { cluster, primaryOf } = coordinatorRig({ store: { consistency: 'quorum' } });
  const subscribe = (commands = SUBSCRIPTIONS) => {
    const clients = commands.map(() => cluster.client('g2'));
    clients.forEach((client, i) => client.call(commands[i]));
    return (): boolean[] => clients.map(({ socket }) => socket.isDestroyed || socket.isEnded);
  };
  const treat = (fate, isHit = isMessage): void =>
    void (cluster.network.rule = (message) => (isHit(message) ? fate : 'deliver'));
  const reconnect = (nodeId: string): void => [true, false].forEach((isCut) => cluster.cutOff(nodeId, isCut));
  return { cluster, primaryOf, subscribe, treat, reconnect, closed: subscribe(), publisher: cluster.client('g1') };
}

describe('subscribers', () => {
  it('are closed when their gateway loses the bus, and when it returns, unless they only get invalidations', () => {
    const { cluster, subscribe, closed } = start();
    const others = subscribe(['SUBSCRIBE __redis__:invalidate', 'PING']);
    cluster.cutOff('g2', true);
    cluster.advance(100);
    const meanwhile = subscribe();
    expect([closed(), meanwhile()]).toEqual([ALL, NONE]);
    cluster.cutOff('g2', false);
    cluster.advance(100);
    const later = subscribe();
    cluster.advance(1_500);
    expect([meanwhile(), later(), others()]).toEqual([ALL, NONE, [false, false]]);
  });

  it('get nothing from a gateway without the bus, which refuses to publish', () => {
    const { cluster, closed, publisher } = start();
    cluster.cutOff('g1', true);
    const replies = publisher.call('PUBLISH c m', 'SPUBLISH c m', ...multi('PUBLISH c m'));
    expect(replies.match(/-CLUSTERDOWN/g)).toHaveLength(3);
    cluster.cutOff('g1', false);
    cluster.advance(1_500);
    expect([closed(), publisher.call('PUBLISH c m')]).toEqual([NONE, ':2\r\n']);
  });

  it.each([
    ['PUBLISH', ['PUBLISH c m'], false],
    ['SPUBLISH', ['SPUBLISH c m'], false],
    ['MULTI', multi('INCR k', 'PUBLISH c m'), true],
    ['a script', [SCRIPT], true],
  ])('are closed if a message of %s is lost with the connection of its sender', (_, commands, isRelayed) => {
    const { cluster, primaryOf, treat, reconnect, closed, publisher } = start();
    publisher.call(...commands);
    treat('drop');
    publisher.call(...commands);
    treat('deliver');
    reconnect(isRelayed ? primaryOf('k') : 'g1');
    cluster.advance(100);
    expect(closed()).toEqual(ALL);
  });

  it.each(['drop', 'no-responders'])('are closed once after a route between NATS servers has failed (%s)', (fate) => {
    const { cluster, subscribe, treat, closed, publisher } = start();
    treat(fate);
    publisher.call('PUBLISH c m');
    cluster.advance(700);
    treat('deliver');
    cluster.advance(1_100);
    const later = subscribe();
    cluster.advance(1_100);
    expect([closed(), later()]).toEqual([ALL, NONE]);
  });

  it('stay connected if messages are only late, or if their sender reconnects after they have arrived', () => {
    const { cluster, treat, reconnect, closed, publisher } = start();
    treat('keep');
    publisher.call('PUBLISH c m', SCRIPT);
    cluster.advance(3_000);
    cluster.network.release();
    cluster.advance(1_100);
    for (const nodeId of ['g1', 's1', 's2', 's3']) reconnect(nodeId);
    cluster.advance(1_100);
    expect(closed()).toEqual(NONE);
  });

  it.each(['lost', 'not committed in time'])('of keyspace notifications are closed if one is %s', (cause) => {
    const { cluster, primaryOf, treat, reconnect, closed, publisher } = start();
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KEA', buses[1]);
    if (cause === 'lost') treat('drop');
    else treat('keep', ({ subject }) => subject.includes('.rep.'));
    publisher.call('SET k v');
    if (cause === 'lost') reconnect(primaryOf('k'));
    else cluster.advance(1_200);
    cluster.network.release();
    cluster.advance(600);
    expect(closed()).toEqual([false, false, false, true]);
  });

  it.each([
    ['a gateway', 'PUBLISH c m', ALL],
    ['a storage node', SCRIPT, ALL],
    ['a storage node that sends notifications', 'SET k v', [false, false, false, true]],
  ])('are closed once if %s crashes with an acknowledged message', (sender, command, expected) => {
    const { cluster, primaryOf, subscribe, treat, closed, publisher } = start();
    if (command === 'SET k v')
      for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KEA', buses[1]);
    publisher.call(command);
    cluster.advance(1_100);
    treat('drop');
    const reply = publisher.call(command);
    cluster.cutOff(sender === 'a gateway' ? 'g1' : primaryOf('k'), true);
    treat('deliver');
    cluster.advance(DOWN_MS);
    expect(reply + publisher.socket.take()).toMatch(/^(:2|\+OK)\r\n$/);
    const later = subscribe();
    cluster.addGateway('g3');
    cluster.advance(1_100);
    expect([closed(), later()]).toEqual([expected, NONE]);
  });

  it.each([
    ['PUBLISH', ['PUBLISH c m'], false],
    ['a script', [SCRIPT], true],
  ])('are closed if a sender crashes just after its first message, from %s', (_, commands, isRelayed) => {
    const { cluster, primaryOf, treat, closed, publisher } = start();
    treat('drop', (message) => isMessage(message) && message.payload.length > 0);
    const reply = publisher.call(...commands);
    cluster.cutOff(isRelayed ? primaryOf('k') : 'g1', true);
    cluster.advance(DOWN_MS);
    expect([reply + publisher.socket.take(), closed()]).toEqual([':2\r\n', ALL]);
  });

  it.each([
    ['PUBLISH', ['PUBLISH c m', ['ECHO', 'x'.repeat(200_000)]], ':2\r\n$200000'],
    ['MULTI without keys', multi('SPUBLISH c m'), '*1\r\n:1\r\n'],
    ['MULTI', [...multi('INCR k', 'PUBLISH c m'), 'INCR k'], '*2\r\n:1\r\n:2\r\n:2\r\n'],
    ['MULTI across partitions', multi('INCR k', 'INCR other', 'PUBLISH c m'), '*3\r\n:1\r\n:1\r\n:2\r\n'],
    ['a script', [SCRIPT, 'INCR k'], ':2\r\n:2\r\n'],
  ])('know a sender before its first message from %s is acknowledged or committed', (_, commands, replies) => {
    const { cluster, treat, publisher } = start();
    treat('keep');
    expect(publisher.call(...commands)).not.toContain(':');
    expect(cluster.client('g2').call('GET k')).not.toContain('$1');
    cluster.network.release();
    expect(publisher.socket.take()).toContain(replies);
  });

  it('of keyspace notifications are closed if a node crashes with its first one', () => {
    const { cluster, primaryOf, treat, closed, publisher } = start();
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KEA', buses[1]);
    cluster.network.settle();
    treat('drop');
    expect(publisher.call('SET k v')).toBe('+OK\r\n');
    cluster.cutOff(primaryOf('k'), true);
    treat('deliver');
    cluster.advance(DOWN_MS);
    expect(closed()).toEqual([false, false, false, true]);
  });

  it('of a new gateway are closed if a sender crashes with its first message since', () => {
    const { cluster, treat, publisher } = start();
    publisher.call('PUBLISH c m');
    cluster.addGateway('g3');
    cluster.advance(1_100);
    const subscriber = cluster.client('g3');
    subscriber.call('SUBSCRIBE c');
    treat('drop');
    expect(publisher.call('PUBLISH c m')).toBe(':3\r\n');
    cluster.cutOff('g1', true);
    cluster.advance(DOWN_MS);
    expect(subscriber.socket.isEnded).toBe(true);
  });

  it('that do not answer delay the first message of a sender for half a second', () => {
    const { cluster, treat, publisher } = start();
    treat('keep');
    expect(publisher.call('PUBLISH c m')).toBe('');
    cluster.advance(600);
    expect(publisher.socket.take() + publisher.call('PUBLISH c m')).toBe(':2\r\n:2\r\n');
  });

  it.each([
    ['crashes', ALL],
    ['stops', NONE],
  ])('notice whether a sender %s before its next process joins', (end, expected) => {
    const { cluster, closed, publisher } = start();
    publisher.call('PUBLISH c m');
    cluster.advance(1_100);
    if (end === 'stops') cluster.gateways.get('g1').stop(() => undefined);
    cluster.network.settle();
    cluster.cutOff('g1', true);
    cluster.addGateway('g1');
    cluster.advance(DOWN_MS);
    expect(closed()).toEqual(expected);
  });

  it('stay connected if members crash that have never published', () => {
    const { cluster, primaryOf, closed, publisher } = start();
    publisher.call('SET k v');
    cluster.client('g2').call('PUBLISH c m');
    cluster.advance(1_100);
    for (const nodeId of ['g1', primaryOf('k')]) cluster.cutOff(nodeId, true);
    cluster.advance(DOWN_MS);
    const down = cluster.gateways.get('g2').routing.nodes.filter(({ status }) => status === 'down');
    expect([down.length, closed()]).toEqual([2, NONE]);
  });

  it('of a standalone server do not depend on the bus', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(2_000);
    cluster.client().call('SUBSCRIBE c');
    cluster.cutOff('g1', true);
    expect(cluster.client().call('PUBLISH c m')).toBe(':1\r\n');
  });
});
