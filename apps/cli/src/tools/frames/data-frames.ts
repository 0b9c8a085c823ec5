/** Describes the frames that carry users' data. Arguments, replies and messages print only if values are wanted. */
import { ALL_COMMANDS, CommandTable, keyIndexes, requestOfWords } from '#libs/commands';
import {
  decodeAcknowledgement,
  factorOf,
  partitionOf,
  REPLICATE_KINDS,
  ReplicateReader,
} from '#libs/durability/replication';
import { DecodeError, hexText, latin1Text, SLOT_COUNT } from '#libs/foundation/kernel';
import { decodeReply } from '#libs/protocol/resp';
import {
  CONSISTENCY,
  consistencyOf,
  decodeRequestContext,
  FRAME_HEADER_BYTES,
  MOVE_HEADER_BYTES,
  MOVE_KINDS,
  OperationsReader,
  PublicationsReader,
  readMoveHeader,
  RepliesReader,
  REPLY_STATUS,
  type RequestContext,
} from '#libs/protocol/wire';
import { bytesText, hiddenText } from '#libs/tools/client';
import { type DecodeOptions, eventLines } from '../event-lines.js';
import { type Line, nameOf } from '../printer.js';

export interface Decoded {
  readonly fields: object;
  /** Lazy, so it may throw DecodeError while it is read. */
  readonly details?: Iterable<Line>;
}

const COMMANDS = new CommandTable(ALL_COMMANDS);
const MAX_SHOWN_WORDS = 32;
/** A REPLICATE payload starts with its version and its kind. */
const REPLICATE_KIND_AT = FRAME_HEADER_BYTES + 1;
/** A status, or the code of an error. The rest of an error can quote arguments. */
const REPLY_CODE = /^[+-][A-Z]+(?=[ \r])/;
const MAX_REPLY_CODE_BYTES = 32;

export function operations(frame: Uint8Array, options: DecodeOptions): Decoded {
  const reader = new OperationsReader();
  reader.open(frame);
  function* details(): Generator<Line> {
    while (reader.advance()) yield { type: 'operation', fields: operationFields(reader, options), isDetail: true };
  }
  const { sequence, tableVersion, remaining } = reader;
  return { fields: { sequence, tableVersion, count: remaining }, details: details() };
}

function operationFields(reader: OperationsReader, { showsValues, storeNames }: DecodeOptions): object {
  const level = consistencyOf(reader.flags);
  return {
    id: reader.operationId,
    store: storeNames.get(reader.storeId) ?? reader.storeId,
    db: reader.database,
    partition: reader.routeCount === 0 ? reader.partition : reader.partitions(),
    epoch: reader.epoch,
    consistency: level === CONSISTENCY.store ? undefined : nameOf(CONSISTENCY, level),
    ...(reader.traceOffset >= 0 && contextFields(decodeRequestContext(reader.buffer, reader.traceOffset))),
    command: commandWords(reader, showsValues),
  };
}

export function contextFields({ correlationId, isSampled, traceId }: RequestContext): object {
  return { correlationId, trace: isSampled ? hexText(traceId) : undefined };
}

function commandWords(
  { buffer, commandId, commandOffset, commandLength }: OperationsReader,
  showsValues: boolean,
): string[] {
  const words = decodeReply(buffer, commandOffset, commandOffset + commandLength);
  if (!Array.isArray(words) || !words.every((word) => word instanceof Uint8Array)) {
    throw new DecodeError('an operation is not a RESP command');
  }
  const command = COMMANDS.byId(commandId);
  const keys = new Int32Array(MAX_SHOWN_WORDS);
  if (command !== undefined) keyIndexes(command, requestOfWords(words), keys);
  const nameWords = command?.name.split('|').length ?? 1;
  const shown = words
    .slice(0, MAX_SHOWN_WORDS)
    .map((word, at) =>
      showsValues || at < nameWords || keys.includes(at) ? bytesText(word) : hiddenText(word.length),
    );
  return words.length > shown.length ? [...shown, `<${words.length - shown.length} more>`] : shown;
}

export function replies(frame: Uint8Array, { showsValues }: DecodeOptions): Decoded {
  const reader = new RepliesReader();
  reader.open(frame);
  function* details(): Generator<Line> {
    while (reader.advance()) {
      const { operationId, status, replyOffset, replyLength } = reader;
      const code = REPLY_CODE.exec(latin1Text(frame, replyOffset, Math.min(replyLength, MAX_REPLY_CODE_BYTES)))?.[0];
      const reply = showsValues ? bytesText(frame, replyOffset, replyLength) : code;
      const fields = { id: operationId, status: nameOf(REPLY_STATUS, status), bytes: replyLength, reply };
      yield { type: 'reply', fields, isDetail: true };
    }
  }
  return { fields: { tableVersion: reader.tableVersion, count: reader.remaining }, details: details() };
}

export function publications(frame: Uint8Array, { showsValues }: DecodeOptions): Decoded {
  const reader = new PublicationsReader();
  reader.open(frame);
  function* details(): Generator<Line> {
    while (reader.advance()) {
      const channel = bytesText(frame, reader.channelOffset, reader.channelLength);
      const message = showsValues ? bytesText(frame, reader.messageOffset, reader.messageLength) : undefined;
      yield { type: 'publication', fields: { channel, bytes: reader.messageLength, message }, isDetail: true };
    }
  }
  return { fields: {}, details: details() };
}

export function replicate(frame: Uint8Array, options: DecodeOptions): Decoded {
  const kind = nameOf(REPLICATE_KINDS, frame[REPLICATE_KIND_AT]);
  if (kind === 'acknowledged') return { fields: { kind, ...decodeAcknowledgement(frame, SLOT_COUNT) } };
  const reader = new ReplicateReader(SLOT_COUNT);
  reader.open(frame);
  function* records(): Generator<Line> {
    while (reader.nextBatch()) {
      yield* eventLines({ buffer: frame, offset: reader.recordsOffset, length: reader.recordsLength }, options);
    }
  }
  function* groups(): Generator<Line> {
    while (reader.nextGroup()) {
      const { group, epoch, afterEpoch, afterSequence } = reader;
      const fields = { partition: partitionOf(group), factor: factorOf(group), epoch, afterEpoch, afterSequence };
      yield { type: 'group', fields, isDetail: true };
    }
  }
  const fields = { kind, generation: reader.generation, sequence: reader.sequence };
  return { fields, details: kind === 'records' || kind === 'copyRecords' ? records() : groups() };
}

export function move(frame: Uint8Array, options: DecodeOptions): Decoded {
  const header = readMoveHeader(frame);
  const records = { buffer: frame, offset: MOVE_HEADER_BYTES, length: frame.length - MOVE_HEADER_BYTES };
  const details = header.kind === MOVE_KINDS.records ? eventLines(records, options) : [];
  return { fields: { ...header, kind: nameOf(MOVE_KINDS, header.kind) }, details };
}
