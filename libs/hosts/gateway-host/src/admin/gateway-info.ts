/**
 * The sections of INFO. Figures about data come from the storage nodes and cover the whole cluster, as do the latency
 * percentiles. The other figures about clients, commands and the process describe this gateway. A confined user
 * sees only the fields of `confined-fields.ts`.
 */
import type { CommandLatency, InfoViewer, RuntimeSettings, ServerInfo } from '#libs/commands';
import { decodeHeartbeat, type MemberStats, type TableStore } from '#libs/control/cluster';
import { StoreTraffic } from '../context/store-traffic.js';
import { NO_STORE_ID } from '../sessions/client-state.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { GatewayClusterView } from './gateway-cluster-view.js';
import { ClientMemory } from './info/client-memory.js';
import { commandSection, errorSection, latencySection } from './info/command-sections.js';
import { isShownToConfined } from './info/confined-fields.js';
import { keyCount, keyspaceSection, storesSection } from './info/keyspace-section.js';
import { MemorySection, scriptRows, withHuman } from './info/memory-section.js';
import { modulesSection } from './info/modules-section.js';
import { persistenceSection } from './info/persistence-section.js';
import { replicationSection } from './info/replication-section.js';
import { type OwnScope, type Rows, sumOf } from './info/rows.js';
import { StatsSection, type StatsSectionParts } from './info/stats-section.js';
import type { NodeStats, StorageReports } from './storage-reports.js';

const SECTIONS_WITH_TOTALS = new Set(['memory', 'persistence', 'stats', 'CPU', 'keyspace', 'stores']);

type Mode = GatewayClusterView['mode'];
type ScopedViewer = InfoViewer & { readonly own: OwnScope | undefined };

export interface GatewayInfoParts extends StatsSectionParts {
  readonly view: GatewayClusterView;
  readonly reports: StorageReports;
  readonly settings: Pick<RuntimeSettings, 'all'>;
  readonly loading: { readonly isActive: boolean };
  readonly pause: { readonly mode: string; readonly state: { readonly endMs: number } };
  inFlight(): number;
  sessions(): Iterable<GatewaySession>;
}

export class GatewayInfo implements ServerInfo {
  /** The sections in the order in which INFO prints them. */
  private readonly renderers = new Map<
    string,
    (nodes: readonly MemberStats[], latencies: readonly CommandLatency[], viewer: ScopedViewer) => Rows
  >([
    ['server', (_nodes, _latencies, { mode }) => this.server(mode)],
    ['clients', (_nodes, _, { own }) => this.clients(own)],
    [
      'memory',
      (nodes, _, { ownStore }) => [...this.memory.render(nodes, this.parts.stores(), ownStore), ...this.ownMemory()],
    ],
    [
      'persistence',
      (nodes) =>
        persistenceSection(nodes, this.parts.settings.all().get('appendonly') === 'yes', this.parts.loading.isActive),
    ],
    ['stats', (nodes, _, { own }) => this.stats.render(nodes, own)],
    ['replication', (nodes, _, { own }) => replicationSection(nodes, this.parts.view.emulatedRole, own !== undefined)],
    ['CPU', (nodes) => this.cpu(nodes)],
    ['modules', modulesSection],
    ['commandstats', (_nodes, _, { own }) => this.commandStats(own)],
    ['errorstats', (_nodes, _, { own }) => errorSection((own?.traffic ?? this.parts.statistics).errorReplies)],
    ['latencystats', (_, latencies) => latencySection(latencies)],
    ['cluster', (_nodes, _latencies, { mode }) => [['cluster_enabled', Number(mode === 'cluster')]]],
    ['keyspace', (nodes, _, { ownStore }) => keyspaceSection(nodes, this.parts.stores(), ownStore)],
    ['stores', (nodes) => storesSection(nodes, this.parts.stores())],
    ['hypercache', () => [...this.hypercache(), ...this.access()]],
  ]);
  readonly sections = [...this.renderers.keys()];
  readonly defaultSections = this.sections.filter(
    (section) => section !== 'commandstats' && section !== 'latencystats',
  );
  readonly storageSections = [
    'memory',
    'persistence',
    'stats',
    'replication',
    'CPU',
    'latencystats',
    'keyspace',
    'stores',
  ];
  private readonly memory = new MemorySection();
  private readonly stats: StatsSection;
  private readonly clientMemory: ClientMemory;
  private readonly startedAtMs: number;
  private readonly noTraffic = new StoreTraffic(0, '', true);

