import { encodeCommand } from '#libs/protocol/resp';
import { standalone } from '../../standalone.support.spec.js';
import { formed, manyKeys } from '../../whole-stack.support.spec.js';
import { WAITS } from '../../sessions/schedule.js';

const OK = '+OK\r\n';
const MIGRATE = 'migrate target 6379';
const ALL_OF = ['migrate', 'target', '6379', '', '0', '0', 'keys'];

/** A source, and a second server as its target. The test decides when the target replies. */
function rig(kind = 'standalone') {
  const cluster = kind === 'cluster' ? formed({ nodes: 2, partitionCount: 8 }) : standalone().cluster;
  const remote = standalone({ isKept: false });
  const links = new Set();
  cluster.dial = (_target, events) => {
    const link = { events, peer: remote.cluster.client(), sent: [] };
    links.add(link);
    return { write: (bytes) => link.sent.push(bytes), destroy: () => links.delete(link) };
  };
  /** Lets the target answer what it has been sent, one byte at a time. */
  const answer = () => {
    cluster.advance(2);
    for (const { events, peer, sent } of links) {
      events.onConnect();
      remote.gateway.sockets.onData(peer.session, Buffer.concat(sent.splice(0)));
      for (const byte of Buffer.from(peer.call(), 'latin1')) events.onData(Uint8Array.of(byte));
    }
    cluster.advance(2);
  };
  const client = cluster.client();
  const finish = (beforeAnswer = () => undefined) => {
    for (let round = 0; round < 1_000 && (client.session.schedule.waitsFor(WAITS.replies) || round === 0); round++) {
      beforeAnswer();
      answer();
    }
    return client.call();
  };
  const run = (...commands) => {
    client.post(...commands);
    return finish();
  };
  return { cluster, client, other: cluster.client(), target: remote.client, links, answer, finish, run };
}

describe.each(['standalone', 'cluster'])('MIGRATE, %s', (kind) => {
  it('moves the keys that earlier commands wrote, before later commands run', () => {
    const { run, target, links } = rig(kind);
    const keys = manyKeys(40);
    const replies = run(['mset', ...keys.flatMap((key) => [key, key])], [...ALL_OF, 'none', ...keys], 'dbsize');
    expect(replies).toBe(`${OK}${OK}:0\r\n`);
    expect(target.call('dbsize', 'get key:39')).toBe(':40\r\n$6\r\nkey:39\r\n');
    expect(links.size).toBe(0);
  });

  it('sends a key again that has changed meanwhile', () => {
    const { client, other, target, answer, finish } = rig(kind);
    client.call('rpush k a', `${MIGRATE} k 0 0`);
    answer();
    other.call('rpush k b');
    expect(finish()).toBe(OK);
    expect([target.call('llen k'), other.call('exists k')]).toEqual([':2\r\n', ':0\r\n']);
  });

  it('withdraws a key that was deleted meanwhile', () => {
    const { client, other, target, answer, finish } = rig(kind);
    client.call('set k v', `${MIGRATE} k 0 0`);
    answer();
    other.call('del k');
    expect([finish(), target.call('exists k')]).toEqual([OK, ':0\r\n']);
  });

  it('keeps a key that changes all the time, but can copy it', () => {
    const { client, other, target, finish } = rig(kind);
    let count = 0;
    const change = () => void other.call(`set k ${++count}`);
    client.call('set k 0', `${MIGRATE} k 0 0`);
    expect(finish(change)).toMatch(/^-TRYAGAIN/);
    expect([other.call('incr k'), target.call('exists k')]).toEqual([`:${count + 1}\r\n`, ':0\r\n']);
    client.call(`${MIGRATE} k 0 0 copy`);
    expect([finish(change), target.call('exists k')]).toEqual([OK, ':1\r\n']);
  });
});

