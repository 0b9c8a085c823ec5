import { latin1Text } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { standalone } from '../standalone.support.spec.js';
import { scopeRig } from '../pubsub/cluster-scope.support.spec.js';
import { manyKeys } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const NIL = '$-1\r\n';
const READ_ONLY = '#!lua flags=no-writes\nreturn 1';

function rigOf(kind: string) {
  const { cluster } = kind === 'standalone' ? standalone() : scopeRig();
  const far = kind === 'standalone' ? 'g1' : 'g2';
  const admin = cluster.client('g1');
  const control = (...commands: string[]) => {
    const reply = admin.call(...commands);
    cluster.advance(10);
    return reply + admin.socket.take();
  };
  return { cluster, admin, control, gateway: cluster.gateways.get(far)!, client: () => cluster.client(far) };
}

describe.each(['standalone', 'cluster'])('CLIENT PAUSE, %s', (kind) => {
  it('holds a write and the commands after it until UNPAUSE, and counts each once', () => {
    const { control, client } = rigOf(kind);
    const writer = client();
    expect(control('client pause 60000 write')).toBe(OK);
    expect(writer.call('get k', 'incr k', 'get k')).toBe(NIL);
    expect(writer.call('incr k')).toBe('');
    expect(client().call('get k')).toBe(NIL);
    expect(client().call('info clients')).toMatch(/blocked_clients:1\r.*paused_actions:write\r/s);
    expect(control(`client unblock ${writer.session.id}`, 'client unpause')).toBe(`:0\r\n${OK}`);
    expect(writer.socket.take()).toBe(':1\r\n$1\r\n1\r\n:2\r\n');
    expect(writer.session.totalCommands).toBe(4);
  });

  it('holds a command that arrives in pieces, inline or with a large value', () => {
    const { control, client, gateway } = rigOf(kind);
    const value = 'v'.repeat(3_000_000);
    const input = `${Buffer.from(encodeCommand(['set', 'a', value]))}strlen a\r\n`;
    const [large, inline] = [client(), client()];
    control('client pause 60000 write');
    for (let at = 0; at < input.length; at += 65_000) {
      gateway.sockets.onData(large.session, Buffer.from(input.slice(at, at + 65_000)));
    }
    for (const piece of ['incr', 'by n 5\r\nincr n\r', '\n'])
      gateway.sockets.onData(inline.session, Buffer.from(piece));
    expect(large.call() + inline.call()).toBe('');
    control('client unpause');
    expect([large.call(), inline.call()]).toEqual([`${OK}:3000000\r\n`, ':5\r\n:6\r\n']);
  });

  it('holds the commands that Redis holds, also inside a wrapper, and no others', () => {
    const { control, client } = rigOf(kind);
    const sha = client().call(['script', 'load', READ_ONLY]).split('\r\n')[1];
    const [reader, writer] = [client(), client()];
    reader.call('multi', 'get k');
    writer.call('multi', 'set k v');
    control('acl setuser reader on nopass ~* +@read', 'client pause 60000 write');
    const held = [
      'del k',
      'publish c m',
      'spublish c m',
      'pfcount k',
      'blpop q 1',
      'sort k',
      'flushall',
      'function flush',
    ].concat('fcall f 0', `evalsha ${'f'.repeat(40)} 0`, 'eval return 0', 'consistency one explain set k v');
    expect(held.filter((command) => client().call(command) !== '')).toEqual([]);
    const free = [
      'mget a b',
      'sunion a b',
      'watch k',
      'eval_ro return 0',
      `evalsha ${sha} 0`,
      'set k',
      'nosuch',
      'ping',
    ];
    expect([...free, ['eval', READ_ONLY, '0']].filter((command) => client().call(command) === '')).toEqual([]);
    expect(client().call('auth reader x', 'set k v')).toMatch(/NOPERM/);
    expect(client().call('multi', 'set k v')).toBe(OK);
    expect([reader.call('exec'), writer.call('exec')]).toEqual([`*1\r\n${NIL}`, '']);
  });

  it('ends by itself, at the later end and in the stricter mode of two pauses', () => {
    const { cluster, control, client } = rigOf(kind);
    control('client pause 1000 write', 'client pause 10 all');
    const reader = client();
    reader.call('ping');
    cluster.advance(900);
    expect(reader.call()).toBe('');
    cluster.advance(200);
    expect(reader.call()).toBe('+PONG\r\n');
    expect(control('client pause 0', 'client pause 1000 write', 'ping')).toBe(`${OK}${OK}+PONG\r\n`);
  });

  it('lets an operator end a pause of ALL', () => {
    const { control, client } = rigOf(kind);
    control('client pause 9000000000000000000');
    const reader = client();
    expect(reader.call('get k')).toBe('');
    expect(control('auth default x', 'client unpause')).toBe(OK + OK);
    expect(reader.call()).toBe(NIL);
  });

  it('takes effect after the transaction that contains it', () => {
    const { control, client } = rigOf(kind);
    expect(control('multi', 'client pause 60000 write', 'set k v', 'exec')).toContain(`*2\r\n${OK}${OK}`);
    expect(client().call('get k', 'del k')).toBe('$1\r\nv\r\n');
  });

  it('drops the held write of a client that has left', () => {
    const { control, client, gateway } = rigOf(kind);
    control('client pause 60000 write');
    const [closed, ended] = [client(), client()];
    for (const { call } of [closed, ended]) call('set k v');
    gateway.sockets.onClose(closed.session);
    gateway.sockets.onEnd!(ended.session);
    control('client unpause');
    expect([client().call('get k'), ended.session.isClosing]).toEqual([NIL, true]);
  });

  it('makes a REST write wait for the request timeout at most', () => {
    const { cluster, control, gateway } = rigOf(kind);
    const replies = [];
    const execute = (...words: string[]) =>
      gateway.execute(encodeCommand(words), { store: 'default', database: 0 }, (reply) =>
        replies.push(latin1Text(reply, 0, reply.length)),
      );
    control('client pause 60000 write');
    execute('incr', 'n');
    cluster.advance(1_500);
    execute('incr', 'n');
    execute('get', 'n');
    cluster.advance(1_000);
    control('client unpause');
    expect(replies).toEqual(['_\r\n', expect.stringMatching(/^-TRYAGAIN Clients are paused/), ':1\r\n']);
  });

  it('lets blocked clients time out, and refuses held commands when the gateway stops', () => {
    const { cluster, control, client, gateway } = rigOf(kind);
    const [blocked, writer] = [client(), client()];
    blocked.call('blpop q 1');
    control('client pause 60000 write');
    writer.call('rpush q a');
    cluster.advance(1_100);
    expect(blocked.call()).toBe('*-1\r\n');
    gateway.endBlockingCommands();
    cluster.advance(50);
    expect([writer.call(), writer.session.isClosing]).toEqual([expect.stringMatching(/^-TRYAGAIN/), true]);
  });

  it('changes nothing between its reply and the end of the pause', () => {
    const { cluster, admin, control, client } = rigOf(kind);
    const keys = manyKeys(8);
    const script = "for i = 0, 7 do redis.call('INCR', 'key:' .. i) end";
    const writers = [client(), client(), client(), client()];
    client().call('blmove q taken left left 0');
    for (let i = 0; i < 20; i++) {
      writers[0].post(...keys.map((key) => `incr ${key}`));
      writers[1].post('multi', ...keys.map((key) => `incr ${key}`), 'exec');
      writers[2].post(['eval', script, '0']);
    }
    writers[3].post('rpush q a');
    const read = [`mget ${keys.join(' ')}`, 'llen q', 'llen taken'];
    const atReply = control('client pause 60000 write', ...read);
    cluster.advance(15_000);
    expect(atReply).toBe(OK + admin.call(...read));
    expect(new Set(atReply.match(/^\d+/gm) ?? ['0']).size).toBe(1);
    control('client unpause');
    cluster.advance(1_000);
    expect(admin.call(...read)).toBe(`*8\r\n${'$2\r\n60\r\n'.repeat(8)}:0\r\n:1\r\n`);
  });
});

