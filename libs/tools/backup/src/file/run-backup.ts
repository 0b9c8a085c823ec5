/** `hypercache backup`: takes a cut, and writes the definitions and the keys of each store while the cluster keeps serving. */
import { fieldsOf, listOf, textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection, counted, ToolError, withSentence } from '#libs/tools/client';
import {
  checkPlacements,
  checkSeesAllKeys,
  checkStoreNames,
  CutLost,
  type Job,
  librariesOf,
  listStores,
  openStores,
  type Output,
  outputAt,
  pauseText,
  readKeys,
  STANDARD_STREAM,
  type StoreFields,
  type StoresSource,
} from '#libs/tools/keys';
import { compressed } from '../objects/compression.js';
import { type BucketOptions, UnconfirmedUpload } from '../objects/object-store.js';
import { isBucketUrl, openBucket } from '../objects/open-objects.js';
import { partBytesFor } from '../objects/upload-parts.js';
import { awaitRebalance } from './await-rebalance.js';
import { type BackupKeys, encodeBackup, type Manifest } from './backup-file.js';
import { clusterReportOf } from './cluster-report.js';

/** How often a backup is begun if it keeps losing its cut. */
const MAX_ATTEMPTS = 4;

/** With `storeNames`, the backup holds only those stores, and no users or function libraries. */
export async function runBackup(
  job: Job & BucketOptions,
  path: string,
  storeNames: readonly string[],
  isKeyByKey = false,
): Promise<void> {
  const output = await backupOutput(job, path, () =>
    Connection.use(job.server, job, (connection) => estimateBytes(connection, storeNames)),
  );
  for (let attempt = 1; ; attempt++) {
    try {
      return await writeBackup(job, output, storeNames, isKeyByKey);
    } catch (error) {
      // Standard output cannot take back what it has been given.
      const isRepeatable = error instanceof CutLost && path !== STANDARD_STREAM && attempt < MAX_ATTEMPTS;
      if (!isRepeatable) throw failureOf(error, output);
      job.reporter.warn(`The backup starts again: ${error.message}.`);
    }
  }
}

/** Writes a backup of keys that were read without a server. */
export async function saveBackup(
  job: Job & BucketOptions,
  path: string,
  manifest: Manifest,
  batches: AsyncIterable<BackupKeys>,
): Promise<void> {
  const output = await backupOutput(job, path, async () => undefined);
  const text = await writeKeys(output, manifest, batches).catch((error: unknown) => {
    throw failureOf(error, output);
  });
  job.reporter.result(text);
}

function failureOf(error: unknown, { failureText }: Output): unknown {
  return withSentence(error, error instanceof UnconfirmedUpload ? 'The object may have been written.' : failureText);
}

/** Returns the sentence that reports the result. */
async function writeKeys(output: Output, manifest: Manifest, batches: AsyncIterable<BackupKeys>): Promise<string> {
  let count = 0;
  async function* counting(): AsyncGenerator<BackupKeys> {
    for await (const batch of batches) {
      count += batch.keys.length;
      yield batch;
    }
  }
  const bytes = await output.write(encodeBackup(manifest, counting()));
  return `Backed up ${contentsText(count, manifest)} to ${output.name} (${counted(bytes, 'byte')}).`;
}

async function backupOutput(
  job: Job & BucketOptions,
  url: string,
  estimate: () => Promise<number | undefined>,
): Promise<Output> {
  if (!isBucketUrl(url)) return outputAt(url, job.signal);
  const { bucket, path } = await openBucket(url, job);
  if (path === '' || path.endsWith('/'))
    throw new ToolError(`${url} names no object; add a name, or --follow for an archive`);
  return {
    name: url,
    failureText: 'No object was written.',
    write: async (chunks) => bucket.upload(path, compressed(chunks), partBytesFor(await estimate())),
  };
}

