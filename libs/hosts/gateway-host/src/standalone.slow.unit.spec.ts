import { storeFromPreset } from '#libs/control/cluster';
import { errorText } from '#libs/foundation/kernel';
import { manyKeys } from './whole-stack.support.spec.js';
import { standalone } from './standalone.support.spec.js';

const error = (code) => `-${errorText(code)}\r\n`;
const bulk = (text) => `$${text.length}\r\n${text}\r\n`;

describe('a standalone server', () => {
  it('executes the commands of one turn as one batch', () => {
    const { client, gateway, storage } = standalone();
    expect(client.call('set k v', 'ping', 'get k', 'del k', 'get k')).toBe(`+OK\r\n+PONG\r\n${bulk('v')}:1\r\n$-1\r\n`);
    expect(gateway.statistics.localCalls).toBe(4);
    expect(storage.statistics.framesIn).toBe(1);
  });

  it('does not let a command overtake an earlier one of several keys', () => {
    const { client } = standalone();
    expect(client.call('set a 0', 'mset a 1 b 2', 'get a')).toBe(`+OK\r\n+OK\r\n${bulk('1')}`);
    client.call('client reply off', 'mset a 3 b 4', 'client reply on');
    expect(client.call('get a')).toBe(bulk('3'));
  });

  it('runs a pipeline that fills several frames in order', () => {
    const { client } = standalone();
    const count = 10_000;
    const expected = Array.from({ length: count }, (_, i) => `:${i + 1}\r\n`).join('');
    expect(client.call(...Array(count).fill('incr n'))).toBe(expected);
  });

  it('executes the writes of a client that has disconnected', () => {
    const { cluster, client, gateway } = standalone();
    client.post('set k v');
    gateway.sockets.onClose(client.session);
    cluster.network.settle();
    expect(cluster.client().call('get k')).toBe(bulk('v'));
  });

  it('counts each hit of a long value once', () => {
    const { client, storage } = standalone();
    const [long, longer] = ['x'.repeat(100_000), 'y'.repeat(5_000_000)];
    client.call(['set', 'long', long], ['set', 'longer', longer]);
    expect(client.call('get longer', 'strlen long') === `${bulk(longer)}:100000\r\n`).toBe(true);
    expect(client.call(...Array(10).fill('get long')) === bulk(long).repeat(10)).toBe(true);
    expect(storage.statistics.hits).toBe(12);
    expect(client.call('getdel longer', 'exists longer') === `${bulk(longer)}:0\r\n`).toBe(true);
  });

  it('refuses the same writes in a full store, whether they are pipelined or not', () => {
    const stores = [storeFromPreset('general', { name: 'default', memoryLimitBytes: 2 ** 21, policy: 'noeviction' })];
    const writes = manyKeys(3000).map((key) => ['set', key, 'v'.repeat(900)]);
    const pipelined = standalone({ stores }).client.call(...writes);
    const { client } = standalone({ stores });
    expect(pipelined).toMatch(/^\+OK.*-OOM/s);
    expect(pipelined).toBe(writes.map((write) => client.call(write)).join(''));
  });

  it('accepts only the members that a set has already in a full store', () => {
    const stores = [storeFromPreset('general', { name: 'default', memoryLimitBytes: 2 ** 21, policy: 'noeviction' })];
    const { client } = standalone({ stores });
    client.call('sadd s a', ...manyKeys(3000).map((key) => ['set', key, 'v'.repeat(900)]));
    expect(client.call('sadd s a', ['sadd', 's', 'b'.repeat(9000)], 'scard s')).toMatch(/^:0\r\n-OOM.*:1\r\n$/s);
  });

  it('stops adding commands to a run at the limit of a pipeline', () => {
    const { client, storage } = standalone({ gateway: { maxPipelinedCommands: 10 } });
    const expected = Array.from({ length: 100 }, (_, i) => `:${i + 1}\r\n`).join('');
    expect(client.call(...Array(100).fill('incr n'))).toBe(expected);
    expect(storage.statistics.framesIn).toBeGreaterThanOrEqual(10);
  });

  it('sends an invalidation no later than the reply to the write', () => {
    const { cluster, client } = standalone({ isKept: false });
    const reader = cluster.client();
    reader.call('hello 3', 'client tracking on');
    reader.call('get k');
    let atReply = '';
    client.socket.write = () => {
      atReply = reader.socket.take();
      return true;
    };
    client.call('set k v');
    expect(atReply).toContain('invalidate');
  });
});

