import { listOf, textOf } from '#libs/protocol/rdb';
import type { RespValue } from '#libs/protocol/resp';

/** A flush reaches each node separately. It may be in progress for this long, and its parts are usually this close together. */
const FLUSH_MS = { inProgress: 10_000, spread: 1_000 } as const;

/** Parses the reply to HC.BACKUP LOGS. The index is the partition. */
export function logPositionsOf(reply: RespValue): LogPosition[] {
  const positions: LogPosition[] = [];
  for (const line of listOf(reply).map(textOf))
    positions[Number.parseInt(line, 10)] = new LogPosition(line.slice(line.indexOf(' ') + 1));
  return positions;
}

/** Whether a recent flush has reached only some partitions before the cut. Two flushes around the cut also count. */
export function maySplitFlush(positions: readonly LogPosition[]): boolean {
  const latestAgeMs = Math.min(...positions.map(({ flushAgeMs }) => flushAgeMs));
  return (
    latestAgeMs <= FLUSH_MS.inProgress &&
    positions.some(
      ({ keys, flushAgeMs, isFlushedLater }) =>
        keys > 0 && (isFlushedLater || flushAgeMs > latestAgeMs + FLUSH_MS.spread),
    )
  );
}

/** Where a partition's log was at a cut. See `Cuts.logs` for the text. */
export class LogPosition {
  /** The text without the ends of epochs and the details. A point keeps only this. */
  readonly text: string;
  /** It includes expired keys that have not been removed yet. A point's text has no details, so it gives 0. */
  readonly keys: number;
  readonly flushAgeMs: number;
  readonly isFlushedLater: boolean;
  private readonly beganWithRun: boolean;
  private readonly primaryEpoch: string;
  private readonly run: string;
  private readonly last: LogRecord;
  private readonly ends: readonly LogRecord[];

  /** Takes a line without its partition. */
  constructor(line: string) {
    const [primaryEpoch, run, last, ...rest] = line.split(' ');
    const details = new Map(rest.map((word) => word.split('=')).map(([name, value]) => [name, Number(value)]));
    this.keys = details.get('keys') ?? 0;
    this.flushAgeMs = details.get('flush_age_ms') ?? Infinity;
    this.isFlushedLater = details.has('flushed_later');
    this.beganWithRun = details.get('inherited') === 0;
    this.text = `${primaryEpoch} ${run} ${last}`;
    this.primaryEpoch = primaryEpoch;
    this.run = run;
    this.last = recordOf(last);
    this.ends = rest.filter((word) => word.includes(':')).map(recordOf);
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

  /** Whether this log is known to lack records of the earlier one: it is shorter, or another process has begun it anew. */
  hasLostRecordsOf(earlier: LogPosition): boolean {
    if (earlier.last.sequence === 0 || this.continues(earlier)) return false;
    return this.last.sequence < earlier.last.sequence || (this.beganWithRun && this.run !== earlier.run);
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
