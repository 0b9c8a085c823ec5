/** Where a partition's log was at a cut. See `Cuts.logs` for the text. */
export class LogPosition {
  /** The text without the ends of epochs. A point keeps only this. */
  readonly text: string;
  private readonly primaryEpoch: string;
  private readonly run: string;
  private readonly last: LogRecord;
  private readonly ends: readonly LogRecord[];

  /** Takes a line without its partition. */
  constructor(line: string) {
    const [primaryEpoch, run, last, ...ends] = line.split(' ');
    this.text = `${primaryEpoch} ${run} ${last}`;
    this.primaryEpoch = primaryEpoch;
    this.run = run;
    this.last = recordOf(last);
    this.ends = ends.map(recordOf);
  }

  includes(epoch: number, sequence: number): boolean {
    return epoch === this.last.epoch ? sequence <= this.last.sequence : epoch < this.last.epoch;
  }

  /** Whether one process has been the primary at both positions, and between them. */
  hasPrimaryOf(earlier: LogPosition): boolean {
    return this.primaryEpoch === earlier.primaryEpoch && this.run === earlier.run;
  }

  /** Whether this log is known to have all records of the earlier one. If not, writes may have vanished without a change. */
  continues(earlier: LogPosition): boolean {
    const { epoch, sequence } = earlier.last;
    if (this.primaryEpoch === earlier.primaryEpoch) return this.run === earlier.run && this.includes(epoch, sequence);
    return this.ends.some((end) => end.epoch === epoch && end.sequence >= sequence);
  }
}

interface LogRecord {
  readonly epoch: number;
  readonly sequence: number;
}

function recordOf(text: string): LogRecord {
  const [epoch, sequence] = text.split(':').map(Number);
  return { epoch, sequence };
}
