/**
 * What a gateway passes by reference, beside a frame of operations, to a storage node in its own process.
 *
 * A *run* is one operation record for consecutive commands of one client that each need one partition. It has one header, one slot at the
 * gateway and one reply record, and the node does not scan its commands again. A call that must wait or be refused is cut out
 * of its run, and is an ordinary operation from then on. See docs/internals/architecture.md.
 */
import { ByteWriter, grown } from '#libs/foundation/kernel';
import { appendOperation, fieldsOfRecord, noFields, OperationsReader } from './operations-frame.js';

/** The command id in the header of a run. No command has it, so a node without the frame's calls executes none of them. */
export const RUN_COMMAND_ID = 0xfff;
/** A command with more arguments has a record of its own, which bounds the arrays of a frame. */
export const MAX_RUN_ARGUMENTS = 1_024;

const INITIAL_CALLS = 64;
const INITIAL_ARGUMENTS = 256;

/** A command that has just been scanned. */
export interface ScannedCommand {
  readonly count: number;
  readonly offsets: Int32Array;
  readonly lengths: Int32Array;
  readonly commandOffset: number;
  readonly commandLength: number;
}

/** Makes the calls from `index` on, which belong to the operation `id`, an operation of their own. Returns its id. */
export type CutRun = (calls: ScannedCalls, id: number, index: number) => number;

/** The fields of a call, as offsets from its index times `FIELDS`. */
const COMMAND_ID = 0;
const PARTITION = 1;
const EPOCH = 2;
const GENERATION = 3;
const COMMAND_OFFSET = 4;
const COMMAND_LENGTH = 5;
const ARGUMENTS_END = 6;
const REPLY_LENGTH = 7;
/** These two are 0 unless the call is the first of its operation. */
const RUN_END = 8;
const OPERATION_ID = 9;
const FIELDS = 10;

/** The calls of all runs in one frame, in order. */
export class ScannedCalls {
  count = 0;
  /** The locations of all arguments in the frame. */
  offsets: Int32Array = new Int32Array(INITIAL_ARGUMENTS);
  lengths: Int32Array = new Int32Array(INITIAL_ARGUMENTS);
  private fields: Int32Array = new Int32Array(INITIAL_CALLS * FIELDS);
  private argumentCount = 0;

  constructor(private readonly onCut: CutRun) {}

  clear(): void {
    this.count = this.argumentCount = 0;
  }

  /** Adds a call to the run that begins with the call `first`. The frame has its command at `offset`. */
  add(
    first: number,
    command: ScannedCommand,
    offset: number,
    commandId: number,
    partition: number,
    epoch: number,
    generation: number,
  ): void {
    const at = this.count++ * FIELDS;
    const from = this.argumentCount;
    const end = from + command.count;
    if (at === this.fields.length || end > this.offsets.length) this.grow(at, end);
    const { fields, offsets, lengths } = this;
    const shift = offset - command.commandOffset;
    for (let i = from; i < end; i++) {
      offsets[i] = command.offsets[i - from] + shift;
      lengths[i] = command.lengths[i - from];
    }
    fields[at + COMMAND_ID] = commandId;
    fields[at + PARTITION] = partition;
    fields[at + EPOCH] = epoch;
    fields[at + GENERATION] = generation;
    fields[at + COMMAND_OFFSET] = offset;
    fields[at + COMMAND_LENGTH] = command.commandLength;
    fields[at + ARGUMENTS_END] = this.argumentCount = end;
    fields[at + RUN_END] = 0;
    fields[first * FIELDS + RUN_END] = this.count;
  }

  /** Sets the fields of `reader` that differ between the calls of a run. */
  read(index: number, reader: OperationsReader): void {
    const { fields } = this;
    const at = index * FIELDS;
    reader.commandId = fields[at + COMMAND_ID];
    reader.partition = fields[at + PARTITION];
    reader.epoch = fields[at + EPOCH] >>> 0;
    reader.generation = fields[at + GENERATION] >>> 0;
    reader.commandOffset = fields[at + COMMAND_OFFSET];
    reader.commandLength = fields[at + COMMAND_LENGTH];
  }

