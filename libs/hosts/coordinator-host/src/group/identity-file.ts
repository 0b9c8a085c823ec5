/**
 * The file that holds a coordinator's identity in its Raft group. Layout: magic `HCCI`, format version (u32), Raft id
 * (u32), cluster name and group id (each a u8 length and ASCII), CRC-32 of all preceding bytes (u32).
 *
 * The file is first written before the Raft id is announced. It is written again with the group id after the first log
 * files exist. A group id without a log therefore means data loss, never a first start.
 */
import {
  ByteReader,
  ByteWriter,
  crc32,
  DecodeError,
  latin1Bytes,
  latin1Text,
  unlessMalformed,
  UnsupportedVersionError,
} from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { isSubjectToken } from '#libs/protocol/wire';

/** The path of the identity file, relative to the data folder. */
export const IDENTITY_PATH = 'coordinator/identity.bin';
export const LOG_REPORTS_PATH = 'coordinator/log-reports.bin';
/** The folder of the Raft log and snapshots, relative to the data folder. */
export const RAFT_FOLDER = 'coordinator/raft';

const MAGIC = 0x49434348;
const FILE_VERSION = 1;

export interface CoordinatorIdentityRecord {
  /** A random number that is drawn once per data folder. Never 0. */
  readonly raftId: number;
  readonly cluster: string;
  /** The id of the cluster and its Raft group. Empty until this coordinator has founded or joined one. */
  readonly groupId: string;
}

/** The coordinator's files do not allow it to start. The message names the file and the remedy. */
export class CoordinatorFilesError extends Error {
  override readonly name = 'CoordinatorFilesError';
}

export function encodeIdentity({ raftId, cluster, groupId }: CoordinatorIdentityRecord): Uint8Array {
  const writer = new ByteWriter();
  writer.u32(MAGIC);
  writer.u32(FILE_VERSION);
  writer.u32(raftId);
  for (const text of [cluster, groupId]) {
    writer.u8(text.length);
    writer.bytes(latin1Bytes(text));
  }
  writer.u32(crc32(writer.toBytes()));
  return writer.toBytes();
}

/** Throws DecodeError. */
export function decodeIdentity(bytes: Uint8Array): CoordinatorIdentityRecord {
  const reader = new ByteReader(bytes);
  if (reader.u32() !== MAGIC) throw new DecodeError('not an identity file');
  const version = reader.u32();
  if (version !== FILE_VERSION && isWhole(bytes)) throw new UnsupportedVersionError('it', version, FILE_VERSION);
  const raftId = reader.u32();
  const cluster = readText(reader);
  const groupId = readText(reader);
  const checked = bytes.subarray(0, reader.offset);
  if (reader.u32() !== crc32(checked)) throw new DecodeError('checksum differs');
  if (reader.remaining > 0) throw new DecodeError(`${reader.remaining} bytes too many`);
  if (raftId === 0) throw new DecodeError('Raft id 0');
  if (!isSubjectToken(cluster)) throw new DecodeError('name of the cluster is not a token');
  if (groupId !== '' && !isSubjectToken(groupId)) throw new DecodeError('id of the group is not a token');
  return { raftId, cluster, groupId };
}

/** Reads the identity file. The identity is undefined if the file does not exist yet. */
export function loadIdentity(
  disk: Disk,
  nodeId: string,
  done: (error: Error | undefined, identity?: CoordinatorIdentityRecord) => void,
): void {
  disk.readFile(IDENTITY_PATH, (error, bytes) => {
    if (error?.code === 'not-found') return done(undefined);
    if (error !== undefined) return done(error);
    const onMalformed = (cause: DecodeError): void => {
      const advice = `Empty the folder "coordinator", CLUSTER FORGET ${nodeId} and start it again`;
      const problem =
        cause instanceof UnsupportedVersionError ? `: ${cause.message}` : ` is damaged: ${cause.message}. ${advice}`;
      done(new CoordinatorFilesError(IDENTITY_PATH + problem, { cause }));
    };
    const identity = unlessMalformed(() => decodeIdentity(bytes), onMalformed);
    if (identity !== undefined) done(undefined, identity);
  });
}

export function saveIdentity(
  disk: Disk,
  identity: CoordinatorIdentityRecord,
  done: (error: Error | undefined) => void,
): void {
  disk.writeFileAtomic(IDENTITY_PATH, encodeIdentity(identity), (error) => done(error));
}

/** Verifies the checksum, which is the last field in every format version. */
function isWhole(bytes: Uint8Array): boolean {
  const checksumAt = bytes.length - 4;
  return new ByteReader(bytes, checksumAt).u32() === crc32(bytes, 0, checksumAt);
}

function readText(reader: ByteReader): string {
  const length = reader.u8();
  return latin1Text(reader.buffer, reader.skip(length), length);
}
