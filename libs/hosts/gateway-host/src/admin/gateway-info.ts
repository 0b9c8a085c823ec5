import type { RuntimeSettings, ServerInfo } from '#libs/commands';
import {
  decodeHeartbeat,
  DEFAULT_STORE_ID,
  type MemberStats,
  type StoreStats,
  type TableStore,
} from '#libs/control/cluster';
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { GatewayClusterView } from './gateway-cluster-view.js';
import type { GatewayOptions } from '../context/options.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { GatewayStatistics } from '../context/statistics.js';

type Rows = readonly (readonly [field: string, value: string])[];

/** The statistics of a node expire after this time without a heartbeat. */
const STATS_VALID_MS = 10_000;
/** Expired statistics are removed once more than this many nodes are tracked. */
const KEPT_NODES = 64;

/**
 * The sections of INFO. Figures from storage nodes (keys, memory, hits) come from their latest heartbeats, so they can
 * be one heartbeat interval old.
 */
export class GatewayInfo implements ServerInfo {
  readonly sections = [
    'server',
    'clients',
    'memory',
    'persistence',
    'stats',
    'replication',
    'cpu',
    'cluster',
    'keyspace',
    'hypercache',
  ];
  readonly defaultSections = this.sections;
  private readonly storage = new Map<string, { readonly stats: MemberStats; readonly atMs: number }>();
  private readonly startedAtMs: number;

  constructor(
    private readonly options: GatewayOptions,
    private readonly statistics: GatewayStatistics,
    private readonly view: GatewayClusterView,
    private readonly settings: Pick<RuntimeSettings, 'all'>,
    private readonly clock: Clock,
    private readonly inFlight: () => number,
    private readonly stores: () => readonly TableStore[],
    private readonly listeners: PubSub['listeners'],
  ) {
    this.startedAtMs = clock.monotonicMs();
  }

  onHeartbeat(bytes: Uint8Array): void {
    const heartbeat = decodeHeartbeat(bytes);
    const { nodeId, role, stats } = heartbeat;
    this.view.onHeartbeat(heartbeat);
    if (role !== 'storage-node') return;
    const atMs = this.clock.monotonicMs();
    this.storage.set(nodeId, { stats, atMs });
    if (this.storage.size <= KEPT_NODES) return;
    for (const [id, known] of this.storage) if (atMs - known.atMs >= STATS_VALID_MS) this.storage.delete(id);
  }

  /** Zeroes the cached counters after the storage nodes have reset theirs. The next heartbeats replace them. */
  resetCounters(): void {
    for (const [id, { stats, atMs }] of this.storage) {
      this.storage.set(id, { stats: { ...stats, hits: 0, misses: 0, expired: 0, evicted: 0 }, atMs });
    }
  }

  render(section: string): Rows {
    switch (section) {
      case 'server':
        return this.server();
      case 'clients':
        return [
          ['connected_clients', String(this.statistics.connectionsOpen)],
          ['maxclients', String(this.options.maxClients)],
          ['blocked_clients', '0'],
        ];
      case 'memory':
        return this.memory();
      case 'persistence':
        return this.persistence();
      case 'stats':
        return this.stats();
      case 'replication':
        return [
          ['role', 'master'],
          ['connected_slaves', '0'],
        ];
      case 'cpu':
        return [['storage_cpu_ms', String(this.sum((stats) => stats.cpuMs))]];
      case 'cluster':
        return [['cluster_enabled', this.options.mode === 'cluster' ? '1' : '0']];
      case 'keyspace':
        return this.keyspace();
      case 'hypercache':
        return this.hypercache();
      default:
        return [];
    }
  }

  private server(): Rows {
    const uptimeSeconds = Math.floor((this.clock.monotonicMs() - this.startedAtMs) / 1000);
    return [
      ['redis_version', this.options.redisVersion],
      ['redis_mode', this.options.mode],
      ['hypercache_version', this.options.softwareVersion],
      ['run_id', this.view.self.redisId],
      ['node_id', this.options.nodeId],
      ['tcp_port', String(this.options.advertise.respPort)],
      ['uptime_in_seconds', String(uptimeSeconds)],
      ['uptime_in_days', String(Math.floor(uptimeSeconds / 86_400))],
    ];
  }

