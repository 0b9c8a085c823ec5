import { parseClusterOptions, type ClusterFlags } from './cluster-options.js';

const parse = (flags: ClusterFlags, natsUrl?: string) =>
  parseClusterOptions(flags, { serviceFlags: [], natsUrl, workingDirectory: '/app', clusterCommand: 'cluster' });

describe('parseClusterOptions', () => {
  it('keeps data in the working directory, or in a temporary folder if the port is not fixed', () => {
    expect(parse({}).dataDir).toBe('/app/data/cluster-6379');
    expect(parse({ respPort: '0' }).dataDir).toBeUndefined();
    expect(parse({ respPort: '0', dataDir: '/data' }).dataDir).toBe('/data');
  });

  it('limits the default replication factor to the number of storage nodes', () => {
    expect(['1', '2', '5'].map((storage) => parse({ storage }).replicationFactor)).toEqual([1, 2, 3]);
    expect(parse({ storage: '5', rf: '5' }).replicationFactor).toBe(5);
  });

  it('rejects ports that overlap or exceed the range', () => {
    expect(() => parse({ gateways: '2', httpPort: '6380' })).toThrow(
      '--http-port: port 6380 is also that of --resp-port',
    );
    expect(() => parse({ gateways: '2', respPort: '65535' })).toThrow('2 gateways would pass port 65535');
    expect(() => parse({ respPort: '4222' })).toThrow('--nats-port: port 4222');
    expect(parse({ respPort: '4222' }, 'nats://127.0.0.1:4333').respPort).toBe(4222);
  });

  it('passes --history and --durable to the services', () => {
    expect(parse({}).serviceFlags).toEqual([]);
    expect(parse({ history: 'off' }).serviceFlags).toEqual(['--history', 'off']);
    expect(parse({ history: '24h', durable: true }).serviceFlags).toEqual(['--durable', 'true', '--history', '24h']);
  });

  it('passes --consistency and --policy to the services', () => {
    const { serviceFlags } = parse({ consistency: 'QUORUM', policy: 'allkeys-lru' });
    expect(serviceFlags).toEqual(['--consistency', 'quorum', '--policy', 'allkeys-lru']);
  });

  it.each([
    [{ consistency: 'most' }, '--consistency most: allowed is one of one, quorum, all'],
    [{ policy: 'fifo' }, /^--policy fifo: allowed is one of sieve, .*noeviction/],
    [{ policy: 'session' }, '--policy session: allowed is'],
    [{ consistency: 'one', join: '1' }, '--consistency applies to a whole cluster'],
    [{ policy: 'lru', join: '1' }, '--policy applies to a whole cluster'],
  ])('rejects %j', (flags, message) => expect(() => parse(flags)).toThrow(message));

  it('rejects --history with an invalid time or with --join', () => {
    expect(() => parse({ history: '1dya' })).toThrow(/^--history 1dya: allowed is a time .* 24h/);
    expect(() => parse({ history: '24h', join: '1' })).toThrow('--history applies to a whole cluster');
  });

  it('reports an invalid name and log level together', () => {
    expect(() => parse({ name: 'a b', logLevel: 'loud' })).toThrow(/^--name a b: .*\n--log-level LOUD: /);
  });
});
