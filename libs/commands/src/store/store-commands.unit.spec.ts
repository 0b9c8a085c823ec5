import {
  alteredStore,
  storeFaults,
  storeFromPreset,
  type ClusterChange,
  type StoreDefinition,
} from '#libs/control/cluster';
import { decodeReply, RespError } from '#libs/protocol/resp';
import { latin1Bytes } from '#libs/foundation/kernel';
import { decoded } from '../testing/decoded.js';
import { GatewayBench, gatewayNode } from '../testing/gateway-bench.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { STORE_VALUE_NAMES, type StoreReport, type StoreValues } from './store-report.js';
import { summariesOf } from './store-summary.js';

const MIB = 1024 * 1024;
const OK = '+OK\r\n';

let bench: GatewayBench;
beforeEach(() => {
  bench = new GatewayBench();
});

function definitionOf([change]: readonly ClusterChange[]): StoreDefinition {
  if (change?.type !== 'CreateStore') throw new Error('no store was created');
  return change.definition;
}

/** Parses a flat reply of names and values. */
function fieldsOf(reply: string): Map<unknown, unknown> {
  const flat = decoded(reply) as unknown[];
  return new Map(Array.from({ length: flat.length / 2 }, (_, i) => [flat[2 * i], flat[2 * i + 1]]));
}

