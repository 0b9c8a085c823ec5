/** `hypercache backup --from-log`: writes a backup of a past moment, or lists the moments that are worth one. */
import type { FrozenFolder } from '#libs/adapters/disk-files';
import { type CutKey, listedFields } from '#libs/commands';
import { type ClusterTable, databasesOf, type TableStore } from '#libs/control/cluster';
import { isoText, secondsHint } from '#libs/data/history';
import type { PastVisitor } from '#libs/durability/event-log';
import type { Codec } from '#libs/foundation/ports';
import {
  type DeletionMoment,
  Deletions,
  KeyPlacement,
  type MomentPlan,
  MomentScan,
  MomentStores,
  planMoment,
} from '#libs/hosts/storage-host';
import { globMatch } from '#libs/protocol/resp';
import { type BackupKeys, type BucketOptions, saveBackup } from '#libs/tools/backup';
import { counted, keyText, ToolError } from '#libs/tools/client';
import { batchesOf, checkStoreNames, type Job, type StoreFields } from '#libs/tools/keys';
import { replay, withLogFolders } from './log-folders.js';

const MAX_LISTED = { partitions: 20, moments: 20, prefixes: 3 } as const;

export interface LogSelection {
  readonly folders: readonly string[];
  /** Empty for all stores. */
  readonly storeNames: readonly string[];
}

export interface MomentSelection extends LogSelection {
  readonly atMs: number;
  /** Empty for all keys. */
  readonly patterns: readonly string[];
}

export type FromLogJob = Job & BucketOptions & { readonly codec?: Codec };

export function backUpMoment(job: FromLogJob, path: string, selection: MomentSelection): Promise<void> {
  const { atMs, storeNames, patterns } = selection;
  return withLogFolders(selection.folders, async ({ folders, tables }) => {
    const [table] = tables;
    const chosen = chosenStores(table, storeNames);
    const stores = chosen.filter(({ engine }) => engine !== 'tiered');
    for (const { name } of chosen.filter((store) => !stores.includes(store)))
      job.reporter.warn(`The store ${name} is left out: it is tiered, so the log lacks its values.`);
    if (stores.length === 0) throw new ToolError('no store is left to back up');
    const scans = new Map(folders.map((folder) => [folder, new MomentScan(table, atMs)]));
    for (const [folder, scan] of scans) scan.isDamaged = !(await readWhole(job, folder, scan.baseUntilMs, scan));
    const plan = planMoment({ table, stores, atMs }, [...scans.values()]);
    checkPlan(plan);
    for (const id of new Set([...scans.values()].flatMap(({ storeIds }) => [...storeIds]))) {
      if (storeNames.length === 0 && !table.stores.some((store) => store.id === id))
        job.reporter.warn(`The store ${storeName(tables, id)} is left out: it has been dropped.`);
    }
    const manifest = {
      startedAt: isoText(atMs),
      isOneMoment: true,
      stores: stores.map((store) => fieldsOf(store, table)),
      users: [],
      libraries: storeNames.length > 0 ? [] : (table.libraries ?? []).map(({ code }) => code),
    };
    await saveBackup(job, path, manifest, keysOf(job, plan, scans, patterns));
  });
}

export function listDeletions(job: FromLogJob, selection: LogSelection): Promise<void> {
  return withLogFolders(selection.folders, async ({ folders, tables }) => {
    const ids = chosenStores(tables[0], selection.storeNames).map(({ id }) => id);
    const deletions = new Deletions();
    for (const folder of folders) await readWhole(job, folder, 0, deletions);
    const moments = deletions.moments().filter(({ storeId }) => ids.includes(storeId));
    const size = ({ isFlush, keys }: DeletionMoment): number => (isFlush ? Number.MAX_SAFE_INTEGER : keys);
    const largest = moments.toSorted((a, b) => size(a) - size(b)).slice(-MAX_LISTED.moments);
    if (moments.length === 0) return job.reporter.result('The log has no flush, and no deletion of many keys.');
    for (const moment of moments.filter((each) => largest.includes(each)))
      job.reporter.result(
        `--at ${isoText(moment.firstMs - 1)}  store ${storeName(tables, moment.storeId)}: ${eventText(moment)}`,
      );
    if (moments.length > largest.length)
      job.reporter.result(`${counted(moments.length - largest.length, 'other moment')} not shown.`);
  });
}

