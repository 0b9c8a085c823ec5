// Stores with TOGETHER prefixes, through a gateway and three storage nodes.
import { type Cluster, formed } from './whole-stack.support.spec.js';

const OK = '+OK\r\n';
const keysOf = (prefix: string, count = 40): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/** The number of entries in each partition of store 1 that has any. */
function filledPartitions(cluster: Cluster): number[] {
  return [...cluster.storage.values()].flatMap(({ host }) => {
    const store = host.stores.get(1)!;
    return Array.from({ length: 16 }, (_, partition) => store.count(partition)).filter((count) => count > 0);
  });
}

function withStore(options: string, isKept = false) {
  const cluster = formed({ isKept });
  const client = cluster.client();
  expect(client.call(`STORE CREATE s ${options}`, 'SELECT s')).toBe(OK + OK);
  return { cluster, client };
}

describe('a new store', () => {
  it('keeps bull: together, unless it has NOTOGETHER', () => {
    const counts = ['TTL 0', 'NOTOGETHER TTL 0'].map((options) => {
      const { cluster, client } = withStore(options);
      for (const key of keysOf('bull:')) client.call(['SET', key, key]);
      expect(client.call('STORE CREATE both NOTOGETHER TOGETHER a:')).toMatch(/^-ERR .*cannot be combined/);
      return filledPartitions(cluster).length;
    });
    expect(counts[0]).toBe(1);
    expect(counts[1]).toBeGreaterThan(8);
  });

  it('has its queues in another partition than most other stores', () => {
    const { cluster, client } = withStore('TTL 0');
    const ids = Array.from({ length: 12 }, (_, i) => i + 2);
    for (const id of ids) expect(client.call(`STORE CREATE team${id}`)).toBe(OK);
    const { routing } = [...cluster.gateways.values()][0];
    const partitions = ids.map((id) => routing.partitionOf(id, Buffer.from('bull:mail:wait'), 0, 14));
    expect(new Set(partitions).size).toBeGreaterThanOrEqual(6);
  });
});

describe('a store with TOGETHER prefixes', () => {
  it('keeps the keys of a prefix in one partition, and spreads other keys and other stores', () => {
    const { cluster, client } = withStore('TOGETHER job: TTL 0');
    for (const key of keysOf('job:')) client.call(['SET', key, key]);
    expect(filledPartitions(cluster)).toEqual([40]);
    const mixed = [...keysOf('job:'), ...keysOf('other:')];
    expect(client.call(['MSET', ...mixed.flatMap((key) => [key, key])])).toBe(OK);
    expect(filledPartitions(cluster).length).toBeGreaterThan(8);
    for (const key of mixed) expect(client.call(['GET', key])).toContain(key);
    expect(client.call('SELECT 0', ['MSET', ...mixed.flatMap((key) => [key, 'v'])], ['EXISTS', ...mixed])).toBe(
      `${OK}${OK}:80\r\n`,
    );
    expect(client.call('SELECT s', ['DEL', ...mixed], 'DBSIZE')).toBe(`${OK}:80\r\n:0\r\n`);
  });

  it('serves blocking commands and the keys that SORT derives', () => {
    const { cluster, client } = withStore('TOGETHER job:');
    const worker = cluster.client();
    expect(worker.call('SELECT s', 'BLMOVE job:wait job:active LEFT LEFT 0')).toBe(OK);
    client.call('SET job:data:7 seven', 'RPUSH job:wait 7');
    cluster.advance(10);
    expect(worker.socket.take()).toBe('$1\r\n7\r\n');
    expect(client.call('SORT job:active GET job:data:*')).toBe('*1\r\n$5\r\nseven\r\n');
  });

  it('keeps its placement when storage nodes restart from their disks', () => {
    const { cluster, client } = withStore('TOGETHER job:', true);
    const keys = [...keysOf('job:'), ...keysOf('other:')];
    expect(client.call(['MSET', ...keys.flatMap((key) => [key, key])])).toBe(OK);
    cluster.advance(2000);
    for (const nodeId of ['s1', 's2', 's3']) {
      cluster.cutOff(nodeId, true);
      cluster.addStorage(nodeId);
    }
    cluster.advance(5000);
    expect(client.call(['EXISTS', ...keys])).toBe(':80\r\n');
  });

  it('is found by near filters', () => {
    const { cluster, client } = withStore('TOGETHER job: FILTER ON NEAR-FILTER-STALENESS-MS 100');
    for (const key of keysOf('job:')) client.call(['SET', key, key]);
    for (let round = 0; round < 3; round++) {
      cluster.advance(500);
      for (const key of keysOf('job:')) expect(client.call(['GET', key])).toContain(key);
      expect(client.call('GET job:absent')).toBe('$-1\r\n');
    }
    expect(client.call('HGET_FILTER s')).toMatch(/near_filter_hits\r\n:[1-9]/);
  });

  it('loads values from the disk tier', () => {
    const { cluster, client } = withStore('ENGINE tiered MAXMEMORY 1mb TOGETHER job:', true);
    const keys = keysOf('job:', 100);
    const run = (...words: string[]): string => {
      const reply = client.call(words);
      cluster.advance(20);
      return reply + client.socket.take();
    };
    for (const key of keys) expect(run('SET', key, key.padEnd(20_000, '.'))).toBe(OK);
    for (const key of keys) expect(run('GETRANGE', key, '0', '9')).toContain(`${key}.`);
    expect(run('HSTATS', 's')).toMatch(/disk_hits\r\n:[1-9]/);
  });

  it('shows its prefixes, refuses others beside another option, and leaves CLUSTER KEYSLOT as in Redis', () => {
    const { client } = withStore('TOGETHER a: b: TTL 5 TOGETHER ttl');
    const shown = '$8\r\ntogether\r\n*3\r\n$2\r\na:\r\n$2\r\nb:\r\n$3\r\nttl\r\n';
    for (const command of ['STORE LIST', 'STORE INFO s']) expect(client.call(command)).toContain(shown);
    expect(client.call('STORE ALTER s TOGETHER c: TTL 6')).toMatch(/^-ERR .*TOGETHER: moves keys/);
    expect(client.call('CLUSTER KEYSLOT a:1')).toBe(client.call('SELECT 0', 'CLUSTER KEYSLOT a:1').slice(OK.length));
  });
});
