import type { Bus, BusMessage, BusSubscription, TimerHandle, Timers } from '#libs/foundation/ports';

/** How long clients wait at most for the bus to confirm what they subscribe to. */
const PATIENCE_MS = 1_000;

interface Interest {
  readonly subscription: BusSubscription;
  /** Reasons to listen: names that clients listen to. */
  count: number;
}

/**
 * The subjects that a gateway listens to while its clients have a reason to, so that it gets nothing that nobody wants. A
 * subscription is on its way to the bus for a moment: what is published elsewhere meanwhile would be missed. So a message of our own
 * follows it, and clients are told that they listen once that has come back.
 */
export class BusInterest {
  private readonly interests = new Map<string, Interest>();
  private readonly unconfirmed = new Set<string>();
  private waiting: (() => void)[] = [];
  private timer: TimerHandle | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly timers: Timers,
    /** Publishes a message without content; false where the bus does not take it. */
    private readonly greet: (subject: string) => boolean,
    private readonly onMessage: (message: BusMessage) => void,
  ) {}

  add(subject: string): void {
    const known = this.interests.get(subject);
    if (known !== undefined) {
      known.count++;
      return;
    }
    const subscription = this.bus.subscribe(subject, (message) => {
      if (this.unconfirmed.delete(subject)) this.settle();
      this.onMessage(message);
    });
    this.interests.set(subject, { subscription, count: 1 });
    // Without a bus there is nothing to miss.
    if (this.greet(subject)) this.unconfirmed.add(subject);
  }

  remove(subject: string): void {
    const known = this.interests.get(subject);
    if (known === undefined || --known.count > 0) return;
    known.subscription.unsubscribe();
    this.interests.delete(subject);
    if (this.unconfirmed.delete(subject)) this.settle();
  }

  /** Calls back once the bus has all subscriptions, at once where it has them. */
  whenConfirmed(action: () => void): void {
    if (this.unconfirmed.size === 0) return action();
    this.waiting.push(action);
    this.timer ??= this.timers.after(PATIENCE_MS, () => {
      this.unconfirmed.clear();
      this.settle();
    });
  }

  private settle(): void {
    if (this.unconfirmed.size > 0) return;
    this.timer?.cancel();
    this.timer = undefined;
    const { waiting } = this;
    this.waiting = [];
    for (const action of waiting) action();
  }
}
