/** `hypercache restore`: checks the file and the target, then restores the stores, libraries, keys, indexes and users, in that order. */
import { RESTORE_CLIENT_NAME } from '#libs/commands';
import { Connection, counted, ToolError, withSentence } from '#libs/tools/client';
import {
  checkStoreNames,
  type Job,
  KeyCopy,
  librariesOf,
  listStores,
  loadLibraries,
  missingDatabaseText,
  ownStoreOf,
  placesOf,
  sizesOf,
  type StoreFields,
  totalKeys,
  verifyKeys,
} from '#libs/tools/keys';
import { Archive } from '../archive/archive.js';
import { checkArchives } from '../archive/check-archive.js';
import { openPoint, type PointChoice } from '../archive/open-point.js';
import type { Manifest } from '../file/backup-file.js';
import { type BackupInput, openInput } from '../file/backup-input.js';
import { type Backup, openBackup } from '../file/backup-source.js';
import { type ObjectStore, Refusal } from '../objects/object-store.js';
import { clusterReportOf } from '../file/cluster-report.js';
import { checkDurableStores, clusterDefaults, warnOfFewReplicas } from './restore-replicas.js';
import { isRestoredInPlace, restoredSettings, settingsWarnings } from './restore-settings.js';
import { checkPlaces, choosesKeys, type KeyChoice, restoreKeys } from './restore-keys.js';
import { checkRights, mayAlterStore } from './restore-rights.js';
import { restoreIndexes, restoreStore, restoreUsers } from './restore-definitions.js';
import { contentsText } from '../file/run-backup.js';

export interface RestoreOptions extends PointChoice, KeyChoice {
  /** Restores only these stores, and no users or function libraries. Empty for everything. */
  readonly stores: readonly string[];
  /** Replication factors by store name, in place of those in the backup. */
  readonly replicas: ReadonlyMap<string, number>;
  /** The user is confined to the one store, and may not change its settings, so only keys and indexes are restored. */
  readonly isOwnStore?: boolean;
  /** Only checks the file. */
  readonly check?: boolean;
  /** The path names a single backup, even if an archive has the same address. */
  readonly single?: boolean;
  readonly overwrite?: boolean;
  /** Stores that exist in the target keep their settings. */
  readonly keepSettings?: boolean;
  /** Stores that exist get the backup's settings even where those are weaker. */
  readonly allowWeaker?: boolean;
  readonly replaceUsers?: boolean;
}

export async function runRestore(job: Job, path: string, options: RestoreOptions): Promise<void> {
  let backup: Backup | undefined;
  let target: Connection | undefined;
  let isChanging = false;
  try {
    const includes = (store: string): boolean => options.stores.length === 0 || options.stores.includes(store);
    const input = await openInput(path, job);
    await checkKind(input, options);
    if ('records' in input) {
      if ((options.toMs ?? options.clusterId) !== undefined) {
        await input.close();
        throw new ToolError(`${input.name} is a single backup; --to and --cluster-id need an archive`);
      }
      backup = await openBackup(input, includes, job);
    } else if (options.check === true && options.toMs === undefined) return await checkArchives(job, input, options);
    else backup = await openPoint(job, input, options, includes);
    const chosen = chosenPart(backup.manifest, options);
    if (options.check === true) {
      const moment = chosen.isOneMoment === true ? 'are those of one moment' : 'were read one by one';
      return job.reporter.result(
        `${backup.name} is intact. It holds ${contentsText(totalKeys(backup), chosen)} from ${chosen.startedAt}. The keys ${moment}.`,
      );
    }
    target = await Connection.open(job.server, { ...job, clientName: RESTORE_CLIENT_NAME });
    if (choosesKeys(options)) {
      const stores = await checkPlaces(job, target, backup, options);
      isChanging = true;
      return await restoreKeys(job, { backup, target, stores }, options);
    }
    const existing = await listStores(target);
    if (await namesOwnStore(target, options)) options = { ...options, isOwnStore: true };
    const { plan, warnings } = await planOf(target, existing, chosen, options);
    checkDefaultReplicas(existing, options);
    checkDatabases(existing, backup);
    if (options.isOwnStore !== true) {
      await checkRights(target, existing, plan);
      await checkDurableStores(target, plan.stores);
    }
    if (options.overwrite !== true) {
      await checkEmpty(target, existing, plan);
      checkKeepsHistories(target, existing, plan);
    }
    isChanging = true;
    for (const warning of warnings) job.reporter.warn(warning);
    await restore(job, { backup, plan, target, existing }, options);
  } catch (error) {
    throw isChanging ? error : withSentence(error, 'Nothing was changed.');
  } finally {
    target?.close();
    await backup?.close();
  }
}

