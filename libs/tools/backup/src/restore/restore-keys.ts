/** `hypercache restore` with `--match` or `--missing`: puts chosen keys into stores that are in use, and changes nothing else. */
import type { TableIndex } from '#libs/control/cluster';
import { utf8Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import { type Connection, counted, keyAt, type Place, withSentence } from '#libs/tools/client';
import {
  type Job,
  KeyCopy,
  listStores,
  missingDatabaseText,
  placesOf,
  type Source,
  type StoreFields,
  totalKeys,
  verifyKeys,
} from '#libs/tools/keys';
import type { Backup } from '../file/backup-source.js';

export interface KeyChoice {
  /** Glob patterns. A key must match one of them. */
  readonly match?: readonly string[];
  /** Keeps the keys that exist. */
  readonly missing?: boolean;
  readonly dryRun?: boolean;
  readonly allowEviction?: boolean;
  readonly verify?: boolean;
}

export function choosesKeys({ match, missing }: KeyChoice): boolean {
  return match !== undefined || missing === true;
}

/** Throws if the target has no place for one of the chosen keys. Returns the target's stores. */
export async function checkPlaces(
  job: Job,
  target: Connection,
  backup: Backup,
  choice: KeyChoice,
): Promise<StoreFields[]> {
  const stores = await listStores(target);
  const problemOf = ({ store, database }: Place): string | undefined => {
    const found = stores.find(({ name }) => name === store);
    if (found === undefined)
      return `the target has no store ${store}; restore that store whole with only --store ${store}, or choose others with --store`;
    const places = placesOf(found);
    return database < places.length ? undefined : `it needs ${missingDatabaseText(database, places)}`;
  };
  if (backup.sizes.every(({ place }) => problemOf(place) === undefined)) return stores;
  for await (const { place, keys } of matching(job, backup, choice).batches()) {
    const problem = problemOf(place);
    if (problem !== undefined) throw target.failure(`cannot restore the ${keyAt(keys[0].key, place)}: ${problem}`);
  }
  return stores;
}

export async function restoreKeys(
  job: Job,
  { backup, target, stores }: { backup: Backup; target: Connection; stores: readonly StoreFields[] },
  choice: KeyChoice,
): Promise<void> {
  const { reporter } = job;
  const live = { replaces: choice.missing !== true, isDryRun: choice.dryRun === true };
  const allowsEviction = choice.allowEviction === true || live.isDryRun;
  const copy = new KeyCopy(target, stores, job, { skipsUnsupported: false, allowsEviction, live });
  const restored = (): string => `${live.isDryRun ? 'Would restore' : 'Restored'} ${counted(copy.written, 'key')}`;
  reporter.begin(live.isDryRun ? 'Counting' : 'Restoring', totalKeys(backup));
  try {
    await copy.copy(matching(job, backup, choice).batches());
  } catch (error) {
    throw live.isDryRun ? error : withSentence(error, `${restored()} before that. Repeat the command to continue.`);
  }
  if (choice.verify === true) await verifyKeys(matching(job, backup, choice), target, stores, job);
  if (copy.written + copy.existing + copy.expired === 0) reporter.warn('No key of the backup matches.');
  warnOfIndexes(job, backup, stores);
  const existing = counted(copy.existing, 'existing key');
  const outcome = live.replaces ? `in place of ${existing}` : `beside ${existing}`;
  reporter.result(`${restored()} from ${backup.manifest.startedAt}, ${outcome}.${copy.leftOut}`);
}

/** A flush drops the indexes with the keys. */
function warnOfIndexes({ reporter }: Job, { manifest, sizes }: Backup, stores: readonly StoreFields[]): void {
  const namesOf = ({ indexes = [] }: StoreFields): string[] =>
    indexes.map((text) => (JSON.parse(text) as TableIndex).name);
  for (const store of stores.filter(({ name }) => sizes.some(({ place }) => place.store === name))) {
    const earlier = manifest.stores.filter(({ name }) => name === store.name).flatMap(namesOf);
    const lost = earlier.filter((name) => !namesOf(store).includes(name));
    if (lost.length === 0) continue;
    reporter.warn(
      `The store ${store.name} lacks search indexes of the backup; create them with FT.CREATE: ${lost.join(', ')}`,
    );
  }
}

/** Returns the chosen keys, in batches that are not empty. The other keys count as progress. */
function matching({ reporter, signal }: Job, source: Source, { match = ['*'] }: KeyChoice): Source {
  const patterns = match.map((pattern) => utf8Bytes(pattern));
  // As in SCAN, a lone star also matches the empty key.
  const matches = (key: Uint8Array): boolean => match.includes('*') || patterns.some((each) => globMatch(each, key));
  return {
    ...source,
    async *batches() {
      for await (const batch of source.batches()) {
        const keys = batch.keys.filter(({ key }) => matches(key));
        signal.throwIfAborted();
        reporter.advance(batch.keys.length - keys.length);
        if (keys.length > 0) yield { ...batch, keys };
      }
    },
  };
}
