/** INFO stats. Connections, commands and traffic are those of this gateway; keys are those of the storage nodes. */
import type { MemberStats } from '#libs/control/cluster';
import type { GatewayBase } from '../../context/gateway-base.js';
import type { PubSub } from '../../pubsub/pubsub.js';
import type { UserDirectory } from '../../sessions/user-directory.js';
import type { ScriptFigures } from './memory-section.js';
import { RecentRate } from './recent-rate.js';
import { figureOf, ratio, type Rows, sumOf } from './rows.js';

export interface StatsSectionParts extends GatewayBase {
  readonly scripts: ScriptFigures;
  readonly listeners: PubSub['listeners'];
  readonly tracking: { readonly clientCount: number; readonly prefixCount: number };
  readonly users: UserDirectory;
  readonly hotReads: { readonly usedBytes: number };
  /** Returns the reads of missing keys that near filters have answered. */
  filteredMisses(): number;
}

export class StatsSection {
  private readonly rates: Readonly<Record<'commands' | 'input' | 'output', RecentRate>>;

  constructor(private readonly parts: StatsSectionParts) {
    const { statistics } = parts;
    this.rates = {
      commands: new RecentRate(() => statistics.totalProcessed()),
      input: new RecentRate(() => statistics.bytesIn),
      output: new RecentRate(() => statistics.bytesOut),
    };
  }

  tick(nowMs: number): void {
    for (const rate of Object.values(this.rates)) rate.tick(nowMs);
  }

  resetRates(): void {
    for (const rate of Object.values(this.rates)) rate.reset();
  }

  render(nodes: readonly MemberStats[]): Rows {
    const { statistics, listeners, clock, commands, scripts, tracking, users } = this.parts;
    const { rates } = this;
    const nowMs = clock.monotonicMs();
    const sync = commands.byName('sync')?.id ?? 0;
    return [
      ['total_connections_received', statistics.connectionsOpened],
      ['total_commands_processed', statistics.totalProcessed()],
      ['instantaneous_ops_per_sec', Math.round(rates.commands.perSecond(nowMs))],
      ['total_net_input_bytes', statistics.bytesIn],
      ['total_net_output_bytes', statistics.bytesOut],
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
      ['expired_keys', sumOf(nodes, ({ expired }) => expired)],
      ['expired_stale_perc', ratio(100 * figureOf(nodes, 'staleExpiries'), figureOf(nodes, 'sampledExpiries'))],
      ['expired_time_cap_reached_count', figureOf(nodes, 'cappedExpirySlices')],
      ['evicted_keys', sumOf(nodes, ({ evicted }) => evicted)],
      ['evicted_scripts', scripts.cache.evictions],
      ['keyspace_hits', sumOf(nodes, ({ hits }) => hits)],
      ['keyspace_misses', sumOf(nodes, ({ misses }) => misses) + this.parts.filteredMisses()],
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
      ['total_error_replies', statistics.errorReplies.total],
      ['client_output_buffer_limit_disconnections', statistics.slowClientsClosed],
      ['acl_access_denied_auth', users.log.countOf('auth')],
      ['acl_access_denied_cmd', users.log.countOf('command')],
      ['acl_access_denied_key', users.log.countOf('key')],
      ['acl_access_denied_channel', users.log.countOf('channel')],
    ];
  }

  /** These fields cover all stores, so a confined user does not see them. */
  hotReads(nodes: readonly MemberStats[]): Rows {
    const { statistics, hotReads } = this.parts;
    return [
      ['hot_reads', statistics.hotReads],
      ['hot_read_candidates', statistics.leasableReads],
      ['hot_read_ratio', ratio(statistics.hotReads, statistics.leasableReads)],
      ['hot_read_used_bytes', hotReads.usedBytes],
      ['lease_waits', figureOf(nodes, 'leaseWaits')],
      ['lease_wait_us', figureOf(nodes, 'leaseWaitUs')],
    ];
  }
}
