/** Shows the gateways that the import is alive. If the lease stops changing, one of them restores the held expiries. */
import { randomUUID } from 'node:crypto';
import { decodeLease, encodeLease, IMPORT_LEASE, MARKER_PREFIX, textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection } from '#libs/tools/client';
import { type Job, sizesOf } from '#libs/tools/keys';
import type { Scope } from './scope.js';

const RENEWAL_INTERVAL_MS = 5_000;

export class Lease {
  private timer: NodeJS.Timeout | undefined;
  /** Each renewal has a connection of its own, so one that hangs until its timeout delays no other. */
  private renewals: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly job: Job,
    private readonly scope: Scope,
    private readonly markers: ReadonlySet<string>,
  ) {}

  /** Throws if the import would delete a lease that covers other databases too. */
  async checkFree(connection: Connection): Promise<void> {
    const { database, markerPlace } = this.scope;
    const reply = database === undefined ? null : await connection.reply(['GET', IMPORT_LEASE], markerPlace);
    if (reply === null || reply instanceof RespError || decodeLease(textOf(reply))?.hasAllDatabases !== true) return;
    throw connection.failure('an import of all databases has not ended; stop it, or wait a minute if it was killed');
  }

  /** Stops any restoration by a gateway, and renews the lease from now on. Call it after a marker was written. */
  async take(connection: Connection): Promise<void> {
    // An earlier renewal may count fewer markers.
    await this.renewals;
    await this.write(connection);
    this.timer ??= setInterval(() => {
      const renewal = Connection.use(this.job.server, { ...this.job, retryMs: 0 }, (own) => this.write(own));
      // If the lease lapses, the next batch finds its marker changed.
      this.renewals = Promise.allSettled([this.renewals, renewal]).then(() => undefined);
    }, RENEWAL_INTERVAL_MS);
  }

  /** Deletes the leases of earlier imports of single databases, whose lapse would restore this import's expiries. */
  async removeOthers(connection: Connection): Promise<void> {
    const { places, markerPlace } = this.scope;
    for (const { place } of await sizesOf(connection, places))
      if (place !== markerPlace) await connection.call(['DEL', IMPORT_LEASE], place);
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    this.timer = undefined;
    await this.renewals;
  }

  private async write(connection: Connection): Promise<void> {
    const { scope, markers } = this;
    const markerCount = 1 + Math.max(...[...markers].map((marker) => Number(marker.slice(MARKER_PREFIX.length))));
    const value = encodeLease({ hasAllDatabases: scope.database === undefined, markerCount }, randomUUID());
    await connection.call(['SET', IMPORT_LEASE, value], scope.markerPlace);
  }
}
