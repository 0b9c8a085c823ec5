import { ABSENT, requestOfWords } from '#libs/commands';
import { EventBatch } from '#libs/data/events';
import { MissedDeletions } from './missed-deletions.js';

const HOUR_MS = 3_600_000;

it.each([
  ['within the hour', 2 * HOUR_MS, HOUR_MS - 1, true],
  ['after the hour', 2 * HOUR_MS, HOUR_MS, false],
  ['after the retention', 1000, 1000, false],
  ['without a history', 0, 0, false],
])('decides on a missed deletion %s', (_, historyMs, nowMs, isRecorded) => {
  const events = new EventBatch();
  const store = { definition: { id: 0, historyMs }, flushedAtMs: new Map([[0, 0]]), nextSequence: () => 1 };
  const scope = { store, nowMs, database: 0, request: requestOfWords([Uint8Array.of(1)]), partitionOf: () => 0 };
  new MissedDeletions(scope as never, { findLive: () => ABSENT } as never, events).record(0);
  expect([events.length > 0, events.count]).toEqual([isRecorded, 0]);
});