  constructor(private readonly parts: GatewayInfoParts) {
    this.startedAtMs = parts.clock.monotonicMs();
    this.stats = new StatsSection(parts);
    this.clientMemory = new ClientMemory(() => parts.sessions());
  }

  onHeartbeat(bytes: Uint8Array): void {
    const { view, reports } = this.parts;
    const heartbeat = decodeHeartbeat(bytes);
    view.onHeartbeat(heartbeat);
    if (heartbeat.role !== 'storage-node' || view.isForeign(heartbeat)) return;
    reports.onHeartbeat(heartbeat.nodeId, heartbeat.stats);
    this.memory.observe(this.inScope(reports.current()));
  }

  tick(nowMs: number): void {
    this.stats.tick(nowMs);
    this.parts.statistics.times.settle(nowMs, this.parts.inFlight() > 0);
    this.clientMemory.tick(nowMs);
  }

  /** Call this when work ends a quiet time, which has few ticks, so that no command claims that time. */
  onWake(nowMs: number): void {
    this.parts.statistics.times.settle(nowMs, false);
  }

  /** Call this after the gateway and the storage nodes have reset their statistics. */
  resetCounters(): void {
    this.parts.reports.resetCounters();
    this.memory.resetPeaks();
    this.stats.resetRates();
  }

  /**
   * Whether INFO waits for a busy storage node. It does not if the reply names the busy nodes, as that of a plain INFO
   * does, so that clients can still connect.
   */
  waitsWhileBusy(sections: readonly string[]): boolean {
    return !sections.includes('hypercache') && sections.some((section) => SECTIONS_WITH_TOTALS.has(section));
  }

  /** Renders a section. By default, the figures of storage nodes are those of their last heartbeats. */
  render(
    section: string,
    viewer: InfoViewer = { mode: this.parts.view.shownMode },
    nodes: NodeStats = this.parts.reports.current(),
    latencies: readonly CommandLatency[] = [],
  ): ReturnType<ServerInfo['render']> {
    const own = viewer.ownStore === undefined ? undefined : this.scopeOf(viewer.ownStore);
    const rows = this.renderers.get(section)?.(this.inScope(nodes), latencies, { ...viewer, own }) ?? [];
    return rows
      .filter(([field]) => own === undefined || isShownToConfined(field))
      .map(([field, value]) => [field, String(value)]);
  }

  /** Returns the keys of a store without their replicas, as of the storage nodes' last heartbeats. */
  keyCount(store: TableStore): number {
    return keyCount([...this.parts.reports.current().values()], store);
  }

  /** Returns the sections for the given statistics of the storage nodes. */
  withStats(nodes: NodeStats, latencies: readonly CommandLatency[] = []): ServerInfo {
    const { sections, defaultSections, storageSections } = this;
    return {
      sections,
      defaultSections,
      storageSections,
      render: (section, viewer) => this.render(section, viewer, nodes, latencies),
    };
  }

  /** A cluster port reports only the nodes whose partitions it advertises, because clients add up the ports. */
  private inScope(nodes: NodeStats): MemberStats[] {
    const map = this.parts.view.port?.map;
    return [...nodes].filter(([nodeId]) => map?.covers(nodeId) !== false).map(([, stats]) => stats);
  }

  private scopeOf(store: string): OwnScope {
    const storeId = this.parts.stores().find(({ name }) => name === store)?.id ?? NO_STORE_ID;
    return {
      storeId,
      traffic: this.parts.statistics.traffic.confined.get(storeId) ?? this.noTraffic,
      sessions: () => [...this.parts.sessions()].filter((each) => each.authenticated && each.ownStore === store),
    };
  }

  private server(mode: Mode): Rows {
    const { options, view, clock } = this.parts;
    const process = this.parts.ports.processUsage;
    const uptimeSeconds = Math.floor((clock.monotonicMs() - this.startedAtMs) / 1000);
    const ofProcess: Rows | undefined = process && [
      ['os', process.os],
      ['arch_bits', process.archBits],
      ['process_id', process.processId],
      ['executable', process.executable],
    ];
    return [
      ['redis_version', options.redisVersion],
      ['redis_mode', mode],
      ['hypercache_version', options.softwareVersion],
      ...(ofProcess ?? []),
      ['run_id', view.self.redisId],
      ['node_id', options.nodeId],
      ['tcp_port', options.listenPort ?? options.advertise.respPort],
      ['server_time_usec', Math.floor(clock.wallMs() * 1000)],
      ['uptime_in_seconds', uptimeSeconds],
      ['uptime_in_days', Math.floor(uptimeSeconds / 86_400)],
      ['config_file', options.configFile ?? ''],
      ['availability_zone', options.zone],
    ];
  }

