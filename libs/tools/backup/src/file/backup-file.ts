/**
 * The backup format: a header with the version, then records. A record is a type (u8), a length (u32), a body and a
 * checksum. The checksum is the SHA-256 of the previous checksum (or the header) and the record's other bytes, so it
 * covers the whole file up to there. Integers are little-endian.
 *
 * | record   | body                                                                                                      |
 * | -------- | --------------------------------------------------------------------------------------------------------- |
 * | manifest | JSON. This is the first record.                                                                           |
 * | keys     | A store's name, a database (u8) and a count (u32). Per key: its name, its expiry (u64) and a DUMP payload. |
 * | end      | Empty.                                                                                                    |
 *
 * Each name and payload follows its length (u32). Keys in a database that release 0.7.0 lacks have the type `newKeys`, so
 * that it refuses the file instead of restoring them into another database.
 */
import { createHash } from 'node:crypto';
import { MODULE_FORMATS } from '#libs/commands';
import { ByteReader, ByteWriter } from '#libs/foundation/kernel';
import { decodePayload, encodePayload, type RdbKey, TRANSFER_LIMITS } from '#libs/protocol/rdb';
import { type Place, type StreamReader, ToolError } from '#libs/tools/client';
import { placesOf, type StoreFields } from '#libs/tools/keys';

const MAGIC = 'HCBACKUP';
const VERSION = '0001';
const HEADER = Buffer.from(MAGIC + VERSION);
const RECORDS = { manifest: 1, keys: 2, end: 3, newKeys: 4 } as const;
const HEAD_BYTES = 5;
const CHECKSUM_BYTES = 32;

export interface Manifest {
  /** The time at which the backup started, in ISO 8601. */
  readonly startedAt: string;
  /** Whether the keys are those of one moment. Backups of release 0.2.0 lack the field. */
  readonly isOneMoment?: boolean;
  /** Missing in backups of releases up to 0.7.0, and if the user had no right to CLUSTER INFO. */
  readonly isStandalone?: boolean;
  readonly stores: readonly StoreFields[];
  /** The lines of ACL LIST and the code of the function libraries, as Latin-1 text of their bytes. */
  readonly users: readonly string[];
  readonly libraries: readonly string[];
}

export interface BackupKeys {
  readonly place: Place;
  readonly keys: readonly RdbKey[];
}

export async function* encodeBackup(
  manifest: Manifest,
  batches: AsyncIterable<BackupKeys>,
): AsyncGenerator<Uint8Array> {
  let checksum: Buffer = HEADER;
  const record = (type: number, body: Uint8Array): Buffer => {
    const head = Buffer.of(type, 0, 0, 0, 0);
    head.writeUInt32LE(body.length, 1);
    checksum = checksumOf(checksum, head, body);
    return Buffer.concat([head, body, checksum]);
  };
  yield HEADER;
  yield record(RECORDS.manifest, Buffer.from(JSON.stringify(manifest)));
  for await (const batch of batches) {
    const isNew = batch.place.database >= placesOf({ name: batch.place.store }).length;
    if (batch.keys.length > 0) yield record(isNew ? RECORDS.newKeys : RECORDS.keys, encodeKeys(batch));
  }
  yield record(RECORDS.end, new Uint8Array(0));
}

export type BackupRecord =
  | { readonly manifest: Manifest }
  | { readonly place: Place; readonly count: number; readonly decode: () => RdbKey[] };

/** Yields each record once its checksum is verified. Throws unless the file ends with its end record. */
export async function* decodeBackup(path: string, input: StreamReader, size = Infinity): AsyncGenerator<BackupRecord> {
  const header = (await input.bytes(HEADER.length))?.toString('latin1') ?? '';
  if (!header.startsWith(MAGIC)) {
    const advice = /^(REDIS|VALKEY)/.test(header) ? '; "hypercache import" reads RDB files' : '';
    throw new ToolError(`${path} is not a HyperCache backup${advice}`);
  }
  if (header !== MAGIC + VERSION) throw new ToolError(`${path} has a backup format that this release cannot read`);
  for (let checksum: Buffer = HEADER; ;) {
    const { offset } = input;
    const damage = (problem: string): Error => new ToolError(`${path}: at offset ${offset}: ${problem}`);
    const head = await input.bytes(HEAD_BYTES);
    const length = (head?.readUInt32LE(1) ?? 0) + CHECKSUM_BYTES;
    const rest = length <= size - input.offset ? await input.bytes(length) : undefined;
    if (head === undefined || rest === undefined) throw damage('the file ends before this record does');
    const body = rest.subarray(0, -CHECKSUM_BYTES);
    checksum = checksumOf(checksum, head, body);
    if (!checksum.equals(rest.subarray(-CHECKSUM_BYTES))) throw damage('the checksum of this record is wrong');
    if (offset === HEADER.length && head[0] === RECORDS.manifest)
      yield { manifest: JSON.parse(body.toString()) as Manifest };
    else if (offset > HEADER.length && (head[0] === RECORDS.keys || head[0] === RECORDS.newKeys))
      yield decodeKeys(body);
    else if (offset === HEADER.length || head[0] !== RECORDS.end) throw damage('the record has an unexpected type');
    else if ((await input.some(1)) !== undefined) throw damage('bytes follow the last record');
    else return;
  }
}

function checksumOf(previous: Uint8Array, head: Uint8Array, body: Uint8Array): Buffer {
  return createHash('sha256').update(previous).update(head).update(body).digest();
}

function encodeKeys({ place, keys }: BackupKeys): Uint8Array {
  const out = new ByteWriter();
  const sized = (bytes: Uint8Array): void => {
    out.u32(bytes.length);
    out.bytes(bytes);
  };
  sized(Buffer.from(place.store));
  out.u8(place.database);
  out.u32(keys.length);
  for (const { key, expiresAtMs, value } of keys) {
    sized(key);
    out.u53(expiresAtMs);
    sized(encodePayload(value));
  }
  return out.written();
}

function decodeKeys({ buffer, byteOffset, length }: Buffer): BackupRecord {
  const body = new Uint8Array(buffer, byteOffset, length);
  const input = new ByteReader(body);
  const sized = (): Uint8Array => {
    const bytes = input.u32();
    const start = input.skip(bytes);
    return body.subarray(start, start + bytes);
  };
  const place = { store: Buffer.from(sized()).toString(), database: input.u8() };
  const count = input.u32();
  const next = (): RdbKey => ({
    key: sized(),
    expiresAtMs: input.u53(),
    value: decodePayload(sized(), { ...TRANSFER_LIMITS, modules: MODULE_FORMATS }),
  });
  return { place, count, decode: () => Array.from({ length: count }, next) };
}
