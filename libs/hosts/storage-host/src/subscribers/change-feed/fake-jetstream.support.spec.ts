/** JetStream as far as publishers of changes see it, on the bus of a bench: it keeps what comes in the order that is demanded. */
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { BusMessage } from '#libs/foundation/ports';
import { SUBJECTS, type StorageBench } from '../../storage-bench.support.spec.js';

/** Of no message. */
const NEVER = '0001-01-01T00:00:00Z';
const API = '$JS.API.STREAM';
const NO_MESSAGE = { error: { code: 404, err_code: 10_037 } };
const NO_STREAM = { error: { code: 404, err_code: 10_059 } };
const WRONG_SEQUENCE = { error: { code: 400, err_code: 10_071 } };

interface KeptMessage {
  readonly subject: string;
  readonly text: string;
  readonly sequence: number;
  readonly ts: string;
}

export class FakeJetStream {
  private messages: KeptMessage[] = [];
  private lastSequence = 0;
  private lastTs = NEVER;
  private hasStream = true;
  /** Nobody gets an answer. */
  isAway = false;
  private readonly bus = this.bench.network.bus();

  constructor(private readonly bench: StorageBench) {
    const answer = (subject: string, reply: (message: BusMessage) => object): void =>
      void this.bus.subscribe(subject, (message) => {
        if (message.replyTo === undefined || this.isAway) return;
        this.bus.publish(message.replyTo, utf8Bytes(JSON.stringify(reply(message))));
      });
    answer(`${API}.CREATE.*`, () => {
      this.hasStream = true;
      return {};
    });
    answer(`${API}.INFO.*`, () =>
      this.hasStream ? { created: '2026-01-01T00:00:00Z', state: this.state } : NO_STREAM,
    );
    answer(`${API}.MSG.GET.*`, ({ payload }) => this.last(JSON.parse(utf8Text(payload)).last_by_subj));
    answer(SUBJECTS.allChanges, (message) => this.keep(message));
  }

  /** Keys of all changes, by partition in the order in which they came. */
  get keys(): string[] {
    const lines = this.messages.flatMap(({ text }) => text.trimEnd().split('\n'));
    return lines.map((line) => JSON.parse(line).key as string);
  }

  /** As an operator does it. */
  removeStream(): void {
    this.hasStream = false;
    this.messages = [];
    this.lastSequence = 0;
    this.lastTs = NEVER;
  }

  /** Removes the oldest messages, as for others that need their space. */
  discard(count: number): void {
    this.messages.splice(0, count);
  }

  private get state(): object {
    const { messages, lastSequence, lastTs } = this;
    const [first = { sequence: lastSequence + 1, ts: NEVER }] = messages;
    return { messages: messages.length, first_seq: first.sequence, first_ts: first.ts, last_ts: lastTs };
  }

  private last(subject: string): object {
    const found = this.messages.findLast((message) => message.subject === subject);
    return found === undefined ? NO_MESSAGE : { message: { subject, seq: found.sequence, data: btoa(found.text) } };
  }

  private keep({ subject, payload, headers = {} }: BusMessage): object {
    if (!this.hasStream) return NO_STREAM;
    const last = this.messages.findLast((message) => message.subject === subject)?.sequence ?? 0;
    if (Number(headers['Nats-Expected-Last-Subject-Sequence']) !== last) return WRONG_SEQUENCE;
    this.lastTs = new Date(this.bench.time.wallMs()).toISOString();
    this.messages.push({ subject, text: utf8Text(payload), sequence: ++this.lastSequence, ts: this.lastTs });
    return { stream: 's', seq: this.lastSequence };
  }
}