/** Returns the uncompressed size of the stores in memory and on disk, or undefined if the user may not ask. */
async function estimateBytes(connection: Connection, storeNames: readonly string[]): Promise<number | undefined> {
  let bytes = 0;
  for (const name of storeNames.length > 0 ? storeNames : namesOf(await listStores(connection))) {
    const reply = await connection.reply(['HSTATS', name]);
    if (reply instanceof RespError) return undefined;
    for (const field of ['used_bytes', 'compression_saved_bytes', 'disk_bytes'])
      bytes += Number(fieldsOf(reply).get(field) ?? 0);
  }
  return bytes;
}

async function writeBackup(
  job: Job,
  output: Output,
  storeNames: readonly string[],
  isKeyByKey: boolean,
): Promise<void> {
  let connection: Connection | undefined;
  let source: StoresSource | undefined;
  try {
    connection = await Connection.open(job.server, job);
    if (!isKeyByKey) await awaitRebalance(job, connection);
    const { stores } = await readManifest(connection, storeNames);
    const names = namesOf(stores);
    await checkSeesAllKeys(connection, stores);
    const idleStores = namesOf(stores.filter((store) => store.idle_ttl_ms > 0));
    source = await openStores(job, connection, { stores, idleStores, isKeyByKey });
    // Read again, so that the backup has every store, user and function that existed at the cut.
    const manifest = { ...(await readManifest(connection, storeNames)), isOneMoment: source.pauseMs !== undefined };
    if (namesOf(manifest.stores).join() !== names.join()) {
      throw connection.failure('a store was created or dropped while the backup began; repeat it');
    }
    async function* batches(from: StoresSource, through: Connection): AsyncGenerator<BackupKeys> {
      yield* readKeys(from, 'Backing up', job);
      await checkPlacements(through, stores);
    }
    job.reporter.result((await writeKeys(output, manifest, batches(source, connection))) + pauseText(source));
    if (storeNames.length === 0) await recordBackup(job, connection);
  } finally {
    await source?.close();
    connection?.close();
  }
}

/** The backup is complete, so a failure is only a warning. */
async function recordBackup({ reporter }: Job, connection: Connection): Promise<void> {
  const reply = await connection.reply(['HC.BACKUP', 'RECORD']).catch((error: Error) => error);
  if (reply instanceof RespError ? reply.code === 'NOPERM' : !(reply instanceof Error)) return;
  reporter.warn(`The time of this backup was not recorded for the metric of its age: ${(reply as Error).message}`);
}

function namesOf(stores: readonly StoreFields[]): string[] {
  return stores.map(({ name }) => name);
}

export function contentsText(keys: number, { stores, users, libraries }: Omit<Manifest, 'startedAt'>): string {
  const parts = [counted(keys, 'key'), counted(stores.length, 'store'), counted(users.length, 'user')];
  return `${parts.join(', ')} and ${counted(libraries.length, 'function library', 'function libraries')}`;
}

export async function readManifest(connection: Connection, storeNames: readonly string[]): Promise<Manifest> {
  const report = await clusterReportOf(connection);
  const origin = { startedAt: new Date().toISOString(), ...(report !== '' && { isStandalone: report === undefined }) };
  const stores = await listStores(connection);
  checkStoreNames(storeNames, stores, connection.server.name);
  if (storeNames.length > 0) {
    return { ...origin, stores: stores.filter(({ name }) => storeNames.includes(name)), users: [], libraries: [] };
  }
  const users = listOf(await connection.call(['ACL', 'LIST'])).map(textOf);
  await checkSeesAllStores(connection, users);
  return { ...origin, stores, users, libraries: (await librariesOf(connection)).map(textOf) };
}

/** STORE LIST silently omits the stores that the user may not use. */
async function checkSeesAllStores(connection: Connection, users: readonly string[]): Promise<void> {
  const name = textOf(await connection.call(['ACL', 'WHOAMI']));
  const line = users.find((each) => each.split(' ')[1] === name) ?? '';
  const rules = line.split(' (')[0].split(' ');
  if (rules.includes('store=*') || !rules.some((rule) => rule === 'resetstores' || rule.startsWith('store='))) return;
  throw connection.failure(`the user ${name} may not use all stores; choose stores with --store`);
}
