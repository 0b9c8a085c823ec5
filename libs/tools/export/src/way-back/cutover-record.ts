/** Reads and removes the record that an import has left in HyperCache at its cutover. */
import { type ChangeId, parseId } from '#libs/data/change-feed';
import { textOf } from '#libs/protocol/rdb';
import { cutoverDigest } from '#libs/tools/import';
import type { ExportTarget } from './export-target.js';
import type { StoreReader } from './store-reader.js';

/** Returns the store's position at its cutover from this target, if there is a record of that. */
export async function recordedCutover(source: StoreReader, target: ExportTarget): Promise<ChangeId | undefined> {
  const record = await source.use((connection) => connection.call(['HC.BACKUP', 'CUTOVER', source.store]));
  if (record === null || target.isHyperCache) return undefined;
  const [id, digest] = textOf(record).split(' ');
  return digest === (await cutoverDigest(target.primaries, target.places[0].database)) ? parseId(id) : undefined;
}

/** Call it before the target's keys change. A second start from the record would apply changes twice. */
export async function removeCutover(source: StoreReader, target: ExportTarget): Promise<void> {
  if ((await recordedCutover(source, target)) === undefined) return;
  await source.use((connection) => connection.call(['HC.BACKUP', 'CUTOVER', source.store, '']));
}
