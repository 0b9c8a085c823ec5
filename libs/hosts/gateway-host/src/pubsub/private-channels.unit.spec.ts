import { scopeRig } from './cluster-scope.support.spec.js';

const OK = '+OK\r\n';
const rulesOf = (store: string) => `store=${store} ~* &* +@all privatechannels`;
const bulks = (...words: string[]) => `*${words.length}\r\n${words.map((w) => `$${w.length}\r\n${w}\r\n`).join('')}`;

/** The teams `red` and `blue`. Each has a store and a user of that name. */
function teamsRig() {
  const rig = scopeRig();
  for (const team of ['red', 'blue'])
    expect(rig.one.call(`store create ${team}`, `acl setuser ${team} on >pw ${rulesOf(team)}`)).toBe(OK + OK);
  const as = (user: string, gatewayId = 'g1') => {
    const client = rig.client(gatewayId);
    if (user !== 'default') expect(client.call(`auth ${user} pw`, `select ${user}`)).toBe(OK + OK);
    return client;
  };
  return { ...rig, as };
}

describe('private channels', () => {
  it.each([
    ['subscribe news', 'publish', bulks('message', 'news', 'm')],
    ['psubscribe *', 'publish', bulks('pmessage', '*', 'news', 'm')],
    ['ssubscribe news', 'spublish', bulks('smessage', 'news', 'm')],
  ])('keep "%s" apart on all gateways, also in transactions and scripts', (subscribe, publish, message) => {
    const { cluster, as, published } = teamsRig();
    const users = ['red', 'blue', 'default'];
    const listeners = users.flatMap((user) => ['g1', 'g2'].map((id) => ({ user, client: as(user, id) })));
    for (const { client } of listeners) client.call(subscribe);
    for (const sender of users) {
      const publisher = as(sender);
      expect(published('news', publish, publisher)).toEqual([2, 2, 2, 2]);
      publisher.call('multi', 'set k v', `${publish} news m`);
      expect(publisher.ask('exec')).toEqual(['OK', 2]);
      cluster.advance(100);
      for (const { user, client } of listeners)
        expect(client.socket.take()).toBe(user === sender ? message.repeat(5) : '');
    }
  });

  it("exchange the cache library's invalidations with the other users of their store, and with nobody else", () => {
    const { cluster, as } = teamsRig();
    const channel = 'hc:app:#changes@red';
    const inRed = (gatewayId: string) => {
      const client = as('default', gatewayId);
      expect(client.call('select red')).toBe(OK);
      return client;
    };
    const insiders = [as('red'), as('red', 'g2'), inRed('g1'), inRed('g2')];
    const [blue, elsewhere] = [as('blue', 'g2'), as('default', 'g2')];
    for (const client of [...insiders, blue, elsewhere]) client.call(`subscribe ${channel}`);
    const receiversOf = (publisher: typeof blue) => {
      publisher.call(`publish ${channel} m`);
      cluster.advance(100);
      return [...insiders, blue, elsewhere].map(({ socket }) => socket.take());
    };
    const message = bulks('message', channel, 'm');
    expect(receiversOf(as('red'))).toEqual([message, message, message, message, '', '']);
    expect(receiversOf(inRed('g1'))).toEqual([message, message, message, message, '', message]);
    expect(receiversOf(as('blue'))).toEqual(['', '', '', '', message, '']);
  });

  it('are private in a function that an operator has loaded', () => {
    const { as, one } = teamsRig();
    const code =
      "#!lua name=lib\nredis.register_function('tell', function() return redis.call('publish', 'c', 'm') end)";
    expect(one.ask(['function', 'load', code])).toBe('lib');
    as('red', 'g2').call('subscribe c');
    expect(['red', 'blue', 'default'].map((user) => as(user).ask('fcall tell 1 k'))).toEqual([1, 0, 0]);
  });

  it('are all that PUBSUB shows to their user, and are hidden from others', () => {
    const { as } = teamsRig();
    const users = ['red', 'blue', 'default'];
    for (const user of users) as(user, 'g2').call(`subscribe all ${user}`, `psubscribe ${user}*`, `ssubscribe ${user}`);
    for (const user of users) {
      const { ask } = as(user);
      expect(ask('pubsub channels').toSorted()).toEqual(['all', user]);
      expect(ask('pubsub shardchannels')).toEqual([user]);
      expect(ask('pubsub numpat')).toBe(1);
      expect(ask('pubsub numsub all red')).toEqual(['all', 1, 'red', Number(user === 'red')]);
      expect(ask(['eval', "return redis.call('pubsub', 'channels')", '1', 'k']).toSorted()).toEqual(['all', user]);
    }
  });

  it('cannot be reached under their internal names', () => {
    const { cluster, as, one, published } = teamsRig();
    const internal = '\0private:red\0news';
    const [red, watcher] = [as('red', 'g2'), as('default')];
    red.call('subscribe news');
    for (const command of ['subscribe', 'psubscribe', 'ssubscribe', 'publish', 'spublish'])
      expect(one.call([command, internal, 'm'])).toMatch(/^-ERR names .* are reserved/);
    expect(one.call('multi', 'set k v', ['publish', internal, 'm'], 'exec')).toMatch(/are reserved/);
    expect(one.call(['eval', "redis.call('publish', ARGV[1], 'm')", '1', 'k', internal])).toMatch(/are reserved/);
    expect(one.ask(['pubsub', 'numsub', internal])).toEqual([internal, 0]);
    expect(published(internal, 'publish', as('blue'))).toEqual([0, 0, 0, 0]);
    cluster.advance(100);
    expect(red.socket.take()).toBe('');
    watcher.call(['psubscribe', '?private:red*']);
    expect(published('news', 'publish', as('red'))).toEqual([1, 1, 1, 1]);
    expect(watcher.socket.take()).toBe('');
  });

  it('end with UNSUBSCRIBE, which repeats the names of the client', () => {
    const { as } = teamsRig();
    const red = as('red');
    red.call('subscribe news');
    expect(red.ask('unsubscribe')).toEqual(['unsubscribe', 'news', 0]);
    expect(red.ask('publish news m')).toBe(0);
  });

  it('disconnect a subscriber that gets other channels', () => {
    const { cluster, as, one } = teamsRig();
    const [changed, switched, same] = [as('red'), as('blue'), as('blue')];
    for (const client of [changed, switched, same]) client.call('hello 3', 'subscribe news');
    expect([switched.call('auth red pw'), same.call('auth blue pw')]).toEqual([OK, OK]);
    expect(one.call('acl setuser red sharedchannels')).toBe(OK);
    cluster.advance(100);
    expect([changed, switched, same].map(({ session }) => session.isClosed || session.isClosing)).toEqual([
      true,
      true,
      false,
    ]);
  });

  it('leave the change feed working', () => {
    const { cluster, as, one } = teamsRig();
    expect(one.call('store alter red changes keys')).toBe(OK);
    cluster.advance(1_000);
    const reader = as('red');
    reader.call('xread block 0 streams __changes__:red $');
    cluster.advance(500);
    as('red', 'g2').call('set changed v');
    cluster.advance(500);
    expect(reader.socket.take()).toContain('changed');
  });

  it('leave client tracking working', () => {
    const { cluster, as } = teamsRig();
    const [reader, listener] = [as('red'), as('red')];
    const id = listener.ask('client id');
    listener.call('subscribe __redis__:invalidate');
    reader.call(`client tracking on redirect ${id}`, 'get k');
    as('red', 'g2').call('set k v');
    cluster.advance(100);
    expect(listener.socket.take()).toContain(`__redis__:invalidate\r\n${bulks('k')}`);
  });
});

describe('the rule privatechannels', () => {
  it('is listed, survives resetchannels, and ends with reset', () => {
    const { one } = teamsRig();
    const lineOfRed = () => one.ask('acl list').find((line: string) => line.startsWith('user red'));
    one.call('acl setuser red resetchannels &a');
    expect(lineOfRed()).toMatch(/ privatechannels ~\* resetchannels &a resetstores store=red \+@all$/);
    expect(one.ask('acl getuser red')[1]).toEqual(['on', 'privatechannels']);
    one.call('acl setuser red reset');
    expect(lineOfRed()).not.toContain('privatechannels');
  });

  it.each(['ann +@all privatechannels', 'ann store=r* +@all privatechannels', 'red store=blue'])(
    'is refused in "%s"',
    (words) => expect(teamsRig().one.call(`acl setuser ${words}`)).toMatch(/^-ERR privatechannels needs/),
  );
});