describe('a standalone server and its log', () => {
  it('holds a write, and a read that has seen it, until the log has the write', () => {
    const { cluster, client } = standalone();
    const reader = cluster.client();
    cluster.pauseDisks();
    expect(client.call('set k v', 'ping')).toBe('');
    expect(reader.call('get k')).toBe('');
    cluster.resumeDisks();
    expect([client.socket.take(), reader.socket.take()]).toEqual(['+OK\r\n+PONG\r\n', bulk('v')]);
  });

  it('keeps the order of many batches that wait', () => {
    const { cluster, client } = standalone();
    cluster.pauseDisks();
    for (let i = 0; i < 20; i++) expect(client.call('incr n')).toBe('');
    cluster.resumeDisks();
    expect(client.socket.take()).toBe(Array.from({ length: 20 }, (_, i) => `:${i + 1}\r\n`).join(''));
  });

  it('acknowledges nothing that the log has failed to write', () => {
    const { cluster, client } = standalone();
    cluster.fullDisks.add('s1');
    expect(client.call('set k v', 'ping', 'get k')).toBe(`${error('LOG_FAILED')}+PONG\r\n${error('LOG_FAILED')}`);
    expect(client.call('set k w')).toBe(error('LOG_REFUSES'));
    cluster.fullDisks.clear();
    cluster.advance(10_000);
    expect(client.call('set k x')).toBe('+OK\r\n');
  });

  it('times out while the log stalls, and drops the late replies', () => {
    const { cluster, client, gateway } = standalone({ gateway: { requestTimeoutMs: 500 } });
    cluster.pauseDisks();
    client.call('set k v', 'get k');
    cluster.advance(600);
    expect(client.socket.take()).toBe(error('TIMEOUT') + error('READ_TIMEOUT'));
    expect(gateway.statistics.timeouts).toBe(2);
    cluster.resumeDisks();
    expect(client.call('get k')).toBe(bulk('v'));
  });

  it('records a slow command with its arguments', () => {
    const { cluster, client } = standalone();
    cluster.pauseDisks();
    client.call('set slow value');
    cluster.advance(50);
    cluster.resumeDisks();
    expect(client.call('slowlog get 10 withdetails')).toMatch(
      /:50000\r\n\*3\r\n\$3\r\nset\r\n\$4\r\nslow\r\n.*node=s1/s,
    );
    expect(client.call('info commandstats')).toContain('cmdstat_set:calls=1,usec=50000,');
  });

  it.each([
    ['runs', ['set a 1', 'set b 1'], 'set'],
    ['transactions', ['multi', 'incr n', 'exec'], 'incr'],
  ])('records a slow command, and only that, among many pipelined %s', (_, commands, name) => {
    const { cluster, client } = standalone({ gateway: { latencyEventMs: 10 } });
    const stall = (ms: number, times: number) => {
      cluster.pauseDisks();
      client.call(...Array(times).fill(commands).flat());
      cluster.advance(ms);
      cluster.resumeDisks();
      client.socket.take();
    };
    cluster.advance(1000 - (cluster.network.time.monotonicMs() % 1000));
    for (let i = 0; i < 2; i++) stall(50, 250);
    expect(client.call('slowlog len', 'latency history command')).toBe(':0\r\n*0\r\n');
    stall(100, 1);
    expect(client.call('slowlog get')).toContain(bulk(name));
    expect(client.call('latency history command')).toMatch(/^\*1/);
  });

  it('stops only after the replies that wait for the log', () => {
    const { cluster, client, gateway } = standalone();
    let hasStopped = false;
    cluster.pauseDisks();
    client.call('set k v');
    gateway.stop(() => (hasStopped = true));
    cluster.advance(100);
    expect(hasStopped).toBe(false);
    cluster.resumeDisks();
    expect([hasStopped, client.socket.take()]).toEqual([true, '+OK\r\n']);
  });
});
