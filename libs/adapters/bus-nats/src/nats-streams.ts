/** The streams port over JetStream. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  DiscardPolicy,
  jetstream,
  JetStreamApiCodes,
  JetStreamApiError,
  jetstreamManager,
  RetentionPolicy,
  StorageType,
  type StreamAPI,
  type StreamInfo,
  type StreamState,
} from '@nats-io/jetstream';
import { errors } from '@nats-io/transport-node';
import type { StreamFault, StreamLimits, StreamOutcome, Streams, StreamTail } from '#libs/foundation/ports';
import { messageOf } from './client-options.js';
import type { NatsBus } from './nats-bus.js';

const TIMEOUT_MS = 2_000;
const NANOSECONDS_PER_MS = 1_000_000;
/** The creation time of a stream that has no storage yet. */
const NOT_YET = '0001-01-01T00:00:00Z';
const CONFLICT_CODES: readonly number[] = [
  JetStreamApiCodes.StreamWrongLastSequence,
  JetStreamApiCodes.StreamWrongLastSequenceUnknown,
];

/** No stream stores the subject of a message. */
class NoStreamError extends Error {}

export class NatsStreams implements Streams {
  /** By connection, because the bus can replace its connection. */
  private readonly apis = new WeakMap<NatsBus['connection'], Promise<StreamAPI>>();
  /** The info requests that have not been sent yet, by stream. */
  private readonly nextInfos = new Map<string, Promise<StreamInfo>>();

  constructor(private readonly bus: NatsBus) {}

  open(stream: string, subjects: string, limits: StreamLimits, done: (outcome: StreamOutcome<void>) => void): void {
    this.settle(this.create(stream, subjects, limits), done);
  }

  last(stream: string, subject: string, done: (outcome: StreamOutcome<StreamTail>) => void): void {
    this.settle(this.readTail(stream, subject), done);
  }

  append(
    subject: string,
    payload: Uint8Array,
    lastSequence: number,
    done: (outcome: StreamOutcome<number>) => void,
  ): void {
    this.settle(this.publish(subject, payload, lastSequence), done);
  }

  private api(): Promise<StreamAPI> {
    const connection = this.connection();
    const api =
      this.apis.get(connection) ??
      jetstreamManager(connection, { timeout: TIMEOUT_MS, checkAPI: false }).then(({ streams }) => streams);
    this.apis.set(connection, api);
    return api;
  }

  /** All partitions of a node ask at the same time, so the calls of one turn share a request. */
  private info(stream: string): Promise<StreamInfo> {
    const info =
      this.nextInfos.get(stream) ??
      nextTurn().then(async () => {
        this.nextInfos.delete(stream);
        return (await this.api()).info(stream);
      });
    this.nextInfos.set(stream, info);
    return info;
  }

  private connection(): NatsBus['connection'] {
    if (this.bus.status !== 'connected') throw new Error(`the connection to NATS is ${this.bus.status}`);
    return this.bus.connection;
  }

  private async create(name: string, subjects: string, limits: StreamLimits): Promise<void> {
    const api = await this.api();
    try {
      await api.add({
        name,
        subjects: [subjects],
        retention: RetentionPolicy.Limits,
        storage: StorageType.File,
        discard: DiscardPolicy.Old,
        max_bytes: limits.maxBytes === 0 ? -1 : limits.maxBytes,
        max_age: limits.maxAgeMs * NANOSECONDS_PER_MS,
        num_replicas: limits.replicas,
      });
    } catch (error) {
      // The stream may exist with other limits.
      await api.info(name).catch(() => Promise.reject(error));
    }
  }

  private async readTail(stream: string, subject: string): Promise<StreamTail> {
    const api = await this.api();
    // nats-server 2.9 lists a stream while another client is still creating it, and panics on a read from it.
    const { created } = await this.info(stream);
    if (created === NOT_YET) throw new Error('the stream is still being created');
    const message = await api.getMessage(stream, { last_by_subj: subject });
    if (message !== null) return { sequence: message.seq, payload: message.data, discardedMs: undefined };
    // The state is read after the message, which may have expired in between.
    const { state } = await this.info(stream);
    return { sequence: 0, payload: new Uint8Array(0), discardedMs: discardedMsOf(state) };
  }

  private async publish(subject: string, payload: Uint8Array, lastSubjectSequence: number): Promise<number> {
    const client = jetstream(this.connection(), { timeout: TIMEOUT_MS });
    const { seq, duplicate } = await client
      .publish(subject, payload, { expect: { lastSubjectSequence } })
      .catch((error: unknown) => {
        const cause = error instanceof Error ? error.cause : undefined;
        throw cause instanceof errors.RequestError && cause.isNoResponders()
          ? new NoStreamError('no stream stores the subject')
          : error;
      });
    // Any subscriber of the subject can reply, so the reply need not be an acknowledgement.
    if (duplicate || !(seq > 0)) throw new Error('the reply does not confirm that the message was stored');
    return seq;
  }

  private settle<T>(work: Promise<T>, done: (outcome: StreamOutcome<T>) => void): void {
    void work.then(
      (value) => this.bus.guard('', () => done({ ok: true, value })),
      (error: unknown) =>
        this.bus.guard('', () => done({ ok: false, fault: faultOf(error), reason: messageOf(error) })),
    );
  }
}

function discardedMsOf({
  messages,
  first_seq: first,
  first_ts: firstTime,
  last_ts: lastTime,
}: StreamState): number | undefined {
  return first <= 1 ? undefined : Math.max(0, Date.parse(messages > 0 ? firstTime : lastTime));
}

function faultOf(error: unknown): StreamFault {
  if (error instanceof NoStreamError) return 'no-stream';
  if (!(error instanceof JetStreamApiError)) return 'unavailable';
  if (error.code === JetStreamApiCodes.StreamNotFound) return 'no-stream';
  return CONFLICT_CODES.includes(error.code) ? 'conflict' : 'refused';
}
