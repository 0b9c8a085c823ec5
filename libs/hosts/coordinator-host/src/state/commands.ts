/**
 * The commands in the coordinators' Raft log. A command is a kind (u8) followed by either a batch of cluster events
 * (libs/control/cluster) or the enrolment of a coordinator: Raft id (u32), node id (u8 length and ASCII).
 */
import { decodeEventBatch, encodeEventBatch, EVENT_BATCH_VERSION, type EventBatch } from '#libs/control/cluster';
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  latin1Bytes,
  latin1Text,
  UnsupportedVersionError,
} from '#libs/foundation/kernel';
import { isSubjectToken } from '#libs/protocol/wire';

/** The latest command version. The log stores the version next to each command. */
export const COMMAND_VERSION = EVENT_BATCH_VERSION;
const OLDEST_COMMAND_VERSION = 1;
/** An enrolment has only ever had one format. */
const ENROLMENT_VERSION = 1;

const KINDS = { EVENTS: 1, ENROL: 2 } as const;

/** A decoded command of the coordinators' Raft log. */
export type ReplicatedCommand =
  | { readonly type: 'events'; readonly batch: EventBatch }
  /** Makes the node a coordinator with this Raft id, until CLUSTER FORGET removes it. */
  | { readonly type: 'enrol'; readonly nodeId: string; readonly raftId: number };

/** Returns the version that is stored next to the command. */
export function commandVersion(command: ReplicatedCommand): number {
  return command.type === 'events' ? EVENT_BATCH_VERSION : ENROLMENT_VERSION;
}

export function encodeCommand(command: ReplicatedCommand): Uint8Array {
  const writer = new ByteWriter();
  if (command.type === 'events') {
    writer.u8(KINDS.EVENTS);
    writer.bytes(encodeEventBatch(command.batch));
  } else {
    writer.u8(KINDS.ENROL);
    writeCoordinator(writer, command.nodeId, command.raftId);
  }
  return writer.toBytes();
}

/** Decodes a log entry. Throws DecodeError if it is malformed or has an unsupported version. */
export function decodeCommand(bytes: Uint8Array, version: number): ReplicatedCommand {
  if (version < OLDEST_COMMAND_VERSION || version > COMMAND_VERSION) {
    throw new UnsupportedVersionError('a command', version, COMMAND_VERSION, OLDEST_COMMAND_VERSION);
  }
  const reader = new ByteReader(bytes);
  const kind = reader.u8();
  if (kind === KINDS.EVENTS) return { type: 'events', batch: decodeEventBatch(bytes.subarray(1)) };
  if (kind !== KINDS.ENROL) throw new DecodeError(`command of kind ${kind}: unknown to this release`);
  const { nodeId, raftId } = readCoordinator(reader);
  if (reader.remaining > 0) throw new DecodeError(`${reader.remaining} bytes after a command`);
  return { type: 'enrol', nodeId, raftId };
}

/**
 * Returns the coordinator that a command enrols, or undefined for other commands. The command need not be committed.
 */
export function enrolmentIn(bytes: Uint8Array, version: number): { nodeId: string; raftId: number } | undefined {
  if (version !== ENROLMENT_VERSION || bytes[0] !== KINDS.ENROL) return undefined;
  return readCoordinator(new ByteReader(bytes, 1));
}

/** Returns whether an encoded command changes the cluster state. */
export function hasEvents(bytes: Uint8Array): boolean {
  return bytes[0] === KINDS.EVENTS;
}

export function writeCoordinator(writer: ByteWriter, nodeId: string, raftId: number): void {
  writer.u32(raftId);
  writer.u8(nodeId.length);
  writer.bytes(latin1Bytes(nodeId));
}

export function readCoordinator(reader: ByteReader): { nodeId: string; raftId: number } {
  const raftId = reader.u32();
  if (raftId === 0) throw new DecodeError('Raft id 0');
  const length = reader.u8();
  const nodeId = latin1Text(reader.buffer, reader.skip(length), length);
  if (!isSubjectToken(nodeId)) throw new DecodeError('node id of a coordinator is not a token');
  return { nodeId, raftId };
}
