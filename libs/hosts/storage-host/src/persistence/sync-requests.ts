/**
 * Serves the requests of WAITAOF to sync the log. A request holds the cluster id. The reply is one byte: 1 if everything
 * that was logged before the request is on disk, and otherwise 0. Requests that arrive during a sync share the next one.
 *
 * The requests of a relocation have further words; see relocation-requests.ts.
 */
import { latin1Text } from '#libs/foundation/kernel';
import type { Bus, BusMessage } from '#libs/foundation/ports';
import type { NodeLog } from './node-log.js';

export interface SyncRequestsParts {
  readonly bus: Bus;
  /** Undefined without persistence. */
  readonly log: NodeLog | undefined;
  readonly relocations: { answer(number: number, word: string | undefined): boolean | 'sync' };
  clusterId(): string | undefined;
}

export class SyncRequests {
  constructor(private readonly parts: SyncRequestsParts) {}

  onRequest({ payload, replyTo }: BusMessage): void {
    const [clusterId, number, word] = latin1Text(payload, 0, payload.length).split(' ');
    // Another cluster can have the same name and node ids.
    if (replyTo === undefined || clusterId !== this.parts.clusterId()) return;
    const { bus, log, relocations } = this.parts;
    const reply = (isSynced: boolean): void => void bus.publish(replyTo, Uint8Array.of(Number(isSynced)));
    if (number !== undefined) {
      const answer = relocations.answer(Number(number), word);
      if (answer !== 'sync' || log === undefined) return reply(answer !== false);
    }
    if (log === undefined) reply(false);
    else log.whenSynced(reply);
  }
}
