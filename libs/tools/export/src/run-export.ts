/** `hypercache export`: writes one store and the function libraries as an RDB file. */
import { RdbFileWriter } from '#libs/protocol/rdb';
import { Connection, counted, withSentence } from '#libs/tools/client';
import {
  checkPlacements,
  checkSeesAllKeys,
  checkStoreNames,
  type Job,
  librariesIfAny,
  listStores,
  openStores,
  outputAt,
  pauseText,
  readKeys,
  type StoreFields,
  type StoresSource,
} from '#libs/tools/keys';
import { checkOnlyDefaultStore, type OmissionFlags, Omissions } from './omissions.js';

export interface ExportOptions extends OmissionFlags {
  readonly keyByKey?: boolean;
}

/** Without a chosen store, it exports the store `default`, and no other one may have keys. */
export async function runExport(
  job: Job,
  path: string,
  chosen: string | undefined,
  options: ExportOptions = {},
): Promise<void> {
  const { streamFormat, fieldExpiries, keyByKey: isKeyByKey = false } = options;
  const store = chosen ?? 'default';
  const output = outputAt(path, job.signal);
  const { server, reporter } = job;
  const writer = new RdbFileWriter(streamFormat, fieldExpiries === 'none' ? undefined : fieldExpiries);
  const omissions = new Omissions(options);
  let count = 0;
  async function* chunks(
    connection: Connection,
    source: StoresSource,
    definitions: readonly StoreFields[],
  ): AsyncGenerator<Uint8Array> {
    for (const code of await librariesIfAny(connection, (text) => reporter.warn(text))) writer.addLibrary(code);
    for await (const { place, keys } of readKeys(source, 'Exporting', job)) {
      for (const key of keys) {
        const admitted = omissions.admit(key, place);
        if (admitted === undefined) continue;
        writer.addKey(place.database, admitted);
        count++;
      }
      yield writer.take();
    }
    omissions.check();
    // A scan begins again after a change of prefixes, and Redis refuses a file that has a key twice.
    if (source.pauseMs === undefined) await checkPlacements(connection, definitions);
    yield writer.finish();
  }
  let connection: Connection | undefined;
  let source: StoresSource | undefined;
  try {
    connection = await Connection.open(server, job);
    const definitions = (await listStores(connection)).filter(({ name }) => name === store);
    checkStoreNames([store], definitions, server.name);
    await checkSeesAllKeys(connection, definitions);
    if (chosen === undefined) await checkOnlyDefaultStore(connection);
    source = await openStores(job, connection, { stores: definitions, idleStores: [], isKeyByKey });
    const bytes = await output.write(chunks(connection, source, definitions));
    reporter.result(
      `Exported ${counted(count, 'key')} to ${output.name} (${counted(bytes, 'byte')}).${pauseText(source)}`,
    );
  } catch (error) {
    throw withSentence(error, output.failureText);
  } finally {
    await source?.close();
    connection?.close();
  }
  for (const warning of omissions.warnings()) reporter.warn(warning);
}
