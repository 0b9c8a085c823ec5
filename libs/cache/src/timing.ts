/** Timeouts and pauses. */

/**
 * Calls `onTimeout` after `ms`, unless the returned function is called first. After a stall of the event loop, timers
 * run before I/O. The extra turn lets a reply that has already arrived win.
 */
export function startTimeout(ms: number, onTimeout: () => void): () => void {
  if (ms === Infinity) return () => {};
  let immediate: NodeJS.Immediate | undefined;
  const timer = setTimeout(() => (immediate = setImmediate(onTimeout)), ms);
  return () => {
    clearTimeout(timer);
    clearImmediate(immediate);
  };
}

/** Settles like `work`, or after `ms` with what `onTimeout` returns or throws. A later failure of `work` is ignored. */
export function withTimeout<T>(work: Promise<T>, ms: number, onTimeout: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = startTimeout(ms, () => void (async () => onTimeout())().then(resolve, reject));
    work.finally(cancel).then(resolve, reject);
  });
}

/** Resolves after `ms`, or as soon as `signal` is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    signal.addEventListener('abort', end);
  });
}
