/** Constructs the diagnostic components of a gateway, and presents them to commands. */
import type { CommandTable, Diagnostics } from '#libs/commands';
import type { TableStore } from '#libs/control/cluster';
import type { BusSubscription, Clock } from '#libs/foundation/ports';
import { GatewayQueries, type GatewayQueriesParts } from './gateway-queries.js';
import { SlowLog } from './slow-log.js';
import { SlowRequests } from './slow-requests.js';

export interface GatewayDiagnosticsParts extends GatewayQueriesParts {
  readonly clock: Clock;
  readonly commands: CommandTable;
  stores(): readonly TableStore[];
}

export class GatewayDiagnostics implements Diagnostics {
  readonly queries: GatewayQueries;
  readonly slow: SlowRequests;
  private readonly log: SlowLog;

  constructor(private readonly parts: GatewayDiagnosticsParts) {
    this.queries = new GatewayQueries(parts);
    this.log = new SlowLog(parts.options, parts.clock, this.queries);
    this.slow = new SlowRequests({ ...parts, log: this.log });
  }

  /** Starts to serve the other gateways. */
  subscribe(): readonly BusSubscription[] {
    const { data, subjects, options, guard } = this.parts;
    return [
      data.subscribe(subjects.diagnostics(options.nodeId), (message) => guard(() => this.queries.onRequest(message))),
    ];
  }

  readonly slowLog: Diagnostics['slowLog'] = (count, done) => this.log.entries(count, done);
  readonly slowLogLength: Diagnostics['slowLogLength'] = (done) => this.log.length(done);
  readonly resetSlowLog: Diagnostics['resetSlowLog'] = (done) => this.log.reset(done);
}
