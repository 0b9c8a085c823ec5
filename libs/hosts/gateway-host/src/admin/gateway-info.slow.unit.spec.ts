import { latin1Bytes } from '#libs/foundation/kernel';
import { ErrorCounts } from '../context/error-counts.js';
import { GatewayBench } from '../gateway-bench.support.spec.js';
import { Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';

const field = (text: string, name: string): number => Number(new RegExp(`^${name}:(.*)`, 'm').exec(text)?.[1]);
const sets = (count: number, value = 'v'): string[][] => manyKeys(count).map((key) => ['set', key, value]);

it.each(['info', 'info modules'])('%s names the built-in modules', (command) => {
  expect(formed().client().call(command)).toMatch(/# Modules\r\nmodule:name=bf,ver=\d+,.*\r\nmodule:name=ReJSON,ver=/);
});

describe('INFO keyspace', () => {
  it.each([2, 2_000])('counts the hashes of %i fields in which a field expires', (count) => {
    const cluster = formed();
    const { call } = cluster.client();
    const fill = ['hset', 'h', ...manyKeys(count).flatMap((name) => [name, 'v'])];
    const expectAfter = (expected: string, ...commands: (string | string[])[]): void => {
      expect(call(...commands)).not.toMatch(/^-/m);
      const rows = call('info keyspace stores').matchAll(/^(\w+):.*subexpiry=(\d+)/gm);
      expect(Array.from(rows, ([, name, hashes]) => `${name}=${hashes}`).join()).toBe(expected);
    };
    expectAfter('db0=0', fill);
    expectAfter('db0=1', 'hsetex h ex 100 fields 2 a 1 b 2', 'expire h 500', 'hincrby h a 1');
    expectAfter('db0=3', 'copy h {h}2', 'copy h far', 'rename {h}2 {h}3');
    expectAfter('db0=2,db1=1', 'move far 1');
    expectAfter('db0=1,db1=1', 'hpersist h fields 1 a', 'hset h b 3');
    expectAfter('db0=0,db1=1', 'set {h}3 text');
    expectAfter('db0=1', 'select 1', 'flushdb', 'select 0', 'hpexpire h 500 fields 1 a');
    cluster.advance(2_000);
    expectAfter('db0=0', 'ping');
    expectAfter('db0=1', 'multi', 'hexpire h 100 fields 1 b', 'mset x 1 y 2 z 3', 'exec');
    expectAfter('db0=0', 'del h');
    call('flushall', 'store create web replicas 3');
    cluster.advance(3_000);
    const copies = manyKeys(12).flatMap((key) => [`copy h ${key}`, `hsetex ${key} ex 100 fields 1 a 1`]);
    expectAfter('store_web=12', 'select web', fill, ...copies);
    cluster.cutOff('s1', true);
    cluster.advance(6_000);
    expectAfter('store_web=12', 'ping');
  });

  it('counts a large hash with expiring fields in its new database after SWAPDB', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(2_000);
    const { call } = cluster.client();
    call(['hsetex', 'h', 'ex', '100', 'fields', '2000', ...manyKeys(2_000).flatMap((name) => [name, 'v'])]);
    expect(call('swapdb 0 1', 'set a 1', 'info keyspace')).toMatch(/db0:.*subexpiry=0\r\ndb1:.*subexpiry=1\r/);
  });

  it('reflects the commands before it in a pipeline, and none after it', () => {
    const { call } = formed().client();
    const text = call('set a 1', 'set b 1 ex 100', 'select 1', 'set c 1', 'info keyspace', 'flushall');
    expect(text).toContain(
      'db0:keys=2,expires=1,avg_ttl=100000,subexpiry=0\r\ndb1:keys=1,expires=0,avg_ttl=0,subexpiry=0\r\n',
    );
    expect(call('info keyspace')).not.toContain('db');
  });

  it('counts the expiring keys of each database exactly', () => {
    const cluster = formed();
    const { call } = cluster.client();
    const expiresAfter = (...commands: (string | string[])[]): string[] =>
      call(...commands, 'info keyspace').match(/db\d+:keys=\d+,expires=\d+/g);
    const cached = manyKeys(90).map((key) => `set ${key} v ex 1000`);
    expect(expiresAfter(...cached, 'select 1', ...sets(60))).toEqual([
      'db0:keys=90,expires=90',
      'db1:keys=60,expires=0',
    ]);
    const [a, b, c] = manyKeys(3);
    expect(expiresAfter(`pexpire ${a} 500`, `del ${b}`, 'select 0', `persist ${c}`, `move ${b} 1`)).toEqual([
      'db0:keys=89,expires=88',
      'db1:keys=60,expires=2',
    ]);
    cluster.advance(2_000);
    expect(expiresAfter('flushdb', 'set k v')).toEqual(['db0:keys=1,expires=0', 'db1:keys=59,expires=1']);
  });

  it('estimates the mean time to live of each database and store', () => {
    const cluster = formed();
    const { call } = cluster.client();
    call('store create web');
    cluster.advance(3_000);
    const fill = (seconds: (i: number) => number): string[] =>
      manyKeys(600).map((key, i) => `set ${key} v ex ${seconds(i)}`);
    call(
      ...fill((i) => 100 + 200 * (i % 2)),
      'set lasting v',
      'select 1',
      'set k v ex 50',
      'select web',
      ...fill(() => 900),
    );
    cluster.advance(2_000);
    const [mixed, single, other] = Array.from(call('info keyspace stores').matchAll(/avg_ttl=(\d+)/g), ([, ms]) =>
      Number(ms),
    );
    expect(mixed / 198_000).toBeCloseTo(1, 1);
    expect([single, other]).toEqual([48_000, 898_000]);
  });

  it('counts each key of a replicated store once, also after a failover', () => {
    const cluster = formed();
    const { call } = cluster.client();
    call('store create web replicas 3');
    cluster.advance(3_000);
    call('select web', ...sets(60));
    expect(call('info keyspace')).not.toContain('store_');
    expect(call('info stores')).toContain('store_web:keys=60,');
    cluster.advance(600);
    cluster.cutOff('s1', true);
    cluster.advance(6_000);
    expect(call('info stores')).toContain('store_web:keys=60,');
  });

  it('does not wait long for a node that has just failed, nor at all once that is known', () => {
    const cluster = formed();
    const { call, socket } = cluster.client();
    call(...sets(60));
    cluster.advance(600);
    cluster.cutOff('s1', true);
    const atOnce = call('info');
    cluster.advance(500);
    expect(atOnce + socket.take()).toContain('db0:keys=60,');
    cluster.advance(1_500);
    expect(call('info')).toContain('loading:0');
  });

  it('ignores the error of a node that lacks the command, and a malformed reply', () => {
    const bench = new GatewayBench();
    bench.answerAll((_, nodeId) => (nodeId === 's1' ? '-ERR unknown\r\n' : '*2\r\n$2\r\ns2\r\n$1\r\n\xff\r\n'));
    expect(bench.client().call('info keyspace')).toBe('$12\r\n# Keyspace\r\n\r\n');
    expect(bench.gateway.statistics.malformedFrames).toBe(1);
  });
});

describe('INFO memory', () => {
  it('describes the fullest node while maxmemory is set, and keeps the peak', () => {
    const cluster = formed();
    const { call } = cluster.client();
    expect(call('config set maxmemory 4mb maxmemory-policy allkeys-lru')).toBe('+OK\r\n');
    for (const command of sets(500, 'x'.repeat(32_768))) call(command);
    const full = call('info memory');
    const share = field(full, 'used_memory') / field(full, 'maxmemory');
    expect(share).toBeGreaterThan(0.5);
    expect(share).toBeLessThanOrEqual(1);
    expect(field(full, 'storage_memory_used')).toBeGreaterThan(field(full, 'maxmemory'));
    call('flushall');
    cluster.advance(2_000);
    expect(field(call('info memory'), 'used_memory_peak')).toBeGreaterThanOrEqual(field(full, 'used_memory'));
    call('config resetstat');
    expect(field(call('info memory'), 'used_memory_peak')).toBeLessThan(field(full, 'used_memory'));
  });
});

describe('INFO after a mass expiry', () => {
  it('reports the work in the background, and splits the memory into entries and overhead', () => {
    const cluster = formed({ nodes: 1, partitionCount: 1, storage: { expirySweepEntries: 16 } });
    const { call } = cluster.client();
    const value = 'x'.repeat(200);
    call(...manyKeys(1_000).map((key) => `set ${key} ${value} px 1000`));
    const full = call('info');
    const dataset = field(full, 'used_memory_dataset');
    expect(dataset).toBeGreaterThan(1_000 * 200);
    expect(field(full, 'used_memory_overhead')).toBeGreaterThan(1_000);
    expect(dataset + field(full, 'used_memory_overhead')).toBe(field(full, 'used_memory'));
    expect(field(full, 'expired_stale_perc')).toBe(0);
    cluster.advance(1_001);
    expect(field(call('info'), 'expired_stale_perc')).toBeGreaterThan(50);
    cluster.advance(2_000);
    const text = call('info');
    expect(field(text, 'expired_time_cap_reached_count')).toBeGreaterThan(0);
    expect(field(text, 'expired_stale_perc')).toBe(0);
  });
});

describe('INFO while the disk is slow', () => {
  it('reports the running checkpoint and the bytes that wait for the log', () => {
    const cluster = formed({ nodes: 1, isKept: true });
    const { call } = cluster.client();
    expect(field(call('info'), 'rdb_current_bgsave_time_sec')).toBe(-1);
    call('set a 1');
    cluster.pauseDisks();
    call('bgsave');
    cluster.advance(4_000);
    cluster.client().call('set k v');
    cluster.advance(600);
    const text = cluster.gateways
      .get('g1')!
      .info.render('persistence')
      .map((row) => row.join(':'))
      .join('\n');
    expect(field(text, 'rdb_current_bgsave_time_sec')).toBeGreaterThanOrEqual(3);
    for (const name of ['aof_buffer_length', 'aof_pending_bio_fsync', 'aof_delayed_fsync'])
      expect([name, field(text, name) > 0]).toEqual([name, true]);
  });
});

describe('INFO about clients', () => {
  it('counts subscribers, watchers, refusals and buffers', () => {
    const cluster = formed({ nodes: 1 });
    const [{ call }, listener, watcher, sender] = Array.from({ length: 4 }, () => cluster.client());
    listener.call('subscribe c');
    watcher.call('watch k', 'auth nobody x');
    cluster.gateways.get('g1')!.sockets.onData(sender.session, latin1Bytes(`*1\r\n$9000\r\n${'x'.repeat(5_000)}`));
    cluster.advance(1_100);
    const text = call('info');
    expect(['pubsub_clients', 'watching_clients', 'acl_access_denied_auth'].map((name) => field(text, name))).toEqual([
      1, 1, 1,
    ]);
    expect(field(text, 'client_recent_max_input_buffer')).toBeGreaterThanOrEqual(5_000);
    expect(field(text, 'mem_clients_normal')).toBeGreaterThanOrEqual(5_000);
  });
});

describe('INFO about commands', () => {
  it('gives a pipeline no more time than has passed', () => {
    const bench = new GatewayBench();
    const client = bench.client();
    bench.time.advance(5_000);
    client.call(...manyKeys(400).map((key, i) => (i % 4 === 0 ? `incr ${key}` : `get ${key}`)));
    bench.time.advance(200);
    for (const node of bench.nodes.values()) for (const each of node.take()) node.reply(each, ':1\r\n');
    bench.network.settle();
    const text = client.call('info commandstats');
    const [get, incr] = ['get', 'incr'].map((name) =>
      Number(new RegExp(`_${name}:calls=\\d+,usec=(\\d+)`).exec(text)?.[1]),
    );
    expect(get + incr).toBeGreaterThanOrEqual(200_000);
    expect(get + incr).toBeLessThanOrEqual(250_000);
    expect(get / incr).toBeCloseTo(3);
  });

  it('does not count refused commands as processed, and resets the traffic', () => {
    const { call } = formed({ nodes: 1 }).client();
    call(...sets(50));
    call('config resetstat');
    const text = call('get', 'get', 'info stats');
    // The two errors take 100 bytes, and the replies before the reset took 250.
    expect(field(text, 'total_net_output_bytes')).toBeLessThan(150);
    expect(field(text, 'total_commands_processed')).toBe(1);
    expect(field(text, 'total_net_input_bytes')).toBeLessThan(100);
  });

  it('counts calls, rejections, failures and time until CONFIG RESETSTAT', () => {
    const bench = new GatewayBench();
    const client = bench.client();
    client.call('get a', 'get', 'nosuch');
    bench.time.advance(3);
    for (const node of bench.nodes.values()) for (const each of node.take()) node.reply(each, '-WRONGTYPE no\r\n');
    bench.answerAll(() => '+OK\r\n');
    bench.network.settle();
    const text = client.call('info commandstats errorstats stats');
    expect(text).toContain('cmdstat_get:calls=1,usec=3000,usec_per_call=3000.00,rejected_calls=1,failed_calls=1\r\n');
    expect(text).toContain('errorstat_ERR:count=2\r\nerrorstat_WRONGTYPE:count=1\r\n');
    expect(text).toContain('total_error_replies:3\r\n');
    expect(client.call('info')).not.toContain('cmdstat_');
    client.call('config resetstat');
    expect(client.call('info all')).not.toMatch(/cmdstat_get|errorstat_|total_error_replies:[^0]/);
  });

  it('times the commands of the gateway by turn', () => {
    const { gateway, time } = new GatewayBench();
    const { localTimes, times, traffic } = gateway.statistics;
    for (const id of [1, 2, 1]) localTimes.add(id, traffic.ofDefault);
    for (let turn = 0; turn < 2; turn++) localTimes.endTurn(time, time.monotonicMs() - 500);
    times.settle(time.monotonicMs() + 2_000, false);
    expect([...times.seconds.subarray(0, 4)]).toEqual([0, 1, 0.5, 0]);
  });

  it('keeps a bounded number of error codes', () => {
    const counts = new ErrorCounts();
    for (let i = 0; i < 400; i++) {
      const reply = latin1Bytes(`-E${i % 200}\r\n`);
      counts.add(reply, 0, reply.length);
    }
    expect(counts.total).toBe(400);
    expect(counts.all().map(({ count }) => count)).toEqual(new Array(128).fill(2));
  });

  it('reports the recent rate of commands', () => {
    const cluster = formed({ nodes: 1 });
    const { call } = cluster.client();
    for (let i = 0; i < 30; i++) {
      call(...new Array<string>(50).fill('ping'));
      cluster.advance(100);
    }
    expect(field(call('info stats'), 'instantaneous_ops_per_sec') / 500).toBeCloseTo(1, 1);
    expect(field(call('info stats'), 'instantaneous_input_kbps') / ((500 * 14) / 1024)).toBeCloseTo(1, 1);
    cluster.advance(3_000);
    expect(field(call('info stats'), 'instantaneous_ops_per_sec')).toBeLessThanOrEqual(1);
  });

  it('advances the replication offset by one per change', () => {
    const { call } = formed().client();
    const before = field(call('info replication'), 'master_repl_offset');
    expect(field(call(...sets(7), 'info replication'), 'master_repl_offset')).toBe(before + 7);
  });
});
