/** Finds the databases of a store that have keys. */
import { isTransient, listOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import type { Connection, Place } from '#libs/tools/client';
import type { Source } from './source.js';

/** Leaves out the empty places. All places belong to one store, and only HyperCache may be asked about several. */
export async function sizesOf(connection: Connection, places: readonly Place[]): Promise<Source['sizes']> {
  const reply = places.length > 1 ? await connection.reply(['HC.DBSIZES'], places[0]) : null;
  if (reply instanceof RespError && isTransient(reply)) throw connection.failure(`HC.DBSIZES: ${reply.message}`);
  const counts = new Map<number, number>();
  if (Array.isArray(reply)) {
    for (const [database, keys] of reply.map((pair) => listOf(pair).map(Number)))
      counts.set(database, (counts.get(database) ?? 0) + keys);
  } else {
    // The user may lack the right to that command.
    for (const place of places) counts.set(place.database, Number(await connection.call(['DBSIZE'], place)));
  }
  return places.map((place) => ({ place, keys: counts.get(place.database) ?? 0 })).filter(({ keys }) => keys > 0);
}
