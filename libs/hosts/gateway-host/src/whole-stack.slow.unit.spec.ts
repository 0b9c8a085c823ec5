import { storeFromPreset } from '#libs/control/cluster';
import { STORAGE_DEFAULTS } from '#libs/hosts/storage-host';
import { Cluster, formed, manyKeys } from './whole-stack.support.spec.js';

describe('a whole cluster', () => {
  it('forms, distributes the partitions, and serves every key from every gateway', () => {
    const cluster = formed();
    cluster.addGateway('g2');
    cluster.advance(1000);
    expect(cluster.shares.toSorted()).toEqual([5, 5, 6]);
    const [one, two] = [cluster.client('g1'), cluster.client('g2')];
    const keys = manyKeys(100);
    expect(one.call(...keys.map((key) => ['set', key, `v ${key}`]))).toBe('+OK\r\n'.repeat(100));
    expect(two.call(...keys.map((key) => ['get', key]))).toBe(
      keys.map((key) => `$${key.length + 2}\r\nv ${key}\r\n`).join(''),
    );
    expect(two.call('dbsize')).toBe(':100\r\n');
    expect(two.call(['mget', ...keys.toReversed()])).toBe(
      `*100\r\n${keys
        .toReversed()
        .map((key) => `$${key.length + 2}\r\nv ${key}\r\n`)
        .join('')}`,
    );
    expect(
      two
        .call('keys *')
        .split('\r\n')
        .filter((line) => line.startsWith('key:'))
        .toSorted(),
    ).toEqual(keys.toSorted());
    expect(one.call('cluster info')).toContain('cluster_state:ok');
    cluster.advance(1000);
    expect(one.call('info keyspace')).toContain('db0:keys=100,');
    expect(one.call('flushall')).toBe('+OK\r\n');
    expect(two.call('dbsize', 'randomkey')).toBe(':0\r\n$-1\r\n');
  });

  it('admits a node that turns persistence on, and from then on needs its data folder', () => {
    const cluster = formed();
    const restart = (): void => {
      cluster.stopStorage('s2');
      cluster.disks.delete('s2');
      cluster.addStorage('s2');
      cluster.advance(5_000);
    };
    cluster.isKept = true;
    restart();
    expect(cluster.client().call(...manyKeys(100).map((key) => ['set', key, '1']))).toBe('+OK\r\n'.repeat(100));
    restart();
    expect(cluster.storage.get('s2')!.host.member.whyNoMember).toContain('empty data folder');
  });

  it('iterates over all keys with SCAN', () => {
    const cluster = formed();
    const client = cluster.client();
    const keys = manyKeys(500);
    client.call(...keys.map((key) => ['set', key, '1']));
    const found = new Set<string>();
    let cursor = '0';
    let calls = 0;
    do {
      const [next, ...names] = client
        .call(`scan ${cursor} count 20`)
        .split('\r\n')
        .filter((line) => /^[^*$]/.test(line));
      for (const name of names) found.add(name);
      cursor = next;
      calls++;
    } while (cursor !== '0' && calls < 1000);
    expect([...found].toSorted()).toEqual(keys.toSorted());
    expect(
      client
        .call('scan 0 match key:7* count 1000')
        .match(/key:\d+/g)
        ?.every((name) => name.startsWith('key:7')),
    ).toBe(true);
  });

  it('finds every key of a sparse database with SCAN while a node joins and another fails', () => {
    const stores = [storeFromPreset('general', { name: 'default', replicas: 3 })];
    const cluster = formed({ partitionCount: 32, stores });
    const client = cluster.client();
    const keys = manyKeys(40);
    client.call(...keys.map((key) => ['set', key, '1']));
    const found = new Set<string>();
    let cursor = '0';
    for (let calls = 0; calls === 0 || cursor !== '0'; calls++) {
      if (calls === 1) cluster.addStorage('s4');
      if (calls === 4) cluster.cutOff('s2', true);
      let reply = client.call(`scan ${cursor} count 4`);
      for (let ms = 0; reply === '' && ms < 30_000; ms += 100) reply = (cluster.advance(100), client.socket.take());
      expect([reply[0], calls < 200]).toEqual([expect.stringMatching(/[*-]/), true]);
      if (reply[0] === '*') cursor = reply.split('\r\n')[2];
      for (const name of reply.match(/key:\d+/g) ?? []) found.add(name);
      cluster.advance(300);
    }
    expect([...found].toSorted()).toEqual(keys.toSorted());
  });

  it('keeps a pipeline on one key in order, and counts correctly', () => {
    const cluster = formed();
    const client = cluster.client();
    const commands = Array.from({ length: 200 }, () => 'incr counter');
    expect(client.call(...commands)).toBe(commands.map((_, i) => `:${i + 1}\r\n`).join(''));
  });

  it('moves partitions to a node that joins, without losing a write or failing a command', () => {
    const cluster = formed({ nodes: 2, partitionCount: 8 });
    const client = cluster.client();
    const keys = manyKeys(60);
    client.call(...keys.map((key) => ['set', key, '0']));
    cluster.addStorage('s3');
    let rounds = 0;
    for (; rounds < 400 && cluster.shares.some((share) => share < 2 || share > 3); rounds++) {
      for (const key of keys) client.post(`incr ${key}`);
      cluster.advance(20);
    }
    expect(cluster.shares.toSorted()).toEqual([2, 3, 3]);
    cluster.advance(3000);
    const text = client.socket.take();
    expect(text).not.toContain('-');
    expect(client.call(['mget', ...keys])).toBe(
      `*60\r\n${keys.map(() => `$${String(rounds).length}\r\n${rounds}\r\n`).join('')}`,
    );
  });

  it('transfers large values in parts, also during a move', () => {
    const cluster = formed({ nodes: 1, partitionCount: 4, maxPayloadBytes: 16 * 1024 });
    const client = cluster.client();
    const large = 'x'.repeat(300_000);
    const keys = manyKeys(8);
    expect(client.call(...keys.map((key) => ['set', key, large]))).toBe('+OK\r\n'.repeat(8));
    cluster.addStorage('s2');
    cluster.advance(10_000);
    expect(cluster.shares).toEqual([2, 2]);
    expect(client.call(...keys.map((key) => ['strlen', key]))).toBe(':300000\r\n'.repeat(8));
    expect(client.call(['getrange', keys[0], '0', '-1']).length).toBe(300_011);
  });

  it('serves other keys while a storage node is cut off, and its keys once it is back', () => {
    const cluster = formed();
    const client = cluster.client();
    const keys = manyKeys(90);
    client.call(...keys.map((key) => ['set', key, '1']));
    cluster.cutOff('s2', true);
    client.post(...keys.map((key) => ['get', key]));
    cluster.advance(10_000);
    const meanwhile = client.socket.take();
    expect(meanwhile.match(/^\$1\r$/gm)?.length).toBeGreaterThan(30);
    expect(meanwhile).toMatch(/^-/m);
    expect(client.call(...keys.map((key) => ['get', key]))).toMatch(/^-CLUSTERDOWN/m);
    cluster.cutOff('s2', false);
    cluster.advance(5000);
    expect(client.call(...keys.map((key) => ['get', key]))).toBe('$1\r\n1\r\n'.repeat(90));
  });

  it('lets the restarted process of a crashed storage node serve its partitions, empty', () => {
    const cluster = formed();
    const client = cluster.client();
    const keys = manyKeys(90);
    client.call(...keys.map((key) => ['set', key, '1']));
    cluster.cutOff('s2', true);
    cluster.addStorage('s2');
    cluster.advance(3000);
    const left = Number(client.call('dbsize').slice(1));
    expect(left).toBeGreaterThan(30);
    expect(left).toBeLessThan(90);
    expect(client.call(...keys.map((key) => ['set', key, '2']))).toBe('+OK\r\n'.repeat(90));
    expect(client.call('dbsize')).toBe(':90\r\n');
  });

  it('answers at once for the partitions of a storage node that has left', () => {
    const cluster = formed();
    const client = cluster.client();
    let isStopped = false;
    cluster.storage.get('s3')?.host.stop(() => (isStopped = true));
    cluster.network.settle();
    expect(isStopped).toBe(true);
    cluster.advance(100);
    const replies = client
      .call(...manyKeys(30).map((key) => ['set', key, '2']))
      .split('\r\n')
      .slice(0, -1);
    expect(replies).toHaveLength(30);
    expect(new Set(replies)).toEqual(new Set(['+OK', '-CLUSTERDOWN The cluster is down']));
    cluster.addStorage('s3');
    cluster.advance(1000);
    expect(client.call(...manyKeys(30).map((key) => ['set', key, '2']))).toBe('+OK\r\n'.repeat(30));
  });

  it('reports a store as unknown only once it knows the stores', () => {
    const cluster = formed();
    cluster.addGateway('g2');
    const { post, socket } = cluster.client('g2');
    post('SELECT orders');
    cluster.network.time.runTurn();
    expect(socket.take()).toMatch(/^-CLUSTERDOWN /);
    cluster.advance(1_000);
    expect(cluster.client('g2').call('SELECT orders')).toMatch(/^-ERR unknown store: there is no store "orders"/);
  });

  it('executes commands pipelined after a cluster change once the change has arrived', () => {
    const cluster = formed();
    const { post, socket, call } = cluster.client();
    post('STORE CREATE s1', 'SELECT s1', 'SET k x', 'CONFIG SET maxmemory 5mb', 'CONFIG GET maxmemory');
    cluster.advance(1_000);
    expect(socket.take()).toBe('+OK\r\n'.repeat(4) + '*2\r\n$9\r\nmaxmemory\r\n$7\r\n5242880\r\n');
    expect(call('GET k', 'SELECT default', 'GET k')).toBe('$1\r\nx\r\n+OK\r\n$-1\r\n');
  });

  it('executes commands pipelined after a change that is refused', () => {
    const cluster = formed();
    const { post, socket } = cluster.client();
    post('STORE DROP nowhere', 'STORE CREATE default', 'SET k x', 'GET k');
    cluster.advance(1_000);
    expect(socket.take()).toMatch(/^-[^\r]+\r\n-[^\r]+\r\n\+OK\r\n\$1\r\nx\r\n$/);
  });

  it('accepts every write to a new store that a storage node does not know yet', () => {
    const cluster = formed({ nodes: 1 });
    const { call, post, socket } = cluster.client();
    const control = cluster.storage.get('s1')?.buses[0];
    control?.setStatus('disconnected');
    post('STORE CREATE s1', 'SELECT s1');
    cluster.advance(50);
    expect(socket.take()).toBe('+OK\r\n+OK\r\n');
    const value = 'x'.repeat(1_000);
    post(...manyKeys(5_000).map((key) => ['set', key, value]));
    cluster.advance(STORAGE_DEFAULTS.parkMs + 50);
    expect(socket.take()).toBe('');
    control?.setStatus('connected');
    cluster.advance(1_000);
    expect(socket.take()).toBe('+OK\r\n'.repeat(5_000));
    expect(call('dbsize')).toBe(':5000\r\n');
  });

  it('is atomic over all keys in standalone mode', () => {
    const cluster = new Cluster({ nodes: 1 });
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(2000);
    const client = cluster.client();
    expect(client.call('mset a 1 b 2 c 3', 'rename a z', 'copy z y', 'msetnx p 1 q 2', 'mget a z y p q b c')).toBe(
      '+OK\r\n+OK\r\n:1\r\n:1\r\n*7\r\n$-1\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n2\r\n$1\r\n3\r\n',
    );
  });

  it('CONFIG RESETSTAT resets what every storage node counts', () => {
    const cluster = formed();
    const client = cluster.client();
    client.call(...manyKeys(50).map((key) => ['set', key, 'v']), ...manyKeys(60).map((key) => ['get', key]));
    const counted = (): readonly (number | undefined)[] => {
      const stores = [...cluster.storage.values()].map(({ host }) => host.stores.get(0)?.statistics);
      const sum = (pick: 'hits' | 'misses' | 'sets'): number =>
        stores.reduce((total, each) => total + (each?.[pick] ?? 0), 0);
      return [sum('hits'), sum('misses'), sum('sets')];
    };
    expect(counted()).toEqual([50, 10, 50]);
    cluster.advance(1_000);
    expect(client.call('info stats')).toContain('keyspace_hits:50\r\nkeyspace_misses:10');
    expect(client.call('config resetstat')).toBe('+OK\r\n');
    expect(counted()).toEqual([0, 0, 0]);
    expect(client.call('info stats')).toContain('keyspace_hits:0\r\nkeyspace_misses:0');
    cluster.advance(1_000);
    expect(client.call('info stats')).toContain('keyspace_hits:0\r\nkeyspace_misses:0');
  });
});