describe('STORE CREATE', () => {
  it('keeps acknowledged writes, and evicts only if a type is given', () => {
    const safe = { consistency: 'quorum', failover: 'safe' };
    expect(bench.run('STORE CREATE plain')).toBe(OK);
    expect(definitionOf(bench.changes)).toEqual(
      storeFromPreset('general', { name: 'plain', policy: 'noeviction', ...safe, together: ['bull:'] }),
    );
    bench.changes.length = 0;
    expect(bench.run('STORE CREATE web TYPE session')).toBe(OK);
    expect(definitionOf(bench.changes)).toEqual(
      storeFromPreset('session', { name: 'web', ...safe, together: ['bull:'] }),
    );
  });

  it('reads every option, in any order and case', () => {
    const line =
      'store create web ttl 5 type SESSION maxmemory 100mb ttlprefix a: 60000 TTLPREFIX b: 0 idle 7 maxttl 9 timestamps YES replicas 3 consistency ALL changes KEYS filter 0.001';
    expect(bench.run(line)).toBe(OK);
    const definition = definitionOf(bench.changes);
    expect(definition).toEqual(
      storeFromPreset('session', {
        name: 'web',
        memoryLimitBytes: 100 * MIB,
        defaultTtlMs: 5,
        ttlPrefixes: [
          { prefix: 'a:', ttlMs: 60_000 },
          { prefix: 'b:', ttlMs: 0 },
        ],
        idleTtlMs: 7,
        maxTtlMs: 9,
        timestamps: true,
        replicas: 3,
        changes: 'keys',
        consistency: 'all',
        together: ['bull:'],
        filter: { enabled: true, falsePositiveRate: 0.001, nearStalenessMs: 0 },
      }),
    );
    expect(storeFaults(definition)).toEqual([]);
  });

  it('defaults to the replication factor of the cluster', () => {
    bench.storeDefaults = { ...bench.storeDefaults, replicas: 2 };
    bench.run('STORE CREATE s');
    bench.run('STORE CREATE t REPLICAS 1');
    bench.run('STORE CREATE u ENGINE tiered');
    expect(bench.changes).toMatchObject([2, 1, 1].map((replicas) => ({ definition: { replicas } })));
  });

  it.each([
    ['POLICY lru', { policy: 'lru', evictionScope: 'all' }],
    ['POLICY Volatile-LRU', { policy: 'lru', evictionScope: 'volatile' }],
    ['POLICY allkeys-lfu', { policy: 'w-tinylfu', evictionScope: 'all' }],
    ['POLICY ttl-only', { policy: 'ttl-only', evictionScope: 'volatile' }],
    ['POLICY s3-fifo SCOPE volatile', { policy: 's3-fifo', evictionScope: 'volatile' }],
    ['POLICY noeviction', { policy: 'noeviction', evictionScope: 'all' }],
    ['MAXMEMORY 1GB', { memoryLimitBytes: 1024 * MIB }],
    ['MAXMEMORY 2m', { memoryLimitBytes: 2_000_000 }],
    ['MAXMEMORY 1048576', { memoryLimitBytes: MIB }],
    ['MAXMEMORY 1.5gb', { memoryLimitBytes: 1536 * MIB }],
    ['POLICY volatile-lru SCOPE volatile', { policy: 'lru', evictionScope: 'volatile' }],
    ['TIMESTAMPS no', { timestamps: false }],
    ['CHANGES values', { changes: 'values' }],
    ['CONSISTENCY quorum', { consistency: 'quorum', failover: 'safe' }],
    ['REPLICA-STALENESS-MS 500', { replicaStalenessMs: 500 }],
    ['CONSISTENCY one FAILOVER Safe', { consistency: 'one', failover: 'safe' }],
    ['FILTER OFF', { filter: { enabled: false, falsePositiveRate: 0.01, nearStalenessMs: 0 } }],
    ['FILTER on', { filter: { enabled: true, falsePositiveRate: 0.01, nearStalenessMs: 0 } }],
    [
      'FILTER 0.02 NEAR-FILTER-STALENESS-MS 500',
      { filter: { enabled: true, falsePositiveRate: 0.02, nearStalenessMs: 500 } },
    ],
    ['NEAR-FILTER-STALENESS-MS 0', { filter: { enabled: false, falsePositiveRate: 0.01, nearStalenessMs: 0 } }],
  ])('understands %s', (options, expected) => {
    expect(bench.run(`STORE CREATE s ${options}`)).toBe(OK);
    expect(definitionOf(bench.changes)).toMatchObject(expected);
  });

  it.each([
    ['SIZE 1', /unknown option 'SIZE'; use TYPE, MAXMEMORY, .* FILTER/],
    ['TYPE', /TYPE: its value is missing/],
    ['TTLPREFIX a:', /TTLPREFIX: its value is missing/],
    ['POLICY volatile-lru SCOPE all', /SCOPE 'all': use volatile, as the policy volatile-lru says/],
    ['SCOPE all POLICY ttl-only', /SCOPE 'all': use volatile, as the policy ttl-only says/],
    ['TTL 5 MAXMEMORY 1mb ttl 6', /TTL: is given twice/],
  ])('refuses %s and says what is allowed', (options, reason) => {
    expect(bench.run(`STORE CREATE s ${options}`)).toMatch(reason);
    expect(bench.changes).toEqual([]);
  });

  it('refuses too many options', () => {
    expect(bench.run(`STORE CREATE s ${'TTLPREFIX a 1 '.repeat(65)}`)).toMatch(/^-ERR STORE CREATE/);
  });

  it.each([
    ['exists', '-ERR there'],
    ['unavailable', '-CLUSTERDOWN there'],
    ['timeout', '-TIMEOUT there'],
  ] as const)('reports %s', (code, prefix) => {
    bench.outcome = { ok: false, code, reason: 'there is a reason' };
    expect(bench.run('STORE CREATE s')).toBe(`${prefix} is a reason\r\n`);
  });
});

describe('STORE ALTER and STORE DROP', () => {
  it('change only the given options', () => {
    expect(bench.run('STORE ALTER sessions MAXMEMORY 5mb TTLPREFIX a: 5 TTLPREFIX b: OFF FILTER OFF')).toBe(OK);
    const changes = {
      memoryLimitBytes: 5 * MIB,
      ttlPrefixChanges: [
        { prefix: 'a:', ttlMs: 5 },
        { prefix: 'b:', ttlMs: undefined },
      ],
      filter: { enabled: false },
    };
    expect(bench.changes).toEqual([{ type: 'AlterStore', name: 'sessions', changes }]);
    const before = storeFromPreset('session', { name: 'sessions', ttlPrefixes: [{ prefix: 'b:', ttlMs: 1 }] });
    expect(alteredStore(before, changes)).toEqual({
      ...before,
      memoryLimitBytes: 5 * MIB,
      ttlPrefixes: [{ prefix: 'a:', ttlMs: 5 }],
    });
  });

  it('drop by name', () => {
    expect(bench.run('STORE DROP sessions')).toBe(OK);
    expect(bench.changes).toEqual([{ type: 'DropStore', name: 'sessions' }]);
    expect(bench.run('STORE ALTER sessions TTL')).toMatch(/wrong number of arguments/);
  });
});

