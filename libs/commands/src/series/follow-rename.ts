/** Rules name their keys, so the rename of a series must also change the series at the other ends, and a copy must lose its links. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { argumentBytes } from '../arguments/request.js';
import type { Words } from '../blocking/blocking-form.js';
import type { EntryRef, Keyspace, StorageContext } from '../context/storage-context.js';
import { beginChange, storeSettings } from './change-samples.js';
import { openExisting } from './series-command.js';
import { SERIES_TYPE } from './series-type.js';
import { series } from './series.js';

const NONE: readonly Words[] = [];

/** The rule would show that user the samples that others add under the new name. */
const WRITE_ONLY =
  'ERR TSDB: a user that may read this series may not read the new name; delete its compaction rules first';

/** Returns the follow-ups for renaming key 1, which is this entry, to key 2, or an error. */
export function followUpsOfRename({ keyspace, request }: StorageContext, ref: EntryRef): readonly Words[] | string {
  const elements = keyspace.view(ref).type === SERIES_TYPE ? keyspace.viewCollection(1, ref, SERIES_TYPE) : undefined;
  if (elements === undefined) return NONE;
  const names = [argumentBytes(request, 1), argumentBytes(request, 2)];
  const { rules, partners } = series.open(elements).settings;
  if (rules.length > 0 && keyspace.isWriteOnlyForReaders(names[0], names[1])) return WRITE_ONLY;
  return partners.map((key) => ['HC.TSWRITE', latin1Bytes(key), 'relink', ...names]);
}

/**
 * Removes the links of a series that has been copied or moved to a key. They would hold again if it ever returned to its
 * original place. Returns false if the keyspace has refused the change.
 */
export function dropLinks(keyspace: Keyspace, type: number, keyIndex: number, database: number): boolean {
  if (type !== SERIES_TYPE) return true;
  return keyspace.inDatabase(database, () => {
    if (!openExisting(keyspace, keyIndex) || series.settings.partners.length === 0) return true;
    series.settings.mapLinks(() => undefined);
    const mutation = beginChange(keyspace, keyIndex);
    mutation.assumeNoGrowth();
    return storeSettings(keyspace, mutation);
  });
}
