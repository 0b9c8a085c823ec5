/** The JetStream stream that stores a cluster's changes, as its publishers use it. */
import { type ChangeId, FIRST_ID, parseId } from '#libs/data/change-feed';
import { utf8Text } from '#libs/foundation/kernel';
import type { StreamLimits, StreamOutcome, Streams } from '#libs/foundation/ports';

/** The last message of a subject: its sequence in the stream, and the id of its last change. */
export interface LastMessage {
  readonly sequence: number;
  readonly id: ChangeId;
  /** Set if the subject has no message now. Any that the stream has discarded were published by this time. */
  readonly discardedMs?: number | undefined;
}

export const NO_LAST_MESSAGE: LastMessage = { sequence: 0, id: FIRST_ID };

export interface ChangeStreamEvents {
  /** The stream does not exist. */
  onMissing(): void;
  /** A call failed, and its changes have to wait. */
  onFault(reason: string): void;
}

export class ChangeStream {
  constructor(
    private readonly streams: Streams,
    private readonly name: string,
    private readonly events: Partial<ChangeStreamEvents> = {},
  ) {}

  /** Creates the stream unless it exists. Calls back with the reason if that fails. */
  open(subjects: string, limits: StreamLimits, done: (fault: string | undefined) => void): void {
    this.streams.open(this.name, subjects, limits, (outcome) => done(outcome.ok ? undefined : outcome.reason));
  }

  /** Calls back with undefined if the stream cannot be read. */
  last(subject: string, done: (last: LastMessage | undefined) => void): void {
    this.streams.last(this.name, subject, (outcome) => {
      const tail = this.valueOf(outcome);
      if (tail?.sequence === 0 && tail.discardedMs === undefined) return done(NO_LAST_MESSAGE);
      done(tail && { sequence: tail.sequence, id: lastIdOf(tail.payload), discardedMs: tail.discardedMs });
    });
  }

  /** Calls back with the message's sequence, or with undefined if it was rejected or may not have been stored. */
  publish(
    subject: string,
    payload: Uint8Array,
    expectedLast: number,
    done: (sequence: number | undefined) => void,
  ): void {
    this.streams.append(subject, payload, expectedLast, (outcome) => done(this.valueOf(outcome)));
  }

  /** A conflict is no fault: it occurs whenever the subject's last message has expired or another node has published. */
  private valueOf<T>(outcome: StreamOutcome<T>): T | undefined {
    if (outcome.ok) return outcome.value;
    if (outcome.fault === 'no-stream') this.events.onMissing?.();
    else if (outcome.fault !== 'conflict') this.events.onFault?.(outcome.reason);
    return undefined;
  }
}

/** Returns the id in the last line. A message from another program counts as earlier than all changes. */
function lastIdOf(payload: Uint8Array): ChangeId {
  try {
    const lines = utf8Text(payload).trimEnd().split('\n');
    const change = JSON.parse(lines.at(-1) ?? '') as { readonly id?: unknown };
    return (typeof change.id === 'string' ? parseId(change.id) : undefined) ?? FIRST_ID;
  } catch {
    return FIRST_ID;
  }
}
