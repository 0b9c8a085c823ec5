import { BOUNDS } from '#libs/foundation/kernel';
import { OperationsReader } from '#libs/protocol/wire';
import { type InFlightOperations, NO_CALL } from './in-flight-operations.js';
import type { InFlightFrame } from './node-link.js';

/** Reads the records of sent operations in place, from the frames that are kept until they have been answered. */
export class InFlightRecords {
  private readonly reader = new OperationsReader();

  constructor(private readonly operations: InFlightOperations) {}

  /**
   * Returns a copy of a sent operation's record. A large record is alone in its frame and is returned without copying.
   */
  copyOf(entry: number): Uint8Array {
    const record = this.viewOf(entry);
    return record.length >= BOUNDS.largeBytes ? record : record.slice();
  }

  /** Like {@link copyOf}, but valid only until the operation is settled. */
  viewOf(entry: number): Uint8Array {
    const { frames, firstCalls, recordOffsets } = this.operations;
    const bytes = frames[entry]?.bytes as Uint8Array;
    const calls = firstCalls[entry] === NO_CALL ? undefined : frames[entry]?.calls;
    if (calls !== undefined) return calls.recordOf(firstCalls[entry], bytes, recordOffsets[entry]);
    this.reader.openRecord(bytes, recordOffsets[entry]);
    const { recordOffset, recordLength } = this.reader;
    return bytes.subarray(recordOffset, recordOffset + recordLength);
  }

  /** Returns a reader of a sent or held operation's header. It is valid until the next call. */
  headerOf(entry: number): OperationsReader {
    const { records, frames, recordOffsets } = this.operations;
    const held = records[entry];
    this.reader.openRecord(held ?? (frames[entry]?.bytes as Uint8Array), held === undefined ? recordOffsets[entry] : 0);
    return this.reader;
  }

  /** Visits every partition that a sent operation covers. */
  forEachPartition(entry: number, visit: (partition: number) => void): void {
    const { operations } = this;
    visit(operations.partitions[entry]);
    if (operations.multi[entry] === 0) return;
    const reader = new OperationsReader();
    reader.openRecord(operations.frames[entry]?.bytes as Uint8Array, operations.recordOffsets[entry]);
    for (let i = 0; i < reader.routeCount; i++) visit(reader.routePartition(i));
  }

  /** Subtracts one from the count of every partition that a sent operation covers. */
  uncount(entry: number, counts: Int32Array): void {
    const { operations, reader } = this;
    reader.openRecord(operations.frames[entry]?.bytes as Uint8Array, operations.recordOffsets[entry]);
    counts[reader.partition]--;
    for (let i = 0; i < reader.routeCount; i++) counts[reader.routePartition(i)]--;
  }

  /** Returns the entries of a frame's operations that have no answer yet. */
  entriesIn(frame: InFlightFrame): readonly number[] {
    const { operations } = this;
    const { bytes, calls } = frame;
    const reader = new OperationsReader();
    const ids = new Set<number>();
    reader.open(bytes as Uint8Array);
    while (reader.advance()) ids.add(reader.operationId);
    for (let i = 0; calls !== undefined && i < calls.count; i = calls.runEndOf(i)) ids.add(calls.operationIdOf(i));
    return [...ids]
      .map((id) => operations.entryOf(id))
      .filter((entry) => entry >= 0 && operations.frames[entry] === frame);
  }
}
