/** Constructs the diagnostic components of a gateway, and presents them to commands. */
import type { CommandRow, Diagnostics, Request } from '#libs/commands';
import { type Task, waitFor } from '#libs/foundation/kernel';
import type { BusSubscription } from '#libs/foundation/ports';
import type { CallReport } from '#libs/hosts/script-host';
import type { GatewayStatistics } from '../context/statistics.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { PlacementAdvisor, type PlacementAdvisorParts } from './advice/placement-advisor.js';
import { CommandAudit } from './command-audit.js';
import { CommandLatencies } from './command-latencies.js';
import { HotKeys } from './hot-keys.js';
import { LatencyEvents } from './latency-events.js';
import { Monitors } from './monitors.js';
import { SlowLog } from './slow-log.js';
import { SlowRequests } from './slow-requests.js';

export class GatewayDiagnostics implements Diagnostics {
  readonly slow: SlowRequests;
  readonly monitors: Monitors;
  readonly advisor: PlacementAdvisor;
  readonly audit: CommandAudit;
  private readonly log: SlowLog;
  private readonly events: LatencyEvents;
  private readonly latencies: CommandLatencies;
  readonly hot: HotKeys;
  private readonly statistics: GatewayStatistics;

  constructor(private readonly parts: PlacementAdvisorParts) {
    this.statistics = parts.statistics;
    this.log = new SlowLog(parts);
    this.events = new LatencyEvents(parts);
    this.slow = new SlowRequests({ ...parts, log: this.log, events: this.events });
    this.latencies = new CommandLatencies(parts);
    this.advisor = new PlacementAdvisor(parts);
    this.hot = new HotKeys({ ...parts, samples: this.advisor.samples });
    this.monitors = new Monitors(parts);
    this.audit = new CommandAudit(parts);
  }

  /** Starts to serve the other gateways. */
  subscribe(): readonly BusSubscription[] {
    const { data, subjects, options, queries, guard } = this.parts;
    return [
      data.subscribe(subjects.diagnostics(options.nodeId), (message) => guard(() => queries.onRequest(message))),
      data.subscribe(subjects.monitor(options.nodeId), ({ payload }) => guard(() => this.monitors.onLines(payload))),
    ];
  }

  /**
   * The one place that counts a call of a command. MONITOR and HOTKEYS see its request, which is omitted if the command
   * is refused, only wraps another, or is shown at another time.
   */
  countCall(session: GatewaySession, command: CommandRow, request?: Request): void {
    this.statistics.countRequest(session, command.id);
    if (request !== undefined && this.wantsRequest()) this.show(session, command, request, false);
  }

  /** For a request that is costly to obtain. If this returns true, {@link show} must follow. */
  wantsRequest(): boolean {
    return --this.hot.countdown <= 0 || this.monitors.isActive;
  }

  show(session: GatewaySession, command: CommandRow, request: Request, isQueued = true): void {
    if (this.monitors.isActive) this.monitors.show(session, command, request);
    if (this.hot.countdown <= 0) this.hot.sample(session, command, request, isQueued);
  }

  /** Call this with every command that a script has reported. */
  observeScriptCall(storeId: number, call: CallReport, sampleWeight: number): void {
    if (this.monitors.isActive) this.monitors.showFromScript(call);
    if (sampleWeight > 0) this.hot.sampleFromScript(storeId, call, sampleWeight);
  }

  /** Call this every `intervalMs`. */
  tick(nowMs: number, intervalMs: number): void {
    this.parts.queries.tick(nowMs);
    this.slow.shares.tick(nowMs);
    this.events.tick(nowMs, intervalMs);
    this.hot.tick(nowMs);
    this.advisor.tick(nowMs);
    this.monitors.tick(nowMs);
    this.audit.tick(nowMs);
  }

  /** Resets the histograms and the hot keys of all gateways, for CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.latencies.reset();
    this.hot.reset();
    this.slow.shares.reset();
  }

  readonly slowLog: Diagnostics['slowLog'] = (count, ownStore) =>
    waitFor((done) => this.log.entries(count, ownStore, done));
  readonly slowLogLength: Diagnostics['slowLogLength'] = (ownStore) =>
    waitFor((done) => this.log.length(ownStore, done));
  readonly resetSlowLog: Diagnostics['resetSlowLog'] = (ownStore) => waitFor((done) => this.log.reset(ownStore, done));
  readonly latencyEvents: Diagnostics['latencyEvents'] = () => waitFor((done) => this.events.all(done));
  readonly resetLatencyEvents: Diagnostics['resetLatencyEvents'] = (names) =>
    waitFor((done) => this.events.reset(names, done));
  readonly commandLatencies: Diagnostics['commandLatencies'] = () => waitFor((done) => this.latencies.all(done));
  readonly placementAdvice: Diagnostics['placementAdvice'] = (ownStore) =>
    waitFor((done) => this.advisor.review(done, ownStore));
  readonly hotKeys: Diagnostics['hotKeys'] = (query) => waitFor((done) => this.hot.top(query, done));

  monitor(session: GatewaySession): Task {
    return waitFor((done) => this.monitors.add(session, done));
  }
}
