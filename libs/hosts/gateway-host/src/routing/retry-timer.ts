import type { TimerHandle, Timers } from '#libs/foundation/ports';

/** Has held operations sent again, every few milliseconds for as long as there are any: gateways mostly have none. */
export class RetryTimer implements TimerHandle {
  private next: TimerHandle | undefined;

  constructor(
    private readonly timers: Timers,
    private readonly delayMs: number,
    /** Answers whether there are still some. */
    private readonly retry: () => boolean,
  ) {}

  readonly arm = (): void => {
    this.next ??= this.timers.after(this.delayMs, () => {
      this.next = undefined;
      if (this.retry()) this.arm();
    });
  };

  cancel(): void {
    this.next?.cancel();
  }
}
