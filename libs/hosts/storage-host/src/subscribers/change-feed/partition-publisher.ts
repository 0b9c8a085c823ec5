/** Brings one partition's changes to its subject in JetStream: each once and in order, whoever was at it before. */
import {
  type ChangeId,
  changeLine,
  ChangeReader,
  compareIds,
  earlierId,
  FIRST_ID,
  LAST_SEQUENCE,
  laterId,
} from '#libs/data/change-feed';
import { concatBytes } from '#libs/foundation/kernel';
import type { ChangeStream, LastMessage } from './change-stream.js';

export interface WaitingLine {
  readonly id: ChangeId;
  readonly line: Uint8Array;
}

/** What is published of these changes, by partition: each as a line. */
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
    /** Nobody else publishes later changes than that: this node has taken over then, or was started. */
    private readonly since: ChangeId,
    private readonly maxMessageBytes = MESSAGE_BYTES,
  ) {}

  /** Another node may have published meanwhile: the stream is asked again. */
  forget(): void {
    this.last = undefined;
  }

  /** Answers the last change that the stream has; undefined where it does not answer. */
  lastId(done: (id: ChangeId | undefined) => void): void {
    this.api.last(this.subject, (found) => {
      if (found !== undefined) this.note(found);
      else this.last = undefined;
      done(this.last?.id);
    });
  }

  /** Answers false where some of the lines did not get there; the same may then be given again. */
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

  /** What the stream has discarded is not published again. Of changes from before its oldest message nobody knows which those are. */
  private note({ sequence, id, discardedMs }: LastMessage): void {
    if (discardedMs === undefined) this.last = { sequence, id };
    else {
      const discarded = earlierId({ ms: discardedMs, sequence: LAST_SEQUENCE }, this.since);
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