describe('CLIENT PAUSE across gateways', () => {
  it('waits for a write in flight at another gateway', () => {
    const { cluster, control, client } = rigOf('cluster');
    cluster.cutOff('s1', true);
    client().call(`mset ${manyKeys(16).join(' v ')} v`);
    expect(control('client pause 60000 write')).toBe('');
    cluster.cutOff('s1', false);
    cluster.advance(3_000);
    expect(control()).toBe(OK);
  });

  it('reaches a gateway that starts during the pause, before its first write', () => {
    const { cluster, control } = rigOf('cluster');
    control('client pause 60000 write');
    const gateway = cluster.addGateway('g3', { maxLoadingMs: 0 });
    const writer = cluster.client('g3');
    const follow = gateway['onTable'].bind(gateway);
    let isFirst = true;
    gateway['onTable'] = (routing) => {
      follow(routing);
      if (isFirst) writer.post('set k v');
      isFirst = false;
    };
    cluster.advance(3_000);
    expect([isFirst, writer.call()]).toEqual([false, '']);
    control('client unpause');
    expect(writer.call()).toBe(OK);
  });

  it('holds the first write of a new gateway only briefly if another gateway does not reply', () => {
    const { cluster } = rigOf('cluster');
    cluster.gateways.get('g2')!['parts'].queries.onRequest = () => undefined;
    const gateway = cluster.addGateway('g3', { maxLoadingMs: 0 });
    for (let ms = 0; gateway.routing === undefined && ms < 3_000; ms++) cluster.advance(1);
    const writer = cluster.client('g3');
    expect(writer.call('set k v')).toBe('');
    cluster.advance(300);
    expect(writer.call()).toBe(OK);
  });

  it('corrects a gateway that has missed a command', () => {
    const { cluster, control, client } = rigOf('cluster');
    const whileAway = (command: string) => {
      cluster.cutOff('g2', true);
      const early = control(command);
      cluster.advance(10_000);
      expect(early + control()).toBe(OK);
      cluster.cutOff('g2', false);
      cluster.advance(10_000);
    };
    whileAway('client pause 600000 write');
    const writer = client();
    expect(writer.call('set k v')).toBe('');
    whileAway('client unpause');
    expect(writer.call()).toBe(OK);
  });

  it('combines concurrent pauses', () => {
    const { cluster, admin, client } = rigOf('cluster');
    const other = client();
    admin.post('client pause 5000 write');
    other.post('client pause 100 all');
    cluster.advance(1_000);
    expect(admin.call('ping') + other.call('ping')).toBe(OK + OK);
    cluster.advance(4_200);
    expect(admin.call() + other.call()).toBe('+PONG\r\n+PONG\r\n');
  });
});
