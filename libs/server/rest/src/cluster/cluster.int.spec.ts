import { RestFixture } from '../testing/rest-fixture.js';

describe('stores and cluster over REST', () => {
  let rest: RestFixture;
  beforeAll(async () => {
    rest = await RestFixture.start();
  });
  afterAll(() => rest.stop());

  const get = async (path: string): Promise<unknown> => (await rest.fetch(`/api/v1/${path}`)).json();

  it('names the nodes that make the cluster unhealthy', async () => {
    expect(await get('cluster')).toMatchObject({
      health: {
        state: 'degraded',
        slow_nodes: ['s1'],
        down_nodes: ['s2'],
        lagging_replicas: [],
        split: false,
        busy_nodes: [{ id: 's1', work: 'sort', busy_ms: 1_200 }],
        sick_nodes: [{ id: 's1', cause: 'slow-disk', demoted: true, obstacle: '' }],
      },
    });
  });

  it('lists the stores', async () => {
    expect(await get('stores')).toEqual({
      stores: [
        {
          name: 'default',
          outage: 'unavailable',
          type: 'general',
          policy: 'sieve',
          eviction_scope: 'all',
          memory_limit_bytes: 1_000_000,
          default_ttl_ms: null,
          ttl_prefixes: [],
          idle_ttl_ms: null,
          max_ttl_ms: null,
          timestamps: false,
          replicas: 1,
          changes: 'off',
          engine: 'memory',
          max_disk_bytes: 0,
          history_ms: 0,
          max_history_bytes: 1_073_741_824,
          consistency: 'one',
          failover: 'available',
          conflicts: 'last-writer-wins',
          replica_staleness_ms: 0,
          durable: false,
          together: [],
          filter: { enabled: false, false_positive_rate: 0.01, near_staleness_ms: 0 },
        },
        expect.objectContaining({ name: 'sessions', default_ttl_ms: 60_000, idle_ttl_ms: 1_800_000 }),
      ],
    });
  });

  it('counts a store’s keys, by database if it has databases', async () => {
    for (const path of ['default/keys/a', 'default/keys/b', 'default/keys/a?database=3', 'sessions/keys/a']) {
      await rest.fetch(`/api/v1/stores/${path}`, { method: 'PUT', body: 'v' });
    }
    expect(await get('stores/default')).toMatchObject({ statistics: { keys: 3, databases: { 0: 2, 3: 1 } } });
    expect(await get('stores/sessions')).toMatchObject({ name: 'sessions', statistics: { keys: 1 } });
  });

  it('describes a store whose nodes are unreachable', async () => {
    rest.gateway.failures.push('CLUSTERDOWN The cluster is down');
    expect(await get('stores/sessions')).toMatchObject({ statistics: null, statistics_error: 'The cluster is down' });
  });

  it('describes the cluster', async () => {
    expect(await get('cluster')).toMatchObject({
      id: 'c1',
      mode: 'cluster',
      coordinators: 'ok',
      leader: { id: 'c1', host: '127.0.0.1', raft_id: 5, term: 2, leaderless_since: null },
      table_version: 7,
      epoch: 3,
      refused_stores: ['sessions'],
      rebalance_stopped: true,
      partitions: { total: 4, served: 2, unserved: 2, moving: 1, under_replicated: 1, changing_owners: 1 },
      copies: { wanted: 1, possible: 1, shortage: null },
      nodes: [
        { id: 'gw-1', role: 'gateway', self: true, address: { host: '127.0.0.1', resp_port: 6379, http_port: null } },
        {
          id: 's1',
          role: 'storage-node',
          state: 'up',
          partitions: 3,
          copies: 3,
          self: false,
          zone: 'a',
          weight: 1,
          version: '0.1.0',
          capacity_bytes: 1_000,
          capabilities: ['zstd'],
        },
        { id: 's2', state: 'down', held_back_ms: 9_000 },
      ],
      absent: ['s3'],
    });
  });

  it('shows only the table’s data for nodes that have sent no heartbeat', async () => {
    const { nodes } = (await get('cluster')) as { nodes: object[] };
    expect(nodes[2]).toMatchObject({ id: 's2', state: 'down', partitions: 1 });
    expect(nodes[2]).not.toHaveProperty('capabilities');
  });

  it('lists the partitions', async () => {
    expect(await get('cluster/partitions')).toMatchObject({
      table_version: 7,
      partitions: [
        { partition: 0, epoch: 3, primary: 's1', owners: ['s1'], outgoing: [], moving_to: null, replaces: null },
        { partition: 1, primary: 's1', owners: ['s2', 's1'], outgoing: ['s2'] },
        { partition: 2, moving_to: 's2', replaces: 's1' },
        { partition: 3, primary: null, owners: ['s2'] },
      ],
    });
  });

  it('reports how evenly the partitions are distributed', async () => {
    const common = { zone: 'a', weight: 1, share: 2 };
    expect(await get('cluster/ring')).toEqual({
      table_version: 7,
      partitions: 4,
      copies: 5,
      unowned: 0,
      load_factor: 1.5,
      standard_deviation: Math.SQRT1_2,
      max_deviation: 0.5,
      primary_load_factor: 1.5,
      max_primary_deviation: 0.5,
      moves: { active: 1, pending: 1 },
      nodes: [
        {
          ...{ ...common, id: 's1', state: 'up', partitions: 3, primaries: 3 },
          ...{ deviation: 0.5, primary_deviation: 0.5, moves_pending: 1 },
        },
        {
          ...{ ...common, id: 's2', state: 'down', partitions: 2, primaries: 1 },
          ...{ deviation: 0, primary_deviation: -0.5, moves_pending: 2 },
        },
      ],
    });
  });

  it('replies LOADING before it has a table, because it does not know the users', async () => {
    const { routing } = rest.gateway;
    rest.gateway.routing = undefined;
    const paths = ['cluster', 'cluster/partitions', 'cluster/ring', 'stores/unknown-as-yet', 'config', 'session'];
    const responses = await Promise.all([
      ...paths.map((path) => rest.fetch(`/api/v1/${path}`)),
      rest.fetch('/upstash/publish/news/x', { headers: { authorization: 'Bearer team:pw' } }),
    ]);
    rest.gateway.routing = routing;
    for (const response of responses) {
      expect([response.status, response.headers.get('retry-after')]).toEqual([503, '1']);
      expect(await response.text()).toContain('LOADING');
    }
  });

  it('sends security headers and does not name its framework', async () => {
    const { headers } = await rest.fetch('/api/v1/stores');
    expect(headers.get('x-content-type-options')).toBe('nosniff');
    expect(headers.get('content-security-policy')).toContain("default-src 'self'");
    expect(headers.get('strict-transport-security')).toBeNull();
    expect(headers.get('x-powered-by')).toBeNull();
  });
});
