import { type ChangeId, parseId } from '#libs/data/change-feed';
import { listOf, textOf } from '#libs/protocol/rdb';
import type { Connection } from '#libs/tools/client';

export interface StorePosition {
  readonly identity: string;
  /** No change so far is later. */
  readonly latest: ChangeId;
  /** All future changes are later. It is before `latest` only while the clocks of the storage nodes are far apart. */
  readonly closed: ChangeId;
  readonly partitionCount: number;
}

export async function positionOf(connection: Connection, store: string): Promise<StorePosition> {
  const [identity, latest, partitionCount, closed] = listOf(await connection.call(['HC.BACKUP', 'POSITION', store]));
  return {
    identity: textOf(identity),
    latest: parseId(textOf(latest))!,
    closed: parseId(textOf(closed))!,
    partitionCount: Number(partitionCount),
  };
}
