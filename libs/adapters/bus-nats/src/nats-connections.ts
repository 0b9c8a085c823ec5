import { connectNats } from './connect-nats.js';
import type { NatsBus } from './nats-bus.js';
import { NATS_DEFAULTS, type NatsOptions } from './nats-options.js';
import { SlowServerReport } from './slow-server-report.js';

/**
 * The two connections of a process, so that a burst of data never delays leases: `control` carries Raft, seals,
 * leases, membership and cluster events, `data` carries operations, replication and moves. The server shows them as
 * `<name>-control` and `<name>-data`.
 */
export class NatsConnections {
  private constructor(
    readonly control: NatsBus,
    readonly data: NatsBus,
  ) {}

  /** Opens both connections, or fails with a `NatsConnectError` and leaves neither open. */
  static async open(options: NatsOptions): Promise<NatsConnections> {
    const name = options.name ?? NATS_DEFAULTS.name;
    const slowServers = new SlowServerReport();
    const control = await connectNats({ ...options, slowServers, measuresLink: true, name: `${name}-control` });
    try {
      return new NatsConnections(control, await connectNats({ ...options, slowServers, name: `${name}-data` }));
    } catch (error) {
      await control.close();
      throw error;
    }
  }

  /** Closes the data connection first, because its remaining traffic may need a lease. Never rejects. */
  async close(): Promise<void> {
    await this.data.close();
    await this.control.close();
  }
}
