import { LatencyHistogram } from '#libs/foundation/kernel';

/** The latency histograms of the commands, by command id. A command gets its histogram when it is first used. */
export class CommandHistograms {
  readonly byId: (LatencyHistogram | undefined)[];

  constructor(commandIds: number) {
    this.byId = new Array<LatencyHistogram | undefined>(commandIds).fill(undefined);
  }

  add(commandId: number, ms: number, calls: number): void {
    (this.byId[commandId] ??= new LatencyHistogram('fine')).record(ms, calls);
  }

  reset(): void {
    this.byId.fill(undefined);
  }
}
