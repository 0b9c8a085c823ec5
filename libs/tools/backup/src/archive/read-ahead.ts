/** The requests in progress for small objects, and for pieces. They hide the latency of a bucket. */
export const AHEAD = { points: 8, pieces: 3 } as const;

/** Yields the result of `task` for each item, in order, with up to `count` tasks in progress. */
export async function* readAhead<Item, Result>(
  items: Iterable<Item>,
  count: number,
  task: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const started: Promise<Result>[] = [];
  for (const item of items) {
    const result = task(item);
    // A failure is thrown when its turn comes.
    result.catch(() => undefined);
    if (started.push(result) >= count) yield await started.shift()!;
  }
  while (started.length > 0) yield await started.shift()!;
}