  private clients(own: OwnScope | undefined): Rows {
    const { mode, state } = this.parts.pause;
    const leftMs = mode === 'none' ? 0 : Math.max(0, Math.ceil(state.endMs - this.parts.clock.monotonicMs()));
    const sessions = own?.sessions() ?? [...this.parts.sessions()];
    return [
      ['connected_clients', sessions.length],
      ['maxclients', this.parts.options.maxClients],
      ['client_recent_max_input_buffer', this.clientMemory.recentMaxBytes('input')],
      ['client_recent_max_output_buffer', this.clientMemory.recentMaxBytes('output')],
      ['blocked_clients', sumOf(sessions, ({ wait }) => Number(wait?.isWaiting === true))],
      [
        'tracking_clients',
        own === undefined
          ? this.parts.tracking.clientCount
          : sumOf(sessions, ({ tracking }) => Number(tracking !== undefined)),
      ],
      ['pubsub_clients', sumOf(sessions, ({ subscriptions }) => Number(subscriptions !== undefined))],
      ['watching_clients', sumOf(sessions, ({ watches }) => Number(watches !== undefined))],
      ['paused_reason', mode === 'none' ? 'none' : 'client_pause'],
      ['paused_actions', mode],
      ['paused_timeout_milliseconds', leftMs],
    ];
  }

  /** The memory of this gateway's host, Lua runtime and clients. It does not count towards `used_memory`. */
  private ownMemory(): Rows {
    const { processUsage, scripts } = this.parts.ports;
    return [
      ...(processUsage === undefined ? [] : withHuman('total_system_memory', processUsage.systemMemoryBytes)),
      ...withHuman('used_memory_lua', scripts?.usedBytes ?? 0),
      ...scriptRows(this.parts.scripts),
      ['mem_clients_normal', this.clientMemory.totalBytes],
    ];
  }

  private commandStats(own: OwnScope | undefined): Rows {
    const { commands, statistics, clock } = this.parts;
    // The commands of the current turn have yet to claim their time.
    statistics.times.settle(clock.monotonicMs(), true);
    return commandSection(commands, own?.traffic ?? statistics, (own?.traffic ?? statistics.times).seconds);
  }

  private cpu(nodes: readonly MemberStats[]): Rows {
    const seconds = this.parts.ports.processUsage?.cpuSeconds();
    const ofProcess: Rows | undefined = seconds && [
      ['used_cpu_sys', seconds.system.toFixed(6)],
      ['used_cpu_user', seconds.user.toFixed(6)],
      // A gateway starts no child processes.
      ['used_cpu_sys_children', '0.000000'],
      ['used_cpu_user_children', '0.000000'],
    ];
    return [...(ofProcess ?? []), ['storage_cpu_ms', sumOf(nodes, ({ cpuMs }) => cpuMs)]];
  }

  private hypercache(): Rows {
    const { options, view, statistics } = this.parts;
    return [
      ['cluster_name', options.cluster],
      ['cluster_id', view.clusterId],
      ['table_version', view.tableVersion],
      ['operations_in_flight', this.parts.inFlight()],
      ['operations_retried', statistics.retries],
      ['operations_timed_out', statistics.timeouts],
      ['storage_nodes', view.nodes.filter((node) => node.role === 'storage-node').length],
      ['absent_members', view.absent.map(({ id }) => id).join(',')],
      [
        'busy_nodes',
        view
          .health()
          .busyNodes.map(({ nodeId }) => nodeId)
          .join(','),
      ],
      ['gateways', view.nodes.filter((node) => node.role === 'gateway').length],
    ];
  }

  /** The fields about users. Names may contain the separators, so they are percent-encoded. */
  private access(): Rows {
    const { options, users, view } = this.parts;
    const scripts = (view.health().longScripts ?? []).map(([node, script]) => `${node}=${encodeURIComponent(script)}`);
    const needsLogin = users.needsLogin || options.needsTokenOrCertificate === true;
    const overridden = users.overridden().map(({ name, parts }) => `${encodeURIComponent(name)}=${parts.join('+')}`);
    return [
      ['nats_bypasses_login', Number(needsLogin && this.parts.ports.isNatsOpen?.() === true)],
      ['overridden_users', overridden.join(',')],
      ['default_bypasses_rules', Number(users.areRulesBypassed)],
      ['long_scripts', scripts.join(',')],
    ];
  }
}
