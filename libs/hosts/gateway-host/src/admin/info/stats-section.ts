/** INFO stats. Connections, commands and traffic are those of this gateway; keys are those of the storage nodes. */
import type { SubscriptionKind } from '#libs/commands';
import type { MemberStats } from '#libs/control/cluster';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { StoreTraffic } from '../../context/store-traffic.js';
import type { PubSub } from '../../pubsub/pubsub.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { UserDirectory } from '../../sessions/user-directory.js';
import type { ScriptFigures } from './memory-section.js';
import { RecentRate } from './recent-rate.js';
import { figureOf, type OwnScope, ratio, type Rows, sumOf } from './rows.js';

export interface StatsSectionParts extends GatewayBase {
  readonly scripts: ScriptFigures;
  readonly listeners: PubSub['listeners'];
  readonly tracking: { readonly clientCount: number; readonly prefixCount: number };
  readonly users: UserDirectory;
  readonly hotReads: { readonly usedBytes: number };
  /** Returns the reads of missing keys that near filters have answered, in one store or in all. */
  filteredMisses(storeId: number | undefined): number;
}

type Totals = Pick<StoreTraffic, 'totalProcessed' | 'bytesIn' | 'bytesOut'>;
type Rates = Readonly<Record<'commands' | 'input' | 'output', RecentRate>>;

export class StatsSection {
  private rates = new WeakMap<Totals, Rates>();

  constructor(private readonly parts: StatsSectionParts) {}

  tick(nowMs: number): void {
    const { statistics } = this.parts;
    for (const totals of [statistics, ...statistics.traffic.confined.values()]) {
      const { commands, input, output } = this.ratesOf(totals);
      commands.tick(nowMs);
      input.tick(nowMs);
      output.tick(nowMs);
    }
  }

  resetRates(): void {
    this.rates = new WeakMap();
  }

  render(nodes: readonly MemberStats[], own: OwnScope | undefined): Rows {
    const { statistics, clock, commands, scripts, tracking, users, hotReads } = this.parts;
    const traffic = own?.traffic ?? statistics;
    const rates = this.ratesOf(traffic);
    const keys =
      own === undefined
        ? nodes
        : nodes.flatMap(({ stores }) => stores.find(({ storeId }) => storeId === own.storeId)?.counters ?? []);
    const listeners = own === undefined ? this.parts.listeners : subscribedNames(own.sessions());
    const nowMs = clock.monotonicMs();
    const sync = commands.byName('sync')?.id ?? 0;
    return [
      ['total_connections_received', traffic.connectionsOpened],
      ['total_commands_processed', traffic.totalProcessed()],
      ['instantaneous_ops_per_sec', Math.round(rates.commands.perSecond(nowMs))],
      ['total_net_input_bytes', traffic.bytesIn],
      ['total_net_output_bytes', traffic.bytesOut],
      ['instantaneous_input_kbps', ratio(rates.input.perSecond(nowMs), 1024)],
      ['instantaneous_output_kbps', ratio(rates.output.perSecond(nowMs), 1024)],
      ['rejected_connections', statistics.connectionsRefused],
      ['sync_full', statistics.requests[sync] - statistics.errors[sync]],
      // There is no PSYNC, no fork and no writable replica, and MIGRATE keeps no connection open.
      ['sync_partial_ok', 0],
      ['sync_partial_err', 0],
      ['latest_fork_usec', 0],
      ['total_forks', 0],
      ['slave_expires_tracked_keys', 0],
      ['migrate_cached_sockets', 0],
      ['expired_keys', sumOf(keys, ({ expired }) => expired)],
      ['expired_stale_perc', ratio(100 * figureOf(nodes, 'staleExpiries'), figureOf(nodes, 'sampledExpiries'))],
      ['expired_time_cap_reached_count', figureOf(nodes, 'cappedExpirySlices')],
      ['evicted_keys', sumOf(keys, ({ evicted }) => evicted)],
      ['evicted_scripts', scripts.cache.evictions],
      ['keyspace_hits', sumOf(keys, ({ hits }) => hits)],
      ['keyspace_misses', sumOf(keys, ({ misses }) => misses) + this.parts.filteredMisses(own?.storeId)],
      ['pubsub_channels', listeners.channels.size],
      ['pubsub_patterns', listeners.patterns.size],
      ['pubsubshard_channels', listeners.shardChannels.size],
      ['active_defrag_hits', figureOf(nodes, 'movedBlocks')],
      ['active_defrag_misses', figureOf(nodes, 'unmovedBlocks')],
      ['active_defrag_key_hits', figureOf(nodes, 'movedEntries')],
      ['active_defrag_key_misses', figureOf(nodes, 'unmovedEntries')],
      ['tracking_total_keys', sumOf(nodes, ({ details }) => details?.trackedKeys ?? 0)],
      ['tracking_total_items', sumOf(nodes, ({ details }) => details?.trackedItems ?? 0)],
      ['tracking_total_prefixes', tracking.prefixCount],
      ['total_error_replies', traffic.errorReplies.total],
      ['client_output_buffer_limit_disconnections', statistics.slowClientsClosed],
      ['acl_access_denied_auth', users.log.countOf('auth')],
      ['acl_access_denied_cmd', users.log.countOf('command')],
      ['acl_access_denied_key', users.log.countOf('key')],
      ['acl_access_denied_channel', users.log.countOf('channel')],
      ['acl_access_denied_db', users.log.countOf('database')],
      ['hot_reads', statistics.hotReads],
      ['hot_read_candidates', statistics.leasableReads],
      ['hot_read_ratio', ratio(statistics.hotReads, statistics.leasableReads)],
      ['hot_read_used_bytes', hotReads.usedBytes],
      ['lease_waits', figureOf(nodes, 'leaseWaits')],
      ['lease_wait_us', figureOf(nodes, 'leaseWaitUs')],
    ];
  }

  private ratesOf(totals: Totals): Rates {
    const rates = this.rates.get(totals) ?? {
      commands: new RecentRate(() => totals.totalProcessed()),
      input: new RecentRate(() => totals.bytesIn),
      output: new RecentRate(() => totals.bytesOut),
    };
    this.rates.set(totals, rates);
    return rates;
  }
}

function subscribedNames(sessions: readonly GatewaySession[]): Record<SubscriptionKind, Set<string>> {
  const names = { channels: new Set<string>(), patterns: new Set<string>(), shardChannels: new Set<string>() };
  for (const { subscriptions } of sessions)
    for (const [kind, name] of subscriptions?.all() ?? []) names[kind].add(name);
  return names;
}