describe('MIGRATE', () => {
  it('uses the selected database, keeps the expiry, and leaves the watches of the client alone', () => {
    const { run, client, other, target } = rig();
    client.call('select 2', 'set k v ex 100', 'watch w');
    other.call('select 2', 'set w 1');
    expect(run(`${MIGRATE} k 5 0`)).toBe(OK);
    expect(target.call('select 5', 'ttl k')).toBe(`${OK}:100\r\n`);
    expect(client.call('multi', 'exec')).toBe(`${OK}*-1\r\n`);
  });

  it('moves the other keys if the target refuses one, and none if it refuses the database', () => {
    const { run, client, target } = rig();
    client.call('mset a 1 b 2');
    target.call('set a old');
    expect(run(`${MIGRATE} b 99 0`)).toMatch(/^-ERR Target instance replied with error: ERR DB index/);
    expect(run([...ALL_OF, 'a', 'b'])).toMatch(/^-ERR Target instance replied with error: BUSYKEY/);
    expect([client.call('keys *'), target.call('get a', 'get b')]).toEqual([
      '*1\r\n$1\r\na\r\n',
      '$3\r\nold\r\n$1\r\n2\r\n',
    ]);
  });

  it.each([
    ['closes the connection', (events) => events.onClose(), /^-IOERR .* reading/],
    ['is silent', (events) => events.onIdle(), /^-IOERR .* reading/],
    ['does not speak RESP', (events) => events.onData(Buffer.from('HTTP/1.1 400\r\n')), /^-IOERR/],
    ['replies without end', (events) => events.onData(Buffer.alloc(100_000, '+')), /^-IOERR/],
    ['replies twice', (events) => events.onData(Buffer.from(OK + OK)), /^-IOERR/],
    ['does not confirm', (events) => events.onData(Buffer.from('+QUEUED\r\n')), /^-ERR Target/],
  ])('keeps the key if the target %s', (_name, act, error) => {
    const { cluster, client, links, answer } = rig();
    client.call('set k v', `${MIGRATE} k 0 0`);
    answer();
    act([...links][0].events);
    cluster.advance(5);
    expect([client.call(), client.call('exists k'), links.size]).toEqual([expect.stringMatching(error), ':1\r\n', 0]);
  });

  it('keeps the expiries of fields at another HyperCache', () => {
    const { run, client, target } = rig();
    client.call('hset h f v', 'hpexpireat h 4000000000000 fields 1 f');
    expect([run(`${MIGRATE} h 0 0`), target.call('hpexpiretime h fields 1 f')]).toEqual([
      OK,
      '*1\r\n:4000000000000\r\n',
    ]);
  });

  it('keeps a hash with field expiries if the target does not name its version, and moves the other keys', () => {
    const { run, client, target } = rig();
    client.call('hset h f v', 'hexpire h 100 fields 1 f', 'hset plain f v');
    target.call('acl setuser default -info');
    expect(run([...ALL_OF, 'h', 'plain'])).toMatch(/^-ERR .*INFO failed there: NOPERM/);
    expect([client.call('keys *'), target.call('keys *')]).toEqual(['*1\r\n$1\r\nh\r\n', '*1\r\n$5\r\nplain\r\n']);
  });

  it('connects only for a key that exists', () => {
    const { cluster, client } = standalone();
    client.post(`${MIGRATE} k 0 0`, 'set k v', `${MIGRATE} k 0 0`);
    cluster.advance(5);
    expect(client.call()).toBe(`+NOKEY\r\n${OK}-IOERR error or timeout connecting to the client\r\n`);
  });

  it('ends when the gateway stops', () => {
    const { cluster, client, links } = rig();
    client.call('set k v', `${MIGRATE} k 0 0`);
    cluster.gateways.get('g1').endBlockingCommands();
    expect([client.call(), links.size]).toEqual([expect.stringMatching(/^-IOERR/), 0]);
  });

  it('deletes nothing during a pause', () => {
    const { client, other, answer, finish } = rig();
    client.call('set k v', `${MIGRATE} k 0 0`);
    other.call('client pause 100000 write');
    for (let i = 0; i < 4; i++) answer();
    expect(other.call('exists k', 'client unpause')).toBe(`:1\r\n${OK}`);
    expect([finish(), other.call('exists k')]).toEqual([OK, ':0\r\n']);
  });

  it('needs the right to read and write each key, but no right for the commands that it runs', () => {
    const { run, client } = rig();
    client.call('mset own 1 read 2', 'acl setuser app on nopass ~own %R~read +migrate', 'auth app x');
    expect(run([...ALL_OF, 'own', 'read'])).toMatch(/^-NOPERM/);
    expect(run(`${MIGRATE} read 0 0 auth keys`)).toMatch(/^-NOPERM/);
    expect(run([...ALL_OF, 'own'])).toBe(OK);
  });

  it('is refused in a transaction, in a script and from REST', () => {
    const { gateway, client } = standalone();
    const words = `${MIGRATE} k 0 0`.split(' ');
    let reply = '';
    gateway.execute(encodeCommand(words), { store: 'default', database: 0 }, (bytes) => {
      reply = Buffer.from(bytes).toString();
    });
    expect(client.call(['eval', 'return redis.call(unpack(ARGV))', '0', ...words])).toContain('not allowed');
    expect(client.call('multi', words)).toContain('not allowed');
    expect(reply).toBe('-ERR MIGRATE needs a RESP connection\r\n');
  });
});
