/**
 * Serves the requests of WAITAOF to sync the log. A request holds the cluster id. The reply is one byte: 1 if everything
 * that was logged before the request is on disk, and otherwise 0. Requests that arrive during a sync share the next one.
 *
 * The requests of a relocation have further words; see relocation-requests.ts.
 */
import { latin1Text } from '#libs/foundation/kernel';
import type { Bus, BusMessage } from '#libs/foundation/ports';
import type { NodeLog } from './node-log.js';

/** Further requests get the reply 0, and their gateways repeat them. */
const MAX_WAITING_REQUESTS = 4_096;

export interface SyncRequestsParts {
  readonly bus: Bus;
  /** Undefined without persistence. */
  readonly log: NodeLog | undefined;
  readonly relocations: { answer(number: number, word: string | undefined): boolean | 'sync' };
  clusterId(): string | undefined;
}

export class SyncRequests {
  /** The reply subjects of the requests that wait for the next sync. */
  private waiting: string[] = [];
  private isSyncing = false;

  constructor(private readonly parts: SyncRequestsParts) {}

  onRequest({ payload, replyTo }: BusMessage): void {
    const [clusterId, number, word] = latin1Text(payload, 0, payload.length).split(' ');
    // Another cluster can have the same name and node ids.
    if (replyTo === undefined || clusterId !== this.parts.clusterId()) return;
    if (number !== undefined) {
      const answer = this.parts.relocations.answer(Number(number), word);
      if (answer !== 'sync' || this.parts.log === undefined) return this.reply([replyTo], answer !== false);
    }
    if (this.waiting.length >= MAX_WAITING_REQUESTS) return this.reply([replyTo], false);
    this.waiting.push(replyTo);
    if (!this.isSyncing) this.sync();
  }

  private sync(): void {
    const { log } = this.parts;
    const covered = this.waiting;
    this.waiting = [];
    if (log?.events === undefined) return this.reply(covered, false);
    this.isSyncing = true;
    log.events.whenSynced((error) => {
      this.isSyncing = false;
      this.reply(covered, error === undefined && !log.lacksChanges);
      if (this.waiting.length > 0) this.sync();
    });
  }

  private reply(subjects: readonly string[], isSynced: boolean): void {
    for (const subject of subjects) this.parts.bus.publish(subject, Uint8Array.of(Number(isSynced)));
  }
}
