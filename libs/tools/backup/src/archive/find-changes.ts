/**
 * Finds the keys of a store that may differ between the previous point and a cut. Naming too many keys is harmless, because
 * each is read from the cut. A flush must be exact, because it hides all earlier points.
 */
import { compareIds } from '#libs/data/change-feed';
import { type Connection, counted } from '#libs/tools/client';
import { type Job, type LogPosition, logPositionsOf, positionOf } from '#libs/tools/keys';
import { ChangedKeys } from './changed-keys.js';
import type { FeedTail } from './feed-tail.js';

/** A store at a cut that has been taken. */
export interface StoreAtCut {
  readonly job: Job;
  readonly connection: Connection;
  readonly cutId: string;
  readonly store: string;
}

/** Returns the position of each partition, once the cut's transactions have been applied. Throws if the cut is lost. */
export async function readPositions({ connection, cutId, store }: StoreAtCut): Promise<LogPosition[]> {
  return logPositionsOf(await connection.call(['HC.BACKUP', 'LOGS', store, cutId]));
}

export async function findChanges(
  at: StoreAtCut,
  positions: readonly LogPosition[],
  tail: FeedTail | undefined,
): Promise<ChangedKeys> {
  const changes = tail?.changes ?? new ChangedKeys();
  const readWhole = (partitions: readonly number[], reason: string): void => {
    for (const partition of partitions) changes.addWhole(partition);
    if (partitions.length > 0)
      at.job.reporter.warn(
        `Reading ${counted(partitions.length, 'partition')} of the store ${at.store} whole: ${reason}.`,
      );
  };
  const all = [...positions.keys()];
  if (tail === undefined) {
    readWhole(all, 'there is no point to continue from');
    return changes;
  }
  const { before } = tail;
  if (positions.every(({ text }, partition) => text === before[partition].text)) return changes;
  // This is later than the changes of all transactions in the cut, because `readPositions` has waited for them.
  const { latest, closed } = await positionOf(at.connection, at.store);
  // The feed can miss changes of a new primary whose clock is behind. A new primary may also lack a flush that was read earlier.
  const flushed = new Set(changes.flushes.map(([partition]) => partition));
  const clocksAgree = compareIds(latest, closed) === 0;
  const isKnown = (partition: number): boolean =>
    positions[partition].continues(before[partition]) &&
    ((clocksAgree && !flushed.has(partition)) || positions[partition].hasPrimaryOf(before[partition]));
  readWhole(
    all.filter((partition) => !isKnown(partition)),
    'a restart or a move hides what has changed',
  );
  if (changes.whole.size === all.length) return changes;
  const problem = await tail.readUntil(at.job, at.connection, latest, positions);
  if (problem !== undefined) readWhole(all, problem);
  // Unchanged partitions are not read, so nothing else shows that the feed came from the primaries of the cut.
  await readPositions(at);
  return changes;
}
