/** The few calls of JetStream that publishing with order needs, as requests on the bus: they are JSON by protocol. */
import { parseId, type ChangeId } from '#libs/data/change-feed';
import { parseTime } from '#libs/data/history';
import { latin1Bytes, utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { Bus, RequestOutcome } from '#libs/foundation/ports';
import type { StreamLimits } from '../../context/options.js';

const NO_MESSAGE = 10_037;
const NO_STREAM = 10_059;
/** When a stream was created that has no storage yet. */
const NOT_YET = '0001-01-01T00:00:00Z';
const TIMEOUT_MS = 2_000;

/** The last message of a subject: its number in the stream, and the last change in it. */
export interface LastMessage {
  readonly sequence: number;
  readonly id: ChangeId;
  /** The subject has none now. Those that it may have had, and the stream has discarded, were published by then. */
  readonly discardedMs?: number | undefined;
}

export const NO_LAST_MESSAGE: LastMessage = { sequence: 0, id: { ms: 0, sequence: 0 } };

/** Of a stream; times as text, which mean nothing where it is empty, and `last_ts` where it always was. */
interface StreamState {
  readonly messages: number;
  readonly first_seq: number;
  readonly first_ts: string;
  readonly last_ts: string;
}

interface ApiReply {
  readonly error?: { readonly err_code?: number; readonly description?: string };
  readonly created?: string;
  readonly state?: StreamState;
  readonly seq?: number;
  readonly message?: { readonly seq: number; readonly data?: string };
}

export class JetStreamApi {
  constructor(
    private readonly bus: Bus,
    private readonly stream: string,
    /** Somebody has removed the stream. */
    private readonly onMissing: () => void = () => undefined,
  ) {}

  /** Makes the stream, or finds it; answers what is wrong. One that somebody has made with other limits is taken as it is. */
  open(subjects: string, limits: StreamLimits, done: (fault: string | undefined) => void): void {
    const config = {
      name: this.stream,
      subjects: [subjects],
      retention: 'limits',
      storage: 'file',
      discard: 'old',
      max_bytes: limits.maxBytes === 0 ? -1 : limits.maxBytes,
      max_age: limits.maxAgeMs * 1_000_000,
      num_replicas: limits.replicas,
    };
    this.call(`STREAM.CREATE.${this.stream}`, config, (reply) => {
      if (reply?.error === undefined) return done(reply === undefined ? 'JetStream does not answer' : undefined);
      this.call(`STREAM.INFO.${this.stream}`, {}, (info) => {
        done(info !== undefined && info.error === undefined ? undefined : reply.error?.description);
      });
    });
  }

  /** `undefined`: no answer, or no stream yet. */
  last(subject: string, done: (last: LastMessage | undefined) => void): void {
    this.inspect((isStored, state) => {
      if (isStored) this.lastStored(subject, state, done);
      else done(undefined);
    });
  }

  /** Answers the message's number; undefined where it was refused, or where nobody knows. */
  publish(
    subject: string,
    payload: Uint8Array,
    expectedLast: number,
    done: (sequence: number | undefined) => void,
  ): void {
    const headers = { 'Nats-Expected-Last-Subject-Sequence': String(expectedLast) };
    this.bus.request(subject, payload, TIMEOUT_MS, (outcome) => done(read(outcome)?.seq), headers);
  }

  /**
   * nats-server 2.9 may show a stream that another node's request still makes, and panics when it is asked for a message of one
   * that has no storage yet.
   */
  private inspect(done: (isStored: boolean, state: StreamState | undefined) => void): void {
    this.call(`STREAM.INFO.${this.stream}`, {}, (info) => {
      if (info?.error?.err_code === NO_STREAM) this.onMissing();
      done((info?.created ?? NOT_YET) !== NOT_YET, info?.state);
    });
  }

  private lastStored(
    subject: string,
    state: StreamState | undefined,
    done: (last: LastMessage | undefined) => void,
  ): void {
    this.call(`STREAM.MSG.GET.${this.stream}`, { last_by_subj: subject }, (reply) => {
      if (reply?.error?.err_code === NO_MESSAGE) return done(noMessageIn(state));
      const message = reply?.message;
      done(message && { sequence: message.seq, id: lastIdOf(message.data ?? '') });
    });
  }

  private call(name: string, body: object, done: (reply: ApiReply | undefined) => void): void {
    const payload = utf8Bytes(JSON.stringify(body));
    this.bus.request(`$JS.API.${name}`, payload, TIMEOUT_MS, (outcome) => done(read(outcome)));
  }
}

function read(outcome: RequestOutcome): ApiReply | undefined {
  if (!outcome.ok) return undefined;
  try {
    return JSON.parse(utf8Text(outcome.message.payload)) as ApiReply;
  } catch {
    return undefined;
  }
}

function noMessageIn(state: StreamState | undefined): LastMessage {
  if (state === undefined || state.first_seq <= 1) return NO_LAST_MESSAGE;
  const { messages, first_ts: firstTime, last_ts: lastTime } = state;
  return { ...NO_LAST_MESSAGE, discardedMs: parseTime(messages > 0 ? firstTime : lastTime, 0) };
}

/** Of the last line; what others have put there counts as before everything. */
function lastIdOf(base64: string): ChangeId {
  try {
    const lines = utf8Text(latin1Bytes(atob(base64)))
      .trimEnd()
      .split('\n');
    const change = JSON.parse(lines.at(-1) ?? '') as { readonly id?: unknown };
    return (typeof change.id === 'string' ? parseId(change.id) : undefined) ?? NO_LAST_MESSAGE.id;
  } catch {
    return NO_LAST_MESSAGE.id;
  }
}