/** Returns false if damage has ended the log. */
async function readWhole(
  job: FromLogJob,
  folder: FrozenFolder,
  baseMs: number,
  visitor: PastVisitor,
): Promise<boolean> {
  const { lost } = await replay(folder, baseMs, visitor);
  job.signal.throwIfAborted();
  if (lost !== undefined)
    job.reporter.warn(`The log in ${folder.root} is read only up to its damage: ${lost.path}: ${lost.problem}.`);
  return lost === undefined;
}

function checkPlan({ table, atMs, missing, earliestMs }: MomentPlan): void {
  if (earliestMs !== undefined)
    throw new ToolError(
      `the log does not reach back so far; the earliest moment is ${isoText(earliestMs)}${secondsHint(atMs)}`,
    );
  if (missing.length === 0) return;
  const listed =
    missing.slice(0, MAX_LISTED.partitions).join(', ') + (missing.length > MAX_LISTED.partitions ? ', ...' : '');
  const owners = new Set(missing.flatMap((partition) => table.partitions[partition].owners));
  const nodes = [...owners].map((index) => table.nodes[index].nodeId).sort();
  throw new ToolError(
    `the folders lack ${missing.length} of ${counted(table.partitions.length, 'partition')} at that moment: ${listed}. ` +
      `Give the folders of all their owners${nodes.length > 0 ? `, now ${nodes.join(', ')}` : ''}`,
  );
}

/** Only one node's entries are in memory at a time. Patterns are matched last, because a record can rename a key. */
async function* keysOf(
  { reporter, signal, codec }: FromLogJob,
  plan: MomentPlan,
  scans: ReadonlyMap<FrozenFolder, MomentScan>,
  patterns: readonly string[],
): AsyncGenerator<BackupKeys> {
  const { table, stores, atMs } = plan;
  const globs = patterns.includes('*') ? [] : patterns.map((pattern) => Buffer.from(pattern));
  const placements = new Map(stores.map((store) => [store, new KeyPlacement(store, table.partitions.length, atMs)]));
  const matching = (keys: readonly CutKey[]): readonly CutKey[] =>
    globs.length === 0 ? keys : keys.filter(({ key }) => globs.some((glob) => globMatch(glob, key)));
  let erasedKeys = 0;
  for (const [folder, scan] of scans) {
    const replayed = new MomentStores(plan, scan, codec);
    if (!replayed.isNeeded) continue;
    await replay(folder, scan.baseUntilMs, replayed);
    if (!replayed.complete())
      throw new ToolError(`the keys of ${folder.root} do not fit in memory; choose stores with --store`);
    for (const { store, partition, keys, erased } of replayed.keys()) {
      signal.throwIfAborted();
      erasedKeys += matching(erased).length;
      yield* batchesOf(store.name, placements.get(store)!.select(partition, matching(keys)), true);
    }
  }
  for (const [store, placement] of placements) yield* batchesOf(store.name, placement.rest(), true);
  if (erasedKeys > 0)
    reporter.warn(`HISTORY-FORGET has erased the values of ${counted(erasedKeys, 'key')}, which the backup lacks.`);
}

function chosenStores({ stores }: ClusterTable, names: readonly string[]): readonly TableStore[] {
  checkStoreNames(names, stores, 'the log');
  return names.length === 0 ? stores : stores.filter(({ name }) => names.includes(name));
}

/** The log has only a store's id, so a dropped store's name is known only if a node has missed the drop. */
function storeName(tables: readonly ClusterTable[], id: number): string {
  return tables.flatMap(({ stores }) => stores).find((store) => store.id === id)?.name ?? `with the id ${id}`;
}

function fieldsOf(store: TableStore, table: ClusterTable): StoreFields {
  const fields = listedFields(store, databasesOf(table));
  const plain = fields.map(([name, value]) => [name, typeof value === 'object' ? [...value].flat() : value]);
  return Object.fromEntries(plain) as StoreFields;
}

function eventText({ isFlush, keys, prefixes, firstMs, lastMs }: DeletionMoment): string {
  if (isFlush) return 'flushed';
  const most = [...prefixes].toSorted((a, b) => b[1] - a[1]).slice(0, MAX_LISTED.prefixes);
  const texts = most.map(
    ([prefix, count]) => `${keyText(Buffer.from(`${prefix}*`, 'latin1'))} ${count.toLocaleString('en-US')}`,
  );
  return `${counted(keys, 'key')} deleted in ${((lastMs - firstMs) / 1_000).toFixed(1)} s (${texts.join(', ')})`;
}