describe('users that are changed at run time', () => {
  it('are known to every gateway, and lose their connections once they are removed', () => {
    const cluster = formed();
    cluster.addGateway('g2');
    cluster.advance(1000);
    const [admin, other] = [cluster.client('g1'), cluster.client('g2')];
    expect(admin.call('acl setuser ann on >secret ~* +@all')).toBe('+OK\r\n');
    cluster.advance(500);
    expect(other.call('auth ann wrong')).toMatch(/^-WRONGPASS /);
    expect(other.call('auth ann secret', 'acl whoami')).toBe('+OK\r\n$3\r\nann\r\n');
    expect(admin.call('acl setuser default >pw')).toBe('+OK\r\n');
    cluster.advance(500);
    expect(admin.call('get a')).toBe('$-1\r\n');
    expect(cluster.client('g2').call('get a')).toMatch(/^-NOAUTH /);
    expect(cluster.client('g2').call('auth pw', 'get a')).toBe('+OK\r\n$-1\r\n');
    expect(admin.call('acl setuser ann off')).toBe('+OK\r\n');
    cluster.advance(500);
    expect(other.call('acl whoami')).toBe('$3\r\nann\r\n');
    expect(cluster.client('g2').call('auth ann secret')).toMatch(/^-WRONGPASS /);
    expect(admin.call('acl deluser ann')).toBe(':1\r\n');
    cluster.advance(500);
    expect(other.session.isClosed).toBe(true);
    expect(admin.call('client list')).toContain(' user=default ');
    expect(admin.call('client list')).not.toContain(' user=ann ');
  });
});