describe('filters', () => {
  it('are enabled and configured by their own commands', () => {
    bench.run('HFILTER sessions enable');
    bench.run('HFILTER sessions DISABLE');
    bench.run('HSET_FILTER sessions false_positive_rate 0.001');
    bench.run('HSET_FILTER sessions enabled on');
    bench.run('HSET_FILTER sessions enabled no');
    const filters = bench.changes.map((change) => change.type === 'AlterStore' && change.changes.filter);
    expect(filters).toEqual([
      { enabled: true },
      { enabled: false },
      { falsePositiveRate: 0.001 },
      { enabled: true },
      { enabled: false },
    ]);
  });

  it('refuse unknown arguments', () => {
    expect(bench.run('HFILTER sessions maybe')).toMatch(/use enable or disable/);
    expect(bench.run('HSET_FILTER sessions size 3')).toMatch(/use enabled, false_positive_rate or near_staleness_ms/);
    expect(bench.run('HSET_FILTER sessions near-staleness-ms soon')).toMatch(/'soon': use 0 \(off\) or 100 to/);
    expect(bench.run('HSET_FILTER sessions false_positive_rate low')).toMatch(/'low': use 0.0001 to 0.1/);
    expect(bench.run('HSET_FILTER sessions false_positive_rate 0.5')).toMatch(/'0.5': use 0.0001 to 0.1/);
    expect(bench.run('HSET_FILTER sessions enabled 7')).toMatch(/use on or off/);
    expect(bench.run('HGET_FILTER nothing')).toMatch(/no store "nothing"; stores: default, sessions/);
  });

  it('show their settings, and their statistics over all nodes', () => {
    nodes(
      [
        report('sessions', {
          filter_shards: 4,
          filter_built_permille: 4_000,
          filter_ready_shards: 4,
          filter_items: 10,
        }),
      ],
      [
        report('sessions', {
          filter_shards: 4,
          filter_built_permille: 2_500,
          filter_ready_shards: 2,
          filter_rate_ppm: 600,
          filter_items: 5,
          filter_lookups: 7,
          filter_absent: 6,
        }),
      ],
    );
    bench.nearFigures = { hits: 3, copies: 4, bytes: 500, refreshes: 9 };
    const near = { near_filter_hits: 3, near_filter_copies: 4, near_filter_bytes: 500, near_filter_refreshes: 9 };
    expect(Object.fromEntries(fieldsOf(bench.run('HGET_FILTER sessions')))).toEqual({
      filter_enabled: 0,
      filter_false_positive_rate: '0.01',
      filter_near_staleness_ms: 0,
      filter_progress: '0.8125',
      filter_items: 15,
      filter_bytes: 0,
      filter_refused_shards: 0,
      filter_estimated_rate: '0.000100',
      filter_lookups: 7,
      filter_absent: 6,
      filter_false_positives: 0,
      filter_bypassed: 0,
      ...near,
    });
    bench.value = new RespError('CLUSTERDOWN The cluster is down');
    expect(Object.fromEntries(fieldsOf(bench.run('HGET_FILTER sessions')))).toEqual({
      filter_enabled: 0,
      filter_false_positive_rate: '0.01',
      filter_near_staleness_ms: 0,
      statistics_error: 'CLUSTERDOWN The cluster is down',
      ...near,
    });
  });
});

const NO_VALUES = Object.fromEntries(STORE_VALUE_NAMES.map((name) => [name, 0])) as Record<keyof StoreValues, number>;

