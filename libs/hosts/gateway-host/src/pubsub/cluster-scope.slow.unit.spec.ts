import { encodeSubscribers, subjectsOf } from '#libs/protocol/wire';
import { scopeRig } from './cluster-scope.support.spec.js';

const everywhere = (count: number) => [count, count, count, count];

describe('in the cluster scope', () => {
  it('PUBSUB reports the subscribers of all gateways', () => {
    const { client, one, two } = scopeRig();
    client('g1').call('subscribe both near', 'psubscribe p*', 'ssubscribe s');
    client('g2').call('subscribe both far', 'psubscribe p* q*', 'ssubscribe s t');
    for (const { ask } of [one, two]) {
      expect(ask('pubsub channels').toSorted()).toEqual(['both', 'far', 'near']);
      expect(ask('pubsub channels f*')).toEqual(['far']);
      expect(ask('pubsub numsub both far s')).toEqual(['both', 2, 'far', 1, 's', 0]);
      expect(ask('pubsub numpat')).toBe(2);
      expect(ask(['eval', "return redis.call('PUBSUB', 'NUMSUB', 'both')", '1', 'k'])).toEqual(['both', 2]);
      expect(ask('pubsub shardchannels').toSorted()).toEqual(['s', 't']);
      expect(ask('pubsub shardnumsub s t both')).toEqual(['s', 2, 't', 1, 'both', 0]);
    }
  });

  it('PUBLISH and SPUBLISH count all receivers, also in transactions and scripts', () => {
    const { client, g2, published } = scopeRig();
    const far = client('g2');
    client('g1').call('subscribe news', 'psubscribe n*');
    far.call('subscribe news', 'psubscribe n* ne?s other*', 'ssubscribe news');
    expect(published('news')).toEqual(everywhere(5));
    expect(published('news', 'spublish')).toEqual(everywhere(1));
    expect(published('unheard')).toEqual(everywhere(0));
    far.call('punsubscribe n*');
    expect(published('news')).toEqual(everywhere(4));
    g2.sockets.onClose(far.session);
    far.call();
    expect(published('news')).toEqual(everywhere(2));
  });

  it('a client watches thousands of single keys by their patterns', () => {
    const { cluster, client, published } = scopeRig();
    const far = client('g2');
    const keys = [...Array.from({ length: 10_000 }, (_, i) => `k${i}`), 'k'.repeat(5_000)];
    far.call(['psubscribe', ...keys.map((key) => `watch@?:${key}`)]);
    cluster.advance(100);
    far.socket.take();
    for (const key of [keys[77], keys[10_000]]) {
      expect(published(`watch@0:${key}`)).toEqual(everywhere(1));
      expect(far.socket.take().split(`watch@?:${key}\r\n`)).toHaveLength(5);
    }
    far.call('punsubscribe watch@?:k77');
    expect(published('watch@0:k77')).toEqual(everywhere(0));
  });

  it('a script across partitions gets the same count in each of its runs', () => {
    const { cluster, client, one } = scopeRig();
    const script =
      "local n = redis.call('PUBLISH', 'c', 'm') for i = 1, 20 do redis.call('INCRBY', 'k' .. i % 5, n + i) end return n";
    client('g1').call('subscribe c');
    const { pubsub } = cluster.gateways.get('g1')!;
    const receivers = pubsub.receivers.bind(pubsub);
    const joining = [client('g1'), client('g1')];
    pubsub.receivers = (kind, channel) => {
      const count = receivers(kind, channel);
      for (const { session } of joining.splice(0, 1)) pubsub.subscribe(session, 'channels', 'c');
      return count;
    };
    expect(one.ask(['eval', script, '2', 'k1', 'k2'])).toBe(1);
  });

  it('SUBSCRIBE replies once the other members count it, and waits only once for a silent member', () => {
    const { cluster, client, g1 } = scopeRig();
    const { announced } = g1.pubsub;
    const onMessage = announced.onMessage.bind(announced);
    announced.onMessage = () => undefined;
    const far = client('g2');
    expect(far.call('subscribe a')).toBe('');
    cluster.advance(600);
    expect(far.socket.take()).toContain('subscribe');
    expect(far.call('subscribe b')).toContain('subscribe');
    announced.onMessage = onMessage;
    cluster.advance(1_000);
    expect(client('g1').ask('pubsub numsub a b')).toEqual(['a', 1, 'b', 1]);
  });

  it('only the primary gateway reports subscribers to a READONLY connection', () => {
    const { client, one, two } = scopeRig();
    for (const gatewayId of ['g1', 'g2']) client(gatewayId).call('subscribe c', 'ssubscribe c', 'psubscribe p');
    const sum = (command: string) => [one, two].map(({ ask }) => [ask(command)].flat().at(-1)).toSorted();
    for (const { call } of [one, two]) call('readonly');
    expect([sum('pubsub numsub c'), sum('pubsub shardnumsub c'), sum('pubsub numpat')]).toEqual([
      [0, 2],
      [0, 2],
      [0, 1],
    ]);
    expect(sum('publish c m')).toEqual([2, 2]);
    expect(two.ask('client info')).toContain(' flags=r ');
    one.call('reset');
    two.call('readwrite');
    expect(sum('pubsub numsub c')).toEqual([2, 2]);
  });

  it('the counts of a failed gateway disappear, and a new process starts from none', () => {
    const { cluster, client, published } = scopeRig();
    client('g2').call('subscribe c');
    cluster.cutOff('g2', true);
    cluster.advance(10_000);
    expect(published('c')).toEqual(everywhere(0));
    cluster.addGateway('g2');
    cluster.advance(3_000);
    client('g2').call('subscribe d');
    expect([published('c'), published('d')]).toEqual([everywhere(0), everywhere(1)]);
  });

  it('the counts of a failed gateway expire without a coordinator', () => {
    const { cluster, client, one } = scopeRig();
    client('g2').call('subscribe c');
    cluster.cutOff('c1', true);
    cluster.advance(15_000);
    expect(one.ask('pubsub numsub c')).toEqual(['c', 1]);
    cluster.cutOff('g2', true);
    cluster.advance(15_000);
    expect(one.ask('pubsub numsub c')).toEqual(['c', 0]);
  });

  it.each([
    ['g2', 300],
    ['g1', 300],
    ['s1', 300],
    ['g2', 10_000],
    ['g1', 10_000],
  ])('changes are not lost while %s is disconnected for %i ms', (nodeId, durationMs) => {
    const { cluster, client, published } = scopeRig();
    const far = client('g2');
    far.call('subscribe kept dropped');
    cluster.cutOff(nodeId, true);
    far.call('unsubscribe dropped', 'subscribe added');
    cluster.advance(durationMs);
    cluster.cutOff(nodeId, false);
    // A gateway that reconnects has closed its subscribers.
    const isClosed = nodeId === 'g2';
    if (isClosed) client('g2').call('subscribe kept added');
    cluster.advance(5_000);
    expect(far.socket.isEnded || far.socket.isDestroyed).toBe(isClosed);
    expect(['kept', 'dropped', 'added'].map((channel) => published(channel))).toEqual([1, 0, 1].map(everywhere));
  });

  it('a member that joins learns the existing counts', () => {
    const { cluster, client, published } = scopeRig();
    client('g2').call('subscribe c');
    cluster.addGateway('g3');
    cluster.addStorage('s3');
    cluster.advance(5_000);
    expect(cluster.shares[2]).toBeGreaterThan(0);
    const third = client('g3');
    expect(published('c', 'publish', third)).toEqual(everywhere(1));
    for (let i = 0; i < 20; i++)
      expect(third.ask(['eval', "return redis.call('PUBLISH', 'c', 1)", '1', `k${i}`])).toBe(1);
  });

  it('malformed counts, and those of unknown gateways and other clusters, are ignored', () => {
    const { cluster, g1, g2, one } = scopeRig();
    const { clusterId, tableVersion } = g1.routing!.table;
    const counts = [{ kind: 'channels', name: 'c', count: 7 }] as const;
    const valid = {
      clusterId,
      tableVersion,
      gatewayId: 'g2',
      incarnation: g2.incarnation,
      stream: 1,
      sequence: 0,
      isShared: true,
      counts,
    };
    const send = (frame: Uint8Array) => {
      cluster.network.bus().request(subjectsOf('t').subscriberCounts('g1'), frame, 100, () => undefined);
      cluster.network.settle();
      return one.ask('pubsub numsub c')[1];
    };
    for (const change of [{ clusterId: 'other' }, { gatewayId: 'g9' }, { incarnation: 1 }, { sequence: 1 }]) {
      expect(send(encodeSubscribers({ ...valid, ...change }))).toBe(0);
    }
    expect(send(encodeSubscribers(valid).slice(0, -1))).toBe(0);
    expect(g1.statistics.malformedFrames).toBe(1);
    expect(send(encodeSubscribers(valid))).toBe(7);
  });
});

