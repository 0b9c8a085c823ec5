/** `hypercache backup`: reads the definitions, then the keys of each store, while the cluster keeps serving. */
import { listOf, textOf } from '#libs/protocol/rdb';
import { Connection } from '../connection.js';
import type { Job } from '../job.js';
import { counted, withSentence } from '../messages.js';
import { writeOutputFile } from '../output-file.js';
import { checkSeesAllKeys, readKeys } from '../read-keys.js';
import { hyperCacheSource, librariesOf } from '../sources/server-source.js';
import { checkStoreNames, listStores, placesOf } from '../store-definitions.js';
import { type BackupKeys, encodeBackup, type Manifest } from './backup-file.js';

/** With `storeNames`, the backup holds only those stores, and no users or function libraries. */
export async function runBackup(job: Job, path: string, storeNames: readonly string[]): Promise<void> {
  let connection: Connection | undefined;
  try {
    connection = await Connection.open(job.server, job);
    const manifest = await readManifest(connection, storeNames);
    const places = manifest.stores.flatMap(({ name }) => placesOf(name));
    await checkSeesAllKeys(connection, places);
    const idleStores = manifest.stores.filter((store) => store.idle_ttl_ms > 0).map(({ name }) => name);
    const source = await hyperCacheSource(connection, places, idleStores);
    let count = 0;
    async function* batches(): AsyncGenerator<BackupKeys> {
      for await (const batch of readKeys(source, 'Backing up', job)) {
        count += batch.keys.length;
        yield batch;
      }
    }
    const bytes = await writeOutputFile(path, encodeBackup(manifest, batches()));
    job.reporter.result(`Backed up ${contentsText(count, manifest)} to ${path} (${counted(bytes, 'byte')}).`);
  } catch (error) {
    throw withSentence(error, 'No file was written.');
  } finally {
    connection?.close();
  }
}

export function contentsText(keys: number, { stores, users, libraries }: Omit<Manifest, 'startedAt'>): string {
  const parts = [counted(keys, 'key'), counted(stores.length, 'store'), counted(users.length, 'user')];
  return `${parts.join(', ')} and ${counted(libraries.length, 'function library', 'function libraries')}`;
}

async function readManifest(connection: Connection, storeNames: readonly string[]): Promise<Manifest> {
  const startedAt = new Date().toISOString();
  const stores = await listStores(connection);
  checkStoreNames(storeNames, stores, connection.server.name);
  if (storeNames.length > 0) {
    return { startedAt, stores: stores.filter(({ name }) => storeNames.includes(name)), users: [], libraries: [] };
  }
  const users = listOf(await connection.call(['ACL', 'LIST'])).map(textOf);
  await checkSeesAllStores(connection, users);
  return { startedAt, stores, users, libraries: (await librariesOf(connection)).map(textOf) };
}

/** STORE LIST silently omits the stores that the user may not use. */
async function checkSeesAllStores(connection: Connection, users: readonly string[]): Promise<void> {
  const name = textOf(await connection.call(['ACL', 'WHOAMI']));
  const line = users.find((each) => each.split(' ')[1] === name) ?? '';
  const rules = line.split(' (')[0].split(' ');
  if (rules.includes('store=*') || !rules.some((rule) => rule === 'resetstores' || rule.startsWith('store='))) return;
  throw connection.failure(`the user ${name} may not use all stores; choose stores with --store`);
}
