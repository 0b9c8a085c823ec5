/**
 * Times the calls whose cost varies, and reports the costly ones to their gateways. A gateway sees only latencies, which
 * are the same for all commands of a pipeline.
 */
import type { CommandTable } from '#libs/commands';
import type { Clock } from '#libs/foundation/ports';
import { encodeCost } from '#libs/protocol/wire';
import { MIN_REPORTED_MS, timedCommands } from '../context/timed-commands.js';
import type { Call } from '../gateways/call.js';
import type { GatewayLink } from '../gateways/gateway-link.js';

export class CostReports {
  /** By command id, 1 for those that are timed. */
  private readonly timed: Uint8Array;
  /** Whether {@link startedMs} is the end of the previous call, so that consecutive calls share a reading. */
  private isCurrent = false;
  private startedMs = 0;
  /** The costly commands of the running transaction. */
  private readonly items: { readonly call: number; readonly ms: number }[] = [];

  constructor(
    commands: CommandTable,
    private readonly clock: Clock,
  ) {
    this.timed = timedCommands(commands);
  }

  /** Returns whether the call is timed. If so, call {@link end} after it. */
  begin({ commandId }: Call): boolean {
    if (this.timed[commandId] !== 1) return (this.isCurrent = false);
    // A call that throws has no end.
    if (this.items.length > 0) this.items.length = 0;
    if (!this.isCurrent) this.startedMs = this.clock.monotonicMs();
    return true;
  }

  /** Takes the time of one command of the running transaction. */
  addItem(ordinal: number, ms: number): void {
    if (ms >= MIN_REPORTED_MS) this.items.push({ call: ordinal, ms });
  }

  /** Call this before the reply is sent, so that the report arrives first. */
  end(link: GatewayLink, { operationId, run, index, firstIndex }: Call): void {
    const nowMs = this.clock.monotonicMs();
    let ms = nowMs - this.startedMs;
    this.startedMs = nowMs;
    this.isCurrent = true;
    while (this.items.length > 0) {
      const item = this.items.pop()!;
      link.transmit(encodeCost({ incarnation: link.incarnation, operationId, ...item }));
      ms -= item.ms;
    }
    if (ms < MIN_REPORTED_MS) return;
    const call = run === undefined ? 0 : index - firstIndex;
    link.transmit(encodeCost({ incarnation: link.incarnation, operationId, call, ms }));
  }

  /** Call this if other work may come before the next call. */
  pause(): void {
    this.isCurrent = false;
  }
}
