/** An RDB file as a source. Opening it checks the whole file, so that a damaged one imports nothing. A position counts keys. */
import { type FileHandle, open } from 'node:fs/promises';
import { MODULE_FORMATS } from '#libs/commands';
import { type FetchedKey, RdbError, RdbFileReader, type RdbRecord, type ServerVersion } from '#libs/protocol/rdb';
import { keyAt, keyText, ToolError } from '#libs/tools/client';
import { describeMissingWrites } from './aof-base.js';
import { type Batch, MAX_BATCH_BYTES, MAX_BATCH_KEYS, type Source } from './source.js';

const CHUNK_BYTES = 256 * 1024;
/** A file cannot be read past a record of an unknown length, but a server sends each key by itself. */
const UNREADABLE_ADVICE =
  'import from a running server instead, without --follow; --skip-unsupported then leaves out the keys of unknown types';

const INDEXES_LEFT_OUT =
  'its search indexes are left out; FT._LIST at the source names them, and FT.CREATE creates them';

export interface OpenFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly bytes: number;
}

export interface RdbSource extends Source {
  /** The database that is selected where the replication stream continues after this snapshot. */
  readonly streamDatabase: number;
  readonly server: ServerVersion | undefined;
}

interface SurveyOptions {
  /** Whether an unsupported key in this database is an error. */
  readonly needsAllKeys: (database: number) => boolean;
  /** Called if the file is the base of an append-only file. */
  readonly onAofBase?: () => Promise<void>;
  /** Whether a stream of commands follows, which completes or removes the keys of the slots that Valkey was receiving. */
  readonly allowsSlotImport?: boolean;
  readonly signal?: AbortSignal;
  readonly warn?: (line: string) => void;
  /** Receives the warning about search indexes instead. */
  readonly onIndexes?: (line: string) => void;
}

export interface RdbSourceOptions extends SurveyOptions {
  /** Whether the base of an append-only file is read although it lacks later writes. */
  readonly allowsAofBase: boolean;
  readonly warn: (line: string) => void;
}

export async function openRdbSource(path: string, options: RdbSourceOptions): Promise<Source> {
  const handle = await open(path);
  try {
    const status = await handle.stat();
    if (!status.isFile()) throw new ToolError(`${path} is not a regular file`);
    const file = { path, handle, bytes: status.size };
    const source = await rdbSourceOf(file, { ...options, onAofBase: () => checkAofBase(path, options) });
    return { ...source, identity: `${status.size} bytes, modified at ${status.mtimeMs}` };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** Returns the length of the RDB file at the start of an append-only file. */
export async function commandsOffset(file: OpenFile): Promise<number> {
  const reader = new RdbFileReader(file.bytes, true);
  const groups = recordsOf(file, reader);
  while ((await groups.next()).done !== true);
  return reader.offset;
}

/** Reads the first `bytes` of an open file. */
export async function rdbSourceOf(file: OpenFile, options: SurveyOptions): Promise<RdbSource> {
  const counts = new Map<number, number>();
  const libraries: Uint8Array[] = [];
  const reader = new RdbFileReader(file.bytes, false, MODULE_FORMATS);
  // The first unreadable key is reported last, because damage to the file also makes keys unreadable.
  let unreadable: string | undefined;
  for await (const records of recordsOf(file, reader)) {
    options.signal?.throwIfAborted();
    for (const record of records) {
      if (record.type === 'library') libraries.push(record.code);
      if (record.type !== 'key') continue;
      const { key, database } = record;
      counts.set(database, (counts.get(database) ?? 0) + 1);
      if (!('problem' in record) || !options.needsAllKeys(database)) continue;
      unreadable ??= `${keyAt(key, { store: 'default', database })}: ${record.problem}`;
    }
  }
  if (reader.hasSlotImport && options.allowsSlotImport !== true) {
    throw new ToolError(`${file.path}: the file was saved during a slot migration; save it again after that has ended`);
  }
  if (reader.hasSearchData) (options.onIndexes ?? options.warn)?.(`${file.path}: ${INDEXES_LEFT_OUT}`);
  if (reader.isAofBase) await options.onAofBase?.();
  if (unreadable !== undefined)
    throw new ToolError(`${file.path}: ${unreadable}; --skip-unsupported leaves such keys out`);
  return {
    identity: file.path,
    sizes: [...counts].map(([database, keys]) => ({ place: { store: 'default', database }, keys })),
    libraries,
    policy: reader.hasUsage && !reader.hasProtectedKeys ? 'allkeys-lru' : undefined,
    expiryPrecisionMs: 0,
    streamDatabase: reader.streamDatabase,
    server: reader.server,
    batches: (position = '0') => batchesOf(file, Number(position)),
    close: () => file.handle.close(),
  };
}

async function checkAofBase(path: string, { allowsAofBase, warn }: RdbSourceOptions): Promise<void> {
  const missing = await describeMissingWrites(path);
  if (missing === undefined) return;
  if (allowsAofBase) return warn(`${missing}.`);
  const advice = 'name its folder to import them too, or pass --allow-aof-base to do without them';
  throw new ToolError(`${missing}; ${advice}`);
}

async function* batchesOf(file: OpenFile, skipped: number): AsyncGenerator<Batch> {
  let position = 0;
  for await (const records of recordsOf(file)) {
    const batches: { place: Batch['place']; keys: FetchedKey[]; position?: string }[] = [];
    for (const record of records) {
      if (record.type !== 'key' || ++position <= skipped) continue;
      const { database } = record;
      if (batches.at(-1)?.place.database !== database)
        batches.push({ place: { store: 'default', database }, keys: [] });
      batches.at(-1)!.keys.push(record);
      batches.at(-1)!.position = String(position);
    }
    yield* batches;
  }
}

/** Yields the records in groups that fit a batch. */
async function* recordsOf(
  { path, handle, bytes }: OpenFile,
  reader = new RdbFileReader(bytes, false, MODULE_FORMATS),
): AsyncGenerator<RdbRecord[]> {
  let records: RdbRecord[] = [];
  let groupBytes = 0;
  for (let readBytes = 0; ;) {
    const record = nextRecord(reader, path);
    if (record === undefined) {
      const length = Math.min(CHUNK_BYTES, bytes - readBytes);
      const { buffer, bytesRead } = await handle.read(new Uint8Array(length), 0, length, readBytes);
      if (bytesRead === 0) throw new ToolError(`${path}: at offset ${readBytes}: the file has become shorter`);
      reader.push(buffer.subarray(0, bytesRead));
      readBytes += bytesRead;
      continue;
    }
    if (record.type === 'end') return yield records;
    records.push(record);
    groupBytes += reader.decodedBytes;
    if (records.length < MAX_BATCH_KEYS && groupBytes < MAX_BATCH_BYTES) continue;
    yield records;
    records = [];
    groupBytes = 0;
  }
}

function nextRecord(reader: RdbFileReader, path: string): RdbRecord | undefined {
  try {
    return reader.next();
  } catch (error) {
    if (!(error instanceof RdbError)) throw error;
    const key = reader.key === undefined ? '' : `, key ${keyText(reader.key)}`;
    const advice = error.fault === 'unsupported' ? `; ${UNREADABLE_ADVICE}` : '';
    throw new ToolError(`${path}: at offset ${reader.offset}${key}: ${error.message}${advice}`);
  }
}
