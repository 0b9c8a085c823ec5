import type { Clock } from '#libs/foundation/ports';
import type { CommandHistograms } from './command-histograms.js';

/**
 * The time of the commands that the gateway runs itself. The clock is read once per turn, so each command counts the
 * duration of its whole turn. That is how long its client waits for the reply.
 */
export class LocalTimes {
  /** By command id. */
  readonly sumSeconds: Float64Array;
  /** The calls in the current turn by command id, and the ids that have any. */
  private readonly calls: Uint32Array;
  private readonly ids: Uint16Array;
  private idCount = 0;

  constructor(
    commandIds: number,
    private readonly histograms: CommandHistograms,
  ) {
    this.sumSeconds = new Float64Array(commandIds);
    this.calls = new Uint32Array(commandIds);
    this.ids = new Uint16Array(commandIds);
  }

  add(commandId: number): void {
    if (this.calls[commandId]++ === 0) this.ids[this.idCount++] = commandId;
  }

  endTurn(clock: Clock, startedMs: number): void {
    if (this.idCount === 0) return;
    const seconds = (clock.monotonicMs() - startedMs) / 1000;
    while (this.idCount > 0) {
      const id = this.ids[--this.idCount];
      this.sumSeconds[id] += this.calls[id] * seconds;
      this.histograms.add(id, seconds * 1000, this.calls[id]);
      this.calls[id] = 0;
    }
  }
}
