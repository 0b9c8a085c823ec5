/** A costly command among the cheap ones of a pipeline has its own time in every statistic, as in Redis. */
import { mock } from 'node:test';
import { latin1Text } from '#libs/foundation/kernel';
import { parsed } from '../diagnostics.support.spec.js';
import { Cluster } from '../whole-stack.support.spec.js';

const SCRIPT = "return(redis.call('lrange',KEYS[1],0,-1))";
const repeated = (count: number, command: string): string[] => new Array<string>(count).fill(command);

/** The slow log after a costly command, newest first. As in Redis, a script's command has an entry of its own. */
const entriesOf = (command: string) =>
  [command, ...(command.startsWith('eval') ? ['lrange {a}costly 0 -1'] : [])].map((each) => [200_000, each]);

/** The first lookup of the key `{a}costly` takes 200 ms. */
function rig(options: ConstructorParameters<typeof Cluster>[0]) {
  const cluster = new Cluster({ partitionCount: 4, ...options });
  cluster.addGateway('g1');
  cluster.advance(2000);
  const { time } = cluster.network;
  const now = time.monotonicMs.bind(time);
  let spentMs = 0;
  mock.method(time, 'monotonicMs', () => now() + spentMs);
  for (const { host } of cluster.storage.values()) {
    const { entries } = host.stores.get(0)!;
    const find = entries.find.bind(entries);
    entries.find = (partition, database, buffer, offset, length) => {
      if (latin1Text(buffer, offset, length) === '{a}costly') spentMs = 200;
      return find(partition, database, buffer, offset, length);
    };
  }
  const client = cluster.client('g1');
  const ask = (command: string) => parsed(client.call(command));
  const stat = (name: string, field: string): number =>
    Number(new RegExp(`_${name}:.*${field}=([\\d.]+)`).exec(ask('info commandstats latencystats'))![1]);
  const logged = () => ask('slowlog get').map((entry: [0, 0, number, string[]]) => [entry[2], entry[3].join(' ')]);
  return { cluster, client, ask, stat, logged };
}

afterEach(() => mock.reset());

describe.each([
  ['a standalone server', { nodes: 1, isStandalone: true, sharesCalls: true }],
  ['a cluster', { nodes: 2 }],
])('on %s', (_, options) => {
  it.each([
    ['lrange', 'lrange {a}costly 0 -1', 'lrange {a}cheap 0 -1'],
    ['eval', `eval ${SCRIPT} 1 {a}costly`, `eval ${SCRIPT} 1 {a}cheap`],
  ])('one costly %s among cheap ones has its own time, and they have none of it', (name, costly, cheap) => {
    const { cluster, client, ask, stat, logged } = rig(options);
    client.call(cheap);
    const gets = repeated(50, 'get {a}key');
    client.call(...gets, ...repeated(30, cheap), costly, 'lrem {a}other 0 x', ...repeated(30, cheap), ...gets);
    // A node pauses after a long script.
    cluster.advance(100);
    client.socket.take();
    expect(logged()).toEqual(entriesOf(costly));
    expect(ask('latency history command')).toEqual([[expect.any(Number), 200]]);
    expect(stat(name, ',usec') / 200_000).toBeCloseTo(1, 0);
    expect(stat(name, 'p99.9') / 200_000).toBeCloseTo(1, 0);
    expect(Math.max(stat(name, 'p50'), stat('get', 'p99.9'), stat('lrem', 'p50'))).toBeLessThan(1_000);
  });

  it.each([
    ['first', [], ['lrange {a}costly 0 -1', 'lrange {a}cheap 0 -1', 'incr {a}n']],
    ['last', [], ['incr {a}n', 'lrange {a}cheap 0 -1', 'lrange {a}costly 0 -1']],
    ['after a WATCH', ['watch {a}n'], ['incr {a}n', `eval ${SCRIPT} 1 {a}costly`, 'lrange {a}cheap 0 -1']],
  ])('the slow log has only the costly command of a transaction: %s', (_place, before, commands) => {
    const { cluster, client, logged } = rig(options);
    client.call(...before, 'multi', ...commands, 'exec');
    cluster.advance(100);
    client.socket.take();
    expect(logged()).toEqual(entriesOf(commands.find((each) => each.includes('costly'))!));
  });

  it("logs a script's command with its caller and shortened arguments", () => {
    const { cluster, client, ask } = rig(options);
    const script = "redis.call('lrange','{a}cheap',0,-1);return(redis.call('lrem',KEYS[1],0,('x'):rep(130)))";
    client.call('client setname worker', `eval ${script} 1 {a}costly`);
    cluster.advance(100);
    const [outer, inner, ...others] = ask('slowlog get');
    const words = ['lrem', '{a}costly', '0', `${'x'.repeat(128)}... (2 more bytes)`];
    expect([inner.slice(2), others]).toEqual([[200_000, words, outer[4], 'worker'], []]);
  });

  it("leaves out a script's command below the threshold", () => {
    const { cluster, client, logged } = rig(options);
    cluster.gateways.get('g1')!['parts'].options.slowLogMicros = 300_000;
    client.call(`eval ${SCRIPT} 1 {a}costly`);
    cluster.advance(100);
    expect(logged()).toEqual([]);
  });
});

it('logs a costly share of a command that is split over nodes', () => {
  const { client, logged } = rig({ nodes: 2 });
  const command = 'exists {a}costly b c d e f';
  client.call(...repeated(50, 'get {a}key'), command);
  expect(logged()).toEqual([[200_000, command]]);
});