function report(name: string, values: Partial<StoreValues>, latencyCounts: number[] = []): StoreReport {
  return { name, values: { ...NO_VALUES, ...values }, latencyCounts };
}

/** Sets the combined reply of storage nodes with these reports. One node appears twice. */
function nodes(...reports: StoreReport[][]): void {
  const storage = new StorageBench();
  const replies = reports.map((each, i) => {
    storage.storeReports = each;
    return storage.run('HC.STOREREPORT').replace('storage-1', `storage-${i + 1}`);
  });
  bench.value = decodeReply(latin1Bytes(`*${replies.length + 1}\r\n${replies.join('')}${replies[0]}`));
}

describe('statistics', () => {
  it('are summed over the nodes, counting each node once', () => {
    nodes(
      [report('sessions', { items: 3, hits: 6, misses: 1, pressure: 2, evicted_limit: 2 }, [0, 98, 1, 1])],
      [report('sessions', { items: 4, hits: 0, misses: 1, pressure: 1, evicted_node: 1 }, [0, 100, 0, 0])],
    );
    const fields = fieldsOf(bench.run('HSTATS sessions'));
    expect(bench.commands).toEqual(['HC.STOREREPORT sessions']);
    expect(Object.fromEntries(fields)).toMatchObject({
      store: 'sessions',
      replicas: 1,
      nodes: 2,
      items: 7,
      hits: 6,
      misses: 2,
      hit_ratio: '0.7500',
      evicted: 3,
      health: 'pressure',
      pressure: 'evicting',
      latency_p50_us: '1',
      latency_p999_us: '4',
    });
  });

  it('appear together with the definition in STORE INFO', () => {
    nodes([report('sessions', { items: 3 })]);
    const fields = Object.fromEntries(fieldsOf(bench.run('STORE INFO sessions')));
    expect(fields).toMatchObject({ id: 1, name: 'sessions', policy: 'session', idle_ttl_ms: 1_800_000, items: 3 });
  });

  it.each([
    ['STORE INFO', 'history_bytes'],
    ['HSTATS', 'near_filter_refreshes'],
  ])('end with the history, compression and hot reads in %s, after %s', (command, previous) => {
    const common = {
      history_lost_shards: 1,
      history_damaged_shards: 2,
      history_awaited_shards: 3,
      history_repairs: 4,
      history_lag_bytes: 50,
      history_needed_bytes: 60,
      history_limit_bytes: 240,
      history_failing_nodes: 1,
      history_disk_bytes: 100,
      history_file_repairs: 2,
      compressed_items: 5,
      compression_saved_bytes: 700,
      compression_renewing_nodes: 1,
      hot_reads: 5,
      lease_waits: 2,
      lease_wait_us: 300,
    };
    const own = [
      { history_cut_ms: 5_000, history_lost_ms: 900, history_loss_code: 7 },
      { history_cut_ms: 7_000, history_lost_ms: 800, history_loss_code: 2 },
      { history_suspended_nodes: 1 },
    ];
    nodes(...own.map((values) => [report('sessions', { ...common, ...values })]));
    const fields = [...fieldsOf(bench.run(`${command} sessions`))];
    expect(fields.slice(fields.findIndex(([name]) => name === previous))).toEqual([
      [previous, 0],
      ['history_cut_ms', 7_000],
      ['history_lost_shards', 3],
      ['history_lost_ms', 900],
      ['history_loss_cause', 'damaged'],
      ['history_damaged_shards', 6],
      ['history_awaited_shards', 9],
      ['history_repairs', 12],
      ['history_lag_bytes', 50],
      ['history_needed_bytes', 60],
      ['history_limit_bytes', 240],
      ['history_failing_nodes', 3],
      ['history_suspended_nodes', 1],
      ['history_disk_bytes', 300],
      ['history_file_repairs', 6],
      ['compressed_items', 15],
      ['compression_saved_bytes', 2_100],
      ['compression_renewing_nodes', 3],
      ['hot_reads', 15],
      ['lease_waits', 6],
      ['lease_wait_us', 900],
    ]);
  });

  it('tolerate nodes of other releases, which report fewer or more values', () => {
    const node = (id: string, ...values: (string | number)[]) => [id, [['sessions', values, []]]];
    bench.value = [node('older', 'items', 1), node('newer', 'unknown', 9, 'items', 2)];
    const fields = Object.fromEntries(fieldsOf(bench.run('STORE INFO sessions')));
    expect(fields).toMatchObject({
      nodes: 2,
      items: 3,
      history_cut_ms: 0,
      history_lost_ms: 0,
      history_loss_cause: 'none',
    });
    expect(fields).not.toHaveProperty('unknown');
  });

  it('are replaced by the reason if the nodes are unreachable', () => {
    bench.value = new RespError('CLUSTERDOWN The cluster is down');
    expect(bench.run('HSTATS sessions')).toBe('-CLUSTERDOWN The cluster is down\r\n');
    const fields = Object.fromEntries(fieldsOf(bench.run('STORE INFO sessions')));
    expect(fields).toMatchObject({ name: 'sessions', statistics_error: 'CLUSTERDOWN The cluster is down' });
    expect(Object.fromEntries(fieldsOf(bench.run('CLUSTER_INFO')))).toMatchObject({ stores: 2, gateways: 1 });
    expect(bench.run('HSTATS nothing')).toMatch(/no store "nothing"/);
  });

  it('of all stores make up the overview', () => {
    nodes(
      [report('default', { items: 1, hits: 1 }), report('sessions', { items: 2, misses: 3 })],
      [report('default', { items: 10, used_bytes: 5, limit_bytes: 7 })],
    );
    expect(Object.fromEntries(fieldsOf(bench.run('CLUSTER_INFO')))).toMatchObject({
      state: 'ok',
      items: 13,
      used_bytes: 5,
      limit_bytes: 7,
      hit_ratio: '0.2500',
      items_by_store: ['default', 11, 'sessions', 2],
    });
  });

  it('come with the members that are up, although without a leader the table does not record failures', () => {
    const members = ['c1', 'c2', 's1'].map((id) =>
      gatewayNode(id, { role: id === 's1' ? 'storage-node' : 'coordinator' }),
    );
    bench.nodes = [...bench.nodes, ...members];
    bench.silent = ['c1', 's1'];
    const overview = (): unknown => Object.fromEntries(fieldsOf(bench.run('CLUSTER_INFO')));
    expect(overview()).toMatchObject({ coordinators: 2, coordinators_up: 1, storage_nodes: 1, storage_nodes_up: 0 });
    bench.leader = { nodeId: 'c2', host: '10.0.0.2', raftId: 4, term: 7 };
    expect(overview()).toMatchObject({ coordinators_up: 2, storage_nodes_up: 1 });
  });

  it('do not count a gateway that stopped gracefully as missing', () => {
    const gone = [true, false].map((hasLeft) => gatewayNode(`g-${hasLeft}`, { state: 'down', hasLeft }));
    bench.nodes = [...bench.nodes, ...gone];
    expect(Object.fromEntries(fieldsOf(bench.run('CLUSTER_INFO')))).toMatchObject({ gateways: 2, gateways_up: 1 });
  });

  it('are empty if a reply is malformed', () => {
    expect(summariesOf(null).size).toBe(0);
    expect(summariesOf([[1, 2], 'x', [['n'], [['s']]]]).get('s')?.nodes).toBeUndefined();
  });
});

describe('listings', () => {
  it('show the stores, the policies and the help', () => {
    const stores = decoded(bench.run('STORE LIST')) as unknown[][];
    expect(stores.map(([, name]) => name)).toEqual(['default', 'sessions']);
    const policies = (decoded(bench.run('STORE POLICIES')) as unknown[][]).map(([, name]) => name);
    expect(policies).toEqual(expect.arrayContaining(['sieve', 'ttl-only', 'noeviction']));
    expect(bench.run('STORE HELP')).toMatch(/CREATE <name>/);
  });
});
