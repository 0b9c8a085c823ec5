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
import type { JetStreamApi, LastMessage } from './jetstream-api.js';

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

/** Lines of one message together. */
const MESSAGE_BYTES = 256 * 1024;

export class PartitionPublisher {
  private last: LastMessage | undefined;
  /** The last change that the stream is known to have had. */
  private published = FIRST_ID;

  constructor(
    private readonly api: JetStreamApi,
    private readonly subject: string,
    /** Nobody else publishes later changes than that: this node has taken over then, or was started. */
    private readonly since: ChangeId,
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
    const count = countOf(left);
    const payload = concatBytes(left.slice(0, count).map(({ line }) => line));
    this.api.publish(this.subject, payload, last.sequence, (sequence) => {
      // Refused, or nobody knows: what the stream has next time says it.
      if (sequence === undefined) {
        this.last = undefined;
        return done(false);
      }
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

function countOf(lines: readonly WaitingLine[]): number {
  let bytes = lines[0].line.length;
  let count = 1;
  while (count < lines.length && bytes + lines[count].line.length <= MESSAGE_BYTES) bytes += lines[count++].line.length;
  return count;
}