  private memory(): Rows {
    const usedBytes = this.sum((stats) => stats.usedBytes);
    // These fields describe the default store, like all Redis parameter names.
    const settings = this.settings.all();
    return [
      ['used_memory', String(usedBytes)],
      ['used_memory_human', `${(usedBytes / 1024 / 1024).toFixed(2)}M`],
      ['maxmemory', settings.get('maxmemory') ?? '0'],
      ['maxmemory_policy', settings.get('maxmemory-policy') ?? 'noeviction'],
      ['storage_memory_limit', String(this.sum((stats) => stats.limitBytes))],
      ['used_memory_rss', String(this.sum((stats) => stats.rssBytes))],
      ...this.stores().map(({ id, name }): [string, string] => [
        `used_memory_store_${name}`,
        String(this.sum((stats) => ofStore(stats, id)?.usedBytes ?? 0)),
      ]),
    ];
  }

  private persistence(): Rows {
    const isKept = this.settings.all().get('appendonly') === 'yes';
    const refusing = this.sum(({ logRefuses }) => Number(logRefuses));
    return [
      ['loading', '0'],
      ['aof_enabled', isKept ? '1' : '0'],
      ['aof_last_write_status', refusing === 0 ? 'ok' : 'err'],
    ];
  }

  private stats(): Rows {
    return [
      ['total_connections_received', String(this.statistics.connectionsOpened)],
      ['total_commands_processed', String(this.statistics.totalRequests())],
      ['total_net_input_bytes', String(this.statistics.bytesIn)],
      ['total_net_output_bytes', String(this.statistics.bytesOut)],
      ['rejected_connections', String(this.statistics.connectionsRefused)],
      ['expired_keys', String(this.sum((stats) => stats.expired))],
      ['evicted_keys', String(this.sum((stats) => stats.evicted))],
      ['keyspace_hits', String(this.sum((stats) => stats.hits))],
      ['keyspace_misses', String(this.sum((stats) => stats.misses))],
      ['pubsub_channels', String(this.listeners.channels.size)],
      ['pubsub_patterns', String(this.listeners.patterns.size)],
      ['pubsubshard_channels', String(this.listeners.shardChannels.size)],
    ];
  }

  private keyspace(): Rows {
    const rows: [string, string][] = [];
    const [all, expiring] = this.keysOf(DEFAULT_STORE_ID);
    for (let database = 0; database < DATABASE_COUNT; database++) {
      const keys = this.sum((stats) => stats.databaseKeys[database] ?? 0);
      // Expirations are counted per store, so each database gets a share in proportion to its keys. This is exact if
      // one database holds all keys.
      const expires = Math.min(keys, Math.round((expiring * keys) / Math.max(1, all)));
      if (keys > 0) rows.push([`db${database}`, keyspaceText(keys, expires)]);
    }
    for (const { id, name } of this.stores()) {
      const [keys, expires] = this.keysOf(id);
      if (id !== DEFAULT_STORE_ID && keys > 0) rows.push([`store_${name}`, keyspaceText(keys, expires)]);
    }
    return rows;
  }

  private keysOf(storeId: number): [keys: number, expiring: number] {
    return [
      this.sum((stats) => ofStore(stats, storeId)?.keys ?? 0),
      this.sum((stats) => ofStore(stats, storeId)?.expiringKeys ?? 0),
    ];
  }

  private hypercache(): Rows {
    return [
      ['cluster_name', this.options.cluster],
      ['cluster_id', this.view.clusterId],
      ['table_version', String(this.view.tableVersion)],
      ['operations_in_flight', String(this.inFlight())],
      ['operations_retried', String(this.statistics.retries)],
      ['operations_timed_out', String(this.statistics.timeouts)],
      ['storage_nodes', String(this.view.nodes.filter((node) => node.role === 'storage-node').length)],
      ['absent_members', this.view.absent.map(({ id }) => id).join(',')],
      ['gateways', String(this.view.nodes.filter((node) => node.role === 'gateway').length)],
    ];
  }

  private sum(pick: (stats: MemberStats) => number): number {
    const nowMs = this.clock.monotonicMs();
    let total = 0;
    for (const { stats, atMs } of this.storage.values()) if (nowMs - atMs < STATS_VALID_MS) total += pick(stats);
    return total;
  }
}

function ofStore(stats: MemberStats, storeId: number): StoreStats | undefined {
  return stats.stores.find((store) => store.storeId === storeId);
}

function keyspaceText(keys: number, expires: number): string {
  return `keys=${keys},expires=${expires},avg_ttl=0`;
}
