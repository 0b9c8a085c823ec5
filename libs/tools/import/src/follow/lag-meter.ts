/** Measures how far the target is behind one primary, by comparing the applied offset with the primary's own. */
import { textOf } from '#libs/protocol/rdb';
import { Connection, type Server } from '#libs/tools/client';
import type { Position } from './replica-link.js';
import { ignoreFailure } from './topology.js';

const MAX_REPLY_MS = 5_000;
/** At one sample per second, a longer lag is reported as an hour. */
const MAX_SAMPLES = 3_600;

export interface Lag {
  readonly bytes: number;
  /** The age of the oldest sample of the primary's offset that the target has not reached. */
  readonly ms: number;
}

export class LagMeter {
  /** Whether the primary was waiting for the target of a FAILOVER at the last sample. */
  isFailingOver = false;
  private connection: Connection | undefined;
  private samples: (Position & { readonly atMs: number })[] = [];
  /** Undefined if the primary did not answer. */
  private latest: Position | undefined;
  private lastRead: Promise<unknown> = Promise.resolve();

  /** Returns the primary's position, or undefined if it does not answer. Calls may overlap. */
  read(server: Server): Promise<Position | undefined> {
    const reading = this.lastRead.then(async () => {
      if (this.connection?.server.name !== server.name) this.close();
      const wasConnected = this.connection !== undefined;
      const position = await this.positionOf(server).catch(ignoreFailure);
      if (position !== undefined || !wasConnected) return position;
      // The connection may have broken since the last read, while the server is reachable again.
      this.close();
      return this.positionOf(server).catch(ignoreFailure);
    });
    this.lastRead = reading;
    return reading;
  }

  /** Records the primary's offset. */
  async sample(server: Server): Promise<void> {
    this.latest = await this.read(server);
    if (this.latest !== undefined && this.samples.length < MAX_SAMPLES) {
      this.samples.push({ ...this.latest, atMs: performance.now() });
    }
  }

  /** Returns the lag behind the last sample, or undefined if it is unknown. */
  lagOf(applied: Position | undefined): Lag | undefined {
    const { latest } = this;
    if (latest === undefined || latest.replicationId !== applied?.replicationId) return undefined;
    this.samples = this.samples.filter(
      ({ replicationId, offset }) => replicationId === applied.replicationId && offset > applied.offset,
    );
    const ms = this.samples.length === 0 ? 0 : performance.now() - this.samples[0].atMs;
    return { bytes: Math.max(0, latest.offset - applied.offset), ms };
  }

  close(): void {
    this.isFailingOver = false;
    this.connection?.close();
    this.connection = undefined;
  }

  private async positionOf(server: Server): Promise<Position | undefined> {
    this.connection ??= await Connection.open(server, { retryMs: 0, maxSilenceMs: MAX_REPLY_MS });
    const info = textOf(await this.connection.call(['INFO', 'replication']));
    this.isFailingOver = /^master_failover_state:failover-in-progress/m.test(info);
    const replicationId = /^master_replid:(\w+)/m.exec(info)?.[1];
    const offset = /^master_repl_offset:(\d+)/m.exec(info)?.[1];
    // A replica that has lost its primary does not know how far behind it is.
    if (replicationId === undefined || offset === undefined || /^master_link_status:down/m.test(info)) return undefined;
    return { replicationId, offset: Number(offset) };
  }
}
