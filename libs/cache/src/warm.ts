/** Fills a cache from a source, a bounded number of entries at a time. */
import { CacheClosedError, InvalidArgumentError } from './errors.js';
import type { WarmOptions, WarmProgress } from './options.js';

const DEFAULT_CONCURRENCY = 8;

export interface WarmSteps<E> extends Pick<WarmOptions, 'concurrency' | 'onProgress'> {
  store(entry: E): Promise<unknown>;
  report(error: unknown): void;
}

export async function warm<E>(source: Iterable<E> | AsyncIterable<E>, steps: WarmSteps<E>): Promise<WarmProgress> {
  if (typeof source !== 'object' || source === null || !(Symbol.iterator in source || Symbol.asyncIterator in source)) {
    throw new InvalidArgumentError('The source must be an iterable or an async iterable');
  }
  // The workers share one generator. When one of them throws, its loop closes the generator, which ends the others.
  const entries = (async function* () {
    yield* source;
  })();
  let stored = 0;
  let failed = 0;
  const work = async (): Promise<void> => {
    for await (const entry of entries) {
      try {
        await steps.store(entry);
        stored++;
      } catch (error) {
        if (error instanceof CacheClosedError) throw error;
        failed++;
        steps.report(error);
      }
      steps.onProgress?.({ stored, failed });
    }
  };
  const outcomes = await Promise.allSettled(Array.from({ length: steps.concurrency ?? DEFAULT_CONCURRENCY }, work));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  return { stored, failed };
}
