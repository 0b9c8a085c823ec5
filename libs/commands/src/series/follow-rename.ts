/** Rules name their keys, so the rename of a series must also change the series at the other ends. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { argumentBytes } from '../arguments/request.js';
import type { Words } from '../blocking/blocking-form.js';
import type { EntryRef, StorageContext } from '../context/storage-context.js';
import { SERIES_TYPE } from './series-type.js';
import { series } from './series.js';

const NONE: readonly Words[] = [];

/** Returns the follow-ups for renaming key 1, which is this entry, to key 2. */
export function followUpsOfRename({ keyspace, request }: StorageContext, ref: EntryRef): readonly Words[] {
  const elements = keyspace.view(ref).type === SERIES_TYPE ? keyspace.viewCollection(1, ref, SERIES_TYPE) : undefined;
  if (elements === undefined) return NONE;
  const names = [argumentBytes(request, 1), argumentBytes(request, 2)];
  return series.open(elements).settings.partners.map((key) => ['HC.TSWRITE', latin1Bytes(key), 'relink', ...names]);
}
