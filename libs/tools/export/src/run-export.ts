/** `hypercache export`: writes one store and the function libraries as an RDB file. */
import {
  type FieldExpiryFormat,
  type ListpackFormat,
  needsMatchingFormat,
  type RdbKey,
  RdbFileWriter,
} from '#libs/protocol/rdb';
import { Connection, counted, keyAt, type Place, withSentence } from '#libs/tools/client';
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
  placesOf,
  readKeys,
  type StoreFields,
  type StoresSource,
} from '#libs/tools/keys';

const JSON_TYPE = 'ReJSON-RL';

export interface ExportOptions {
  readonly streamFormat?: ListpackFormat;
  readonly fieldExpiries?: FieldExpiryFormat;
  readonly skipJson?: boolean;
  readonly keyByKey?: boolean;
}

export async function runExport(job: Job, path: string, store: string, options: ExportOptions = {}): Promise<void> {
  const { streamFormat: format, keyByKey: isKeyByKey = false } = options;
  const output = outputAt(path, job.signal);
  const { server, reporter } = job;
  const writer = new RdbFileWriter(format, options.fieldExpiries);
  let formatWarning: string | undefined;
  let count = 0;
  let documents = 0;
  /** The number of keys of each type that Redis could not load. */
  const leftOut = new Map<string, number>();
  async function* chunks(
    connection: Connection,
    source: StoresSource,
    definitions: readonly StoreFields[],
  ): AsyncGenerator<Uint8Array> {
    for (const code of await librariesIfAny(connection, (text) => reporter.warn(text))) writer.addLibrary(code);
    for await (const { place, keys } of readKeys(source, 'Exporting', job)) {
      for (const key of keys) {
        const { value } = key;
        if (value.type === 'module' && !value.format.isRedisFormat) {
          leftOut.set(value.format.typeName, (leftOut.get(value.format.typeName) ?? 0) + 1);
          continue;
        }
        if (value.type === 'module' && value.format.typeName === JSON_TYPE) {
          documents++;
          if (options.skipJson === true) continue;
        }
        writer.addKey(place.database, key);
        count++;
      }
      if (format === undefined) formatWarning ??= formatWarningFor(keys, place);
      yield writer.take();
    }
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
    await checkSeesAllKeys(connection, placesOf(store));
    source = await openStores(job, connection, { stores: [store], idleStores: [], isKeyByKey });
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
  for (const [type, keys] of leftOut) {
    reporter.warn(`Left out ${counted(keys, 'key')} of the type ${type}, which Redis stores in another format.`);
  }
  if (documents > 0) reporter.warn(jsonWarning(documents, options));
  if (formatWarning !== undefined) reporter.warn(formatWarning);
  if (writer.hashesWithoutExpiries === 0) return;
  const hashes = counted(writer.hashesWithoutExpiries, 'hash', 'hashes');
  const advice = 'For Redis 7.4, Valkey 9 and later, export with --field-expiries redis or valkey.';
  reporter.warn(`The format of Redis 7.0 has no field expiry, so the fields of ${hashes} will not expire. ${advice}`);
}

function jsonWarning(documents: number, { skipJson }: ExportOptions): string {
  const keys = counted(documents, 'JSON key');
  if (skipJson === true) return `Left out ${keys}.`;
  return `The file has ${keys}. A server without a JSON module aborts when it loads the file; for such a server, export with --skip-json.`;
}

function formatWarningFor(keys: readonly RdbKey[], place: Place): string | undefined {
  const found = keys.find(({ value }) => value.type === 'stream' && needsMatchingFormat(value));
  if (found === undefined) return undefined;
  return (
    `Do not load this file into Redis 8.8, Valkey 9.1 or later: they abort when they read the ${keyAt(found.key, place)}, ` +
    'because of the length of one of its values. For those servers, export with --stream-format 8.8.'
  );
}
