/**
 * The time that a gateway may spend in Lua during one turn of the event loop. A run cannot be interrupted, so a turn
 * can exceed the budget by one run. Later runs then wait, in order of arrival, until the gateway has had a pause for its
 * heartbeats and its other clients. The scripts of one store's confined users get at most half of the gateway's time.
 */
import type { Clock, Timers } from '#libs/foundation/ports';
import { TimeShares } from '#libs/hosts/script-host';

export const LUA_TURN_MS = 50;
export const LUA_REST_MS = 10;
/** Large enough for one MULTI of the default maximum length in which every script has to be compiled. */
export const MAX_WAITING_RUNS = 2 ** 17;

export class LuaBudget {
  /** All time in Lua since the gateway started. */
  totalMs = 0;
  private spentMs = 0;
  /** Not empty only while the budget is spent, or while it is being drained. */
  private readonly waiting = new Set<{ readonly run: () => void }>();
  /** Undefined until a confined user has run a script here. */
  private shares: TimeShares | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly timers: Timers,
    private readonly turn: { open(): void },
  ) {}

  get isSpent(): boolean {
    return this.spentMs >= LUA_TURN_MS;
  }

  /** If true, a caller that has no bound of its own must refuse its work. */
  get isFull(): boolean {
    return this.waiting.size >= MAX_WAITING_RUNS;
  }

  /** Calls `run` at once if there is time left, and otherwise after a pause. */
  schedule(run: () => void): void {
    if (this.isSpent) this.waiting.add({ run });
    else run();
  }

  /** As {@link schedule}, but after the store's own pause. */
  scheduleFor(storeId: number, run: () => void): void {
    const pauseMs = this.pauseMs(storeId);
    if (pauseMs === 0) return this.schedule(run);
    this.timers.after(Math.ceil(pauseMs), () => {
      this.turn.open();
      this.schedule(run);
    });
  }

  /** Returns how long the store's scripts must still wait. */
  pauseMs(storeId: number): number {
    this.shares?.enter(storeId);
    return this.shares?.pauseMs(this.clock.monotonicMs()) ?? 0;
  }

  /** Counts a run that has just ended against the store's share. */
  charge(storeId: number, beganMs: number): void {
    const shares = (this.shares ??= new TimeShares(true));
    shares.enter(storeId);
    shares.pauseMs(beganMs);
    shares.onEnd(this.clock.monotonicMs());
  }

  /** Calls the Lua runtime, and counts the time. */
  measure<Result>(run: () => Result): Result {
    const beganMs = this.clock.monotonicMs();
    const result = run();
    this.spend(this.clock.monotonicMs() - beganMs);
    return result;
  }

  private spend(ms: number): void {
    this.totalMs += ms;
    if (ms <= 0 || this.isSpent) return;
    if (this.spentMs === 0) this.timers.endOfTurn(this.endTurn);
    this.spentMs += ms;
  }

  /** The pause begins here, so that the rest of a long turn does not use it up. */
  private readonly endTurn = (): void => {
    if (this.isSpent) this.timers.after(LUA_REST_MS, this.resume);
    else this.spentMs = 0;
  };

  private readonly resume = (): void => {
    this.spentMs = 0;
    this.turn.open();
    for (const entry of this.waiting) {
      if (this.isSpent) return;
      this.waiting.delete(entry);
      entry.run();
    }
  };
}