  commandIdOf(index: number): number {
    return this.fields[index * FIELDS + COMMAND_ID];
  }

  partitionOf(index: number): number {
    return this.fields[index * FIELDS + PARTITION];
  }

  commandOffsetOf(index: number): number {
    return this.fields[index * FIELDS + COMMAND_OFFSET];
  }

  /** Whether the call belongs to the run at which the reader stands, and is not the frame's first. */
  isWithin(index: number, { recordOffset, recordLength }: OperationsReader): boolean {
    return index > 0 && index < this.count && this.commandOffsetOf(index) < recordOffset + recordLength;
  }

  /** Returns where the call's arguments end in {@link offsets}. They begin at the end of the previous call's. */
  argumentsEndOf(index: number): number {
    return index < 0 ? 0 : this.fields[index * FIELDS + ARGUMENTS_END];
  }

  replyLengthOf(index: number): number {
    return this.fields[index * FIELDS + REPLY_LENGTH];
  }

  setReplyLength(index: number, length: number): void {
    this.fields[index * FIELDS + REPLY_LENGTH] = length;
  }

  /** Returns the index after the last call of the operation that begins with this call, or 0 if none does. */
  runEndOf(index: number): number {
    return this.fields[index * FIELDS + RUN_END];
  }

  operationIdOf(first: number): number {
    return this.fields[first * FIELDS + OPERATION_ID] >>> 0;
  }

  setOperationId(first: number, id: number): void {
    this.fields[first * FIELDS + OPERATION_ID] = id;
  }

  /** Ends the operation that begins with the call `first` before the call `index`, which then begins another. */
  cut(first: number, index: number): void {
    const end = this.runEndOf(first);
    if (index === first || index >= end) return;
    this.fields[first * FIELDS + RUN_END] = index;
    this.fields[index * FIELDS + RUN_END] = end;
    this.setOperationId(index, this.onCut(this, this.operationIdOf(first), index));
  }

  /** Returns the ordinary record of a call that is an operation of its own. Its run's header is at `runOffset`. */
  recordOf(index: number, frame: Uint8Array, runOffset: number): Uint8Array {
    RUN.openRecord(frame, runOffset);
    this.read(index, RUN);
    fieldsOfRecord(RUN, RECORD_FIELDS);
    const { flowId, maxReplyBytes, isGranted, partition, epoch, generation, deadlineMs } = RUN;
    RECORD_FIELDS.flags |= RUN.flags;
    RECORD_FIELDS.flow = flowId === 0 ? undefined : { id: flowId, maxReplyBytes, isGranted };
    RECORD.reset();
    appendOperation(RECORD, RECORD_FIELDS, this.operationIdOf(index), partition, epoch, generation, deadlineMs);
    return RECORD.toBytes();
  }

  private grow(usedFields: number, neededArguments: number): void {
    if (usedFields === this.fields.length) this.fields = grown(this.fields, 2 * usedFields);
    if (neededArguments <= this.offsets.length) return;
    this.offsets = grown(this.offsets, 2 * neededArguments);
    this.lengths = grown(this.lengths, 2 * neededArguments);
  }
}

const RUN = new OperationsReader();
const RECORD_FIELDS = noFields();
const RECORD = new ByteWriter();

/** Connects the gateway and the storage node of one process. Both must have the same object. */
export class SharedCalls {
  /** Set by the storage node. */
  node: { readonly nodeId: string; readonly incarnation: number } | undefined = undefined;
  /** Set by the gateway. It returns the calls of a frame for as long as the gateway waits for one of its replies. */
  find: (linkIncarnation: number, sequence: number) => ScannedCalls | undefined = () => undefined;
}
