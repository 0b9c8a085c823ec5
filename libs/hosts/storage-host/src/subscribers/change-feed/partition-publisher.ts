/**
 * Publishes one partition's changes to its JetStream subject, each once and in order, whichever node published before.
 */
import { changeLine } from '#libs/commands';
import {
  type ChangeId,
  ChangeReader,
  compareIds,
  earlierId,
  FIRST_ID,
  lastIdIn,
  laterId,
} from '#libs/data/change-feed';
import { concatBytes } from '#libs/foundation/kernel';
import type { ChangeStream, LastMessage } from './change-stream.js';

export interface WaitingLine {
  readonly id: ChangeId;
  readonly line: Uint8Array;
}

/** Encodes the changes as lines for publishing, grouped by partition. */
export function linesByPartition(
  changes: Uint8Array,
  store: string,
  maxLineBytes: number,
): ReadonlyMap<number, readonly WaitingLine[]> {
  const found = new Map<number, WaitingLine[]>();
  const reader = new ChangeReader();
  reader.open(changes);
  while (reader.advance()) {
    const lines = found.get(reader.partition) ?? [];
    lines.push({ id: reader.id, line: changeLine(reader, store, maxLineBytes) });
    found.set(reader.partition, lines);
  }
  return found;
}

/** The target size of a message with several lines. */
const MESSAGE_BYTES = 256 * 1024;

export class PartitionPublisher {
  private last: LastMessage | undefined;
  /** The last change that the stream is known to have had. */
  private published = FIRST_ID;
  /** Halved after each failure, because the stream's own limits may allow only smaller messages. */
  private batchBytes = MESSAGE_BYTES;

  constructor(
    private readonly api: ChangeStream,
    private readonly subject: string,
    /** No other node publishes changes after this id, at which this node took over or started. */
    private readonly since: ChangeId,
    private readonly maxMessageBytes = MESSAGE_BYTES,
  ) {}

  /** Makes the next call query the stream again, because another node may have published meanwhile. */
  forget(): void {
    this.last = undefined;
  }

  /** Calls back with the id of the stream's last change, or with undefined if the stream does not reply. */
  lastId(done: (id: ChangeId | undefined) => void): void {
    this.api.last(this.subject, (found) => {
      if (found !== undefined) this.note(found);
      else this.last = undefined;
      done(this.last?.id);
    });
  }

  /** Calls back with false if some lines were not stored. The same lines may then be passed again. */
  publish(lines: readonly WaitingLine[], done: (isDone: boolean) => void): void {
    const { last } = this;
    if (last === undefined) {
      return this.lastId((id) => {
        if (id === undefined) done(false);
        else this.publish(lines, done);
      });
    }
    const left = lines.filter(({ id }) => compareIds(id, last.id) > 0);
    if (left.length === 0) return done(true);
    const count = countOf(left, Math.min(this.batchBytes, this.maxMessageBytes));
    const payload = concatBytes(left.slice(0, count).map(({ line }) => line));
    this.api.publish(this.subject, payload, last.sequence, (sequence) => {
      // The next attempt reads the stream's last message, which shows whether this one was stored.
      if (sequence === undefined) {
        this.last = undefined;
        if (count > 1) this.batchBytes = payload.length / 2;
        return done(false);
      }
      if (count === left.length) this.batchBytes = MESSAGE_BYTES;
      this.note({ sequence, id: left[count - 1].id });
      this.publish(left.slice(count), done);
    });
  }

  /**
   * Changes that the stream has discarded are not published again. For changes older than its oldest message, it is
   * unknown which those are.
   */
  private note({ sequence, id, discardedMs }: LastMessage): void {
    if (discardedMs === undefined) this.last = { sequence, id };
    else {
      const discarded = earlierId(lastIdIn(discardedMs), this.since);
      this.last = { sequence, id: laterId(this.published, discarded) };
    }
    this.published = laterId(this.published, this.last.id);
  }
}

function countOf(lines: readonly WaitingLine[], maxBytes: number): number {
  let bytes = lines[0].line.length;
  let count = 1;
  while (count < lines.length && bytes + lines[count].line.length <= maxBytes) bytes += lines[count++].line.length;
  return count;
}