describe('in the gateway scope', () => {
  it('every count covers the gateway of the client, also in scripts', () => {
    const { client, one, two, published } = scopeRig({ clientScope: 'gateway' });
    client('g1').call('subscribe c');
    client('g2').call('subscribe c far', 'psubscribe c*');
    expect([published('c'), published('c', 'publish', two)]).toEqual([everywhere(1), everywhere(2)]);
    expect(one.ask('pubsub channels')).toEqual(['c']);
    two.call('readonly');
    expect(two.ask('pubsub numsub c')).toEqual(['c', 1]);
  });
});

describe('the scope', () => {
  it('can change at run time', () => {
    const { cluster, client, g1, g2, published } = scopeRig();
    const far = client('g2');
    const select = (clientScope: 'cluster' | 'gateway') => {
      for (const gateway of [g1, g2]) gateway.tune({ clientScope });
      cluster.advance(100);
    };
    far.call('subscribe old');
    select('gateway');
    expect(published('old')).toEqual(everywhere(0));
    far.call('unsubscribe old', 'subscribe new');
    select('cluster');
    expect([published('old'), published('new')]).toEqual([everywhere(0), everywhere(1)]);
  });

  it('may differ between gateways, and messages still reach all subscribers', () => {
    const { cluster, client, g2, one, two } = scopeRig();
    g2.tune({ clientScope: 'gateway' });
    cluster.advance(100);
    const listeners = [client('g1'), client('g2')];
    for (const listener of listeners) expect(listener.call('subscribe c')).toContain('subscribe');
    expect(one.ask('publish c first')).toBe(1);
    expect(two.ask('publish c second')).toBe(1);
    for (const { socket } of listeners) expect(socket.take()).toMatch(/first.*second/s);
  });
});
