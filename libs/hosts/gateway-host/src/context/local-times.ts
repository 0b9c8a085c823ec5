import type { Clock } from '#libs/foundation/ports';
import type { CommandTimes } from './command-times.js';

/**
 * The time of the commands that the gateway runs itself. The clock is read once per turn, so each command counts the
 * duration of its whole turn. That is how long its client waits for the reply.
 */
export class LocalTimes {
  /** The calls in the current turn by command id, and the ids that have any. */
  private readonly calls: Uint32Array;
  private readonly ids: Uint16Array;
  private idCount = 0;

  constructor(
    commandIds: number,
    private readonly times: CommandTimes,
  ) {
    this.calls = new Uint32Array(commandIds);
    this.ids = new Uint16Array(commandIds);
  }

  add(commandId: number): void {
    if (this.calls[commandId]++ === 0) this.ids[this.idCount++] = commandId;
  }

  endTurn(clock: Clock, startedMs: number): void {
    if (this.idCount === 0) return;
    const ms = clock.monotonicMs() - startedMs;
    while (this.idCount > 0) {
      const id = this.ids[--this.idCount];
      this.times.add(id, ms, this.calls[id]);
      this.calls[id] = 0;
    }
  }
}
