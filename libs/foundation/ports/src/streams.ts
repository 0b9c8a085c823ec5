/** Durable message streams that store bus subjects, as JetStream provides them. Each call calls back exactly once. */
export interface Streams {
  /** Creates the stream unless it exists. An existing stream keeps its own limits. */
  open(stream: string, subjects: string, limits: StreamLimits, done: (outcome: StreamOutcome<void>) => void): void;
  /** Reads the last message of a subject. */
  last(stream: string, subject: string, done: (outcome: StreamOutcome<StreamTail>) => void): void;
  /** Stores a message if the subject's last one has `lastSequence` (0 for none). Returns the new message's sequence. */
  append(
    subject: string,
    payload: Uint8Array,
    lastSequence: number,
    done: (outcome: StreamOutcome<number>) => void,
  ): void;
}

/** The retention limits (0 for none) and replication factor of a stream. */
export interface StreamLimits {
  readonly maxBytes: number;
  readonly maxAgeMs: number;
  readonly replicas: number;
}

export interface StreamTail {
  /** 0 if the subject has no message. The payload is then empty. */
  readonly sequence: number;
  readonly payload: Uint8Array;
  /** Set if the subject has no message and the stream has discarded some. Those were all stored by this time. */
  readonly discardedMs: number | undefined;
}

export type StreamFault =
  /** The stream does not exist. */
  | 'no-stream'
  /** The subject's last message is not the expected one. Nothing was stored. */
  | 'conflict'
  /** The server rejected the call for another reason, such as a full stream. */
  | 'refused'
  /** There was no valid reply. The call may have taken effect. */
  | 'unavailable';

export type StreamOutcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly fault: StreamFault; readonly reason: string };
