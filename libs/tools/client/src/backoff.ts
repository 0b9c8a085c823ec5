import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '#libs/foundation/kernel';

const FIRST_DELAY_MS = 20;
const MAX_DELAY_MS = 1_000;

/** The growing pauses between the attempts at one task. */
export class Backoff {
  private retries = 0;
  private failingSinceMs: number | undefined;

  constructor(private readonly options: { readonly retryMs: number; readonly signal?: AbortSignal }) {}

  /** Starts the retry time again, because a part of the task has succeeded. */
  noteProgress(): void {
    this.failingSinceMs = undefined;
  }

  /** Pauses after a failure. Returns false if the retry time is over, and throws if the signal is aborted. */
  async wait(): Promise<boolean> {
    this.failingSinceMs ??= performance.now();
    this.options.signal?.throwIfAborted();
    if (performance.now() - this.failingSinceMs >= this.options.retryMs) return false;
    await sleep(backoffMs(this.retries++, FIRST_DELAY_MS, MAX_DELAY_MS));
    return true;
  }
}