/** Whether a confined user has named its store, and may not change that store's settings. */
async function namesOwnStore(target: Connection, { stores, isOwnStore }: RestoreOptions): Promise<boolean> {
  if (isOwnStore === true || stores.length !== 1 || (await ownStoreOf(target)) !== stores[0]) return false;
  return !(await mayAlterStore(target, stores[0]));
}

/** Never guesses between a single backup and an archive of the same address. */
async function checkKind(input: BackupInput | ObjectStore, { single = false }: RestoreOptions): Promise<void> {
  const { name } = input;
  if (!('records' in input)) {
    if (single) throw new ToolError(`${name} is not a single backup`);
    return;
  }
  if (single || input.folder === undefined) return;
  const archives = await Archive.allIn(input.folder).catch((error: unknown) => {
    // The user may have the right to read only the one object.
    if (error instanceof Refusal) return [];
    throw error;
  });
  if (archives.length === 0) return;
  throw new ToolError(
    `${name} is both a single backup and an archive; use ${name}/ for the archive, or add --single for the backup`,
  );
}

function chosenPart(manifest: Manifest, { stores: names, replicas }: RestoreOptions): Manifest {
  checkStoreNames([...names, ...replicas.keys()], manifest.stores, 'the backup');
  // A backup that does not name its origin counts as a standalone server's if it has no replicated store.
  const { stores, isStandalone = stores.every((store) => store.replicas === 1) } = manifest;
  const part = names.length > 0 && {
    stores: stores.filter(({ name }) => names.includes(name)),
    users: [],
    libraries: [],
  };
  return { ...manifest, isStandalone, ...part };
}

/** Returns the backup with the settings that its stores get, and the warnings about those. */
async function planOf(
  target: Connection,
  existing: readonly StoreFields[],
  manifest: Manifest,
  { replicas, keepSettings = false, allowWeaker = false, isOwnStore = false }: RestoreOptions,
): Promise<{ readonly plan: Manifest; readonly warnings: readonly string[] }> {
  if (isOwnStore) {
    const [{ name, indexes = [] }] = manifest.stores;
    checkStoreNames([name], existing, target.server.name);
    return { plan: { ...manifest, stores: [{ ...existing[0], indexes }] }, warnings: [] };
  }
  const entersCluster = manifest.isStandalone === true && (await clusterReportOf(target)) !== undefined;
  const cluster = entersCluster ? await clusterDefaults(target, existing) : undefined;
  const warnings: string[] = [];
  const stores = manifest.stores.map((store) => {
    const found = existing.find(({ name }) => name === store.name);
    const choice = { existing: found, cluster, replicas: replicas.get(store.name), keepSettings, allowWeaker };
    const wanted = restoredSettings(store, choice);
    warnings.push(...settingsWarnings(store, wanted, choice));
    return wanted;
  });
  return { plan: { ...manifest, stores }, warnings };
}

function checkDefaultReplicas(existing: readonly StoreFields[], { replicas }: RestoreOptions): void {
  const actual = existing.find(({ name }) => name === 'default')?.replicas ?? 0;
  if ((replicas.get('default') ?? actual) >= actual) return;
  const advice = 'start a new cluster with another cluster.replication_factor';
  throw new ToolError(`the store default has the replication factor ${actual}, which cannot be lowered; ${advice}`);
}

