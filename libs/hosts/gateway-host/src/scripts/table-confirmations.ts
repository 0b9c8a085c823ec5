/**
 * Waits until every gateway that is up has a given version of the cluster table. A gateway that does not reply is asked
 * again until the coordinators have marked it as down.
 */
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { numberAt, textAt } from '../diagnostics/rows.js';

/** Longer than it takes the coordinators to mark a silent gateway as down. */
const MAX_WAIT_MS = 5_000;
const RETRY_MS = 10;

export class TableConfirmations {
  /** The number of waits in progress. */
  count = 0;
  private readonly askLagging: Query;

  constructor(private readonly parts: QueryParts) {
    this.askLagging = parts.queries.defineRemote('table-behind', (query) => {
      if ((parts.routing()?.tableVersion ?? 0) >= numberAt(query, 0)) return [];
      parts.member.requestTable();
      return [[parts.options.nodeId]];
    });
  }

  /** Calls back with the gateways that have not confirmed the version in time. */
  wait(tableVersion: number, done: (unconfirmed: readonly string[]) => void): void {
    const { clock, timers } = this.parts;
    const deadlineMs = clock.monotonicMs() + MAX_WAIT_MS;
    const ask = (): void =>
      this.askLagging([tableVersion], (rows, unanswered) => {
        const unconfirmed = [...rows.map((row) => textAt(row, 0)), ...unanswered];
        const nowMs = clock.monotonicMs();
        const extensionMs = this.parts.ports.extensions?.extensionFor(unconfirmed, nowMs) ?? 0;
        if (unconfirmed.length > 0 && nowMs < deadlineMs + extensionMs) return void timers.after(RETRY_MS, ask);
        this.count--;
        done(unconfirmed);
      });
    this.count++;
    ask();
  }
}
