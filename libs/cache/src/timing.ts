/** Timeouts and pauses. */

const FIRST_RETRY_MS = 25;
const MAX_RETRY_MS = 1000;

/** Calls `onTimeout` after `ms`. A new timeout keeps the process alive. */
export class Timeout {
  private readonly timer: NodeJS.Timeout | undefined;
  private immediate: NodeJS.Immediate | undefined;

  /** After a stall of the event loop, timers run before I/O. The extra turn lets a reply that has already arrived win. */
  constructor(ms: number, onTimeout: () => void) {
    if (ms !== Infinity) this.timer = setTimeout(() => (this.immediate = setImmediate(onTimeout)), ms);
  }

  keepAlive(isNeeded: boolean): void {
    if (isNeeded) this.timer?.ref();
    else this.timer?.unref();
  }

  cancel(): void {
    clearTimeout(this.timer);
    clearImmediate(this.immediate);
  }
}

/** Settles like `work`, or after `ms` with what `onTimeout` returns or throws. A later failure of `work` is ignored. */
export function withTimeout<T>(work: Promise<T>, ms: number, onTimeout: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    const timeout = new Timeout(ms, () => void (async () => onTimeout())().then(resolve, reject));
    work.finally(() => timeout.cancel()).then(resolve, reject);
  });
}

/** The pause before a retry. It is random, so that many processes do not return at the same moment. */
export function retryDelayMs(failures: number): number {
  return Math.min(FIRST_RETRY_MS * 2 ** failures, MAX_RETRY_MS) * (1 - Math.random() / 2);
}

/** Resolves after `ms`, or as soon as `signal` is aborted. */
export function pause(ms: number, signal: AbortSignal, { keepsAlive = true } = {}): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    if (!keepsAlive) timer.unref();
    signal.addEventListener('abort', end);
  });
}