function checkDatabases(existing: readonly StoreFields[], { sizes }: Backup): void {
  for (const { place } of sizes.toSorted((a, b) => b.place.database - a.place.database)) {
    const places = placesOf({ name: place.store, databases: existing.at(0)?.databases });
    if (place.database < places.length) continue;
    throw new ToolError(`the store ${place.store} of the backup uses ${missingDatabaseText(place.database, places)}`);
  }
}

/** A backup of chosen stores has no users, and needs only those stores to be empty. */
async function checkEmpty(target: Connection, existing: readonly StoreFields[], plan: Manifest): Promise<void> {
  const isWhole = plan.users.length > 0;
  const refuse = (problem: string): Error => target.failure(`${problem}; --overwrite replaces what the backup holds`);
  for (const { name, indexes, databases } of existing) {
    if (!isWhole && !plan.stores.some((store) => store.name === name)) continue;
    const keys = totalKeys({ sizes: await sizesOf(target, placesOf({ name, databases })) });
    if (keys > 0) throw refuse(`the target is not empty: the store ${name} has ${counted(keys, 'key')}`);
    if (indexes !== undefined) throw refuse(`the target is not empty: the store ${name} has search indexes`);
  }
  if (plan.libraries.length > 0 && (await librariesOf(target)).length > 0) {
    throw refuse('the target is not empty: it has function libraries');
  }
}

/** A store without keys can still have a history. Dropping the store deletes it, and so does a shorter HISTORY. */
function checkKeepsHistories(target: Connection, existing: readonly StoreFields[], plan: Manifest): void {
  for (const store of existing) {
    const { name, history_ms: historyMs } = store;
    const wanted = plan.stores.find((each) => each.name === name);
    if (wanted === undefined || historyMs <= (isRestoredInPlace(store, wanted) ? wanted.history_ms : 0)) continue;
    throw target.failure(`the store ${name} keeps a history, which the restore would delete; --overwrite allows that`);
  }
}

interface Restore {
  readonly backup: Backup;
  readonly plan: Manifest;
  readonly target: Connection;
  readonly existing: readonly StoreFields[];
}

async function restore(job: Job, { backup, plan, target, existing }: Restore, options: RestoreOptions): Promise<void> {
  const { reporter } = job;
  const allowsEviction = options.allowEviction === true;
  const copy = new KeyCopy(target, plan.stores, job, { skipsUnsupported: false, allowsEviction, mayOverdraw: true });
  try {
    for (const store of plan.stores) {
      job.signal.throwIfAborted();
      if (options.isOwnStore === true) {
        await target.call(['FLUSHALL'], { store: store.name, database: 0 });
        continue;
      }
      const previous = existing.find(({ name }) => name === store.name);
      await restoreStore(target, store, previous, reporter);
      if (previous !== undefined && !isRestoredInPlace(previous, store) && options.overwrite !== true)
        reporter.warn(`The empty store ${store.name} was dropped and recreated.`);
    }
    if (plan.libraries.length > 0) {
      await target.call(['FUNCTION', 'FLUSH']);
      await loadLibraries(target, backup.libraries);
    }
    reporter.begin('Restoring', totalKeys(backup));
    await copy.copy(backup.batches());
    if (options.verify === true) await verifyKeys(backup, target, plan.stores, job);
    for (const store of plan.stores) await restoreIndexes(target, store);
    await warnOfFewReplicas(target, plan.stores, reporter);
    const users = await restoreUsers(target, plan.users, options.replaceUsers === true, reporter);
    reporter.result(
      `Restored ${contentsText(copy.written, { ...plan, users })} from ${plan.startedAt}.${copy.leftOut}`,
    );
  } catch (error) {
    const restored = `Restored ${counted(copy.written, 'key')} before that.`;
    throw withSentence(error, `${restored} Repeat the command with --overwrite to start again.`);
  }
}
