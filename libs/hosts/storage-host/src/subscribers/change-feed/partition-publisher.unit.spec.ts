import fc from 'fast-check';
import { type ChangeId, compareIds } from '#libs/data/change-feed';
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { RequestOutcome } from '#libs/foundation/ports';
import { ManualNetwork } from '#libs/testing/test-ports';
import { JetStreamApi } from './jetstream-api.js';
import { PartitionPublisher, type WaitingLine } from './partition-publisher.js';

const SUBJECT = 'changes.1';
const SINCE: ChangeId = { ms: 500, sequence: 0 };
/** What nats-server says of a stream that has no storage yet. */
const HALF_MADE = '0001-01-01T00:00:00Z';

/** JetStream as far as publishers see it; answers and messages may get lost. */
class FakeStream {
  readonly messages: string[] = [];
  created = '2026-01-01T00:00:00Z';
  /** Where messages were discarded, when the oldest one was published. */
  firstMs: number | undefined;
  readonly bus = new ManualNetwork().bus();

  constructor(private readonly fates: ('kept' | 'unheard' | 'lost')[]) {
    this.bus.request = (subject, payload, _deadlineMs, onOutcome, headers) => {
      const fate = this.fates.shift() ?? 'kept';
      const reply = fate === 'lost' ? undefined : this.reply(subject, utf8Text(payload), headers);
      onOutcome(fate === 'kept' ? answer(reply) : { ok: false, reason: 'timeout' });
    };
  }

  private get state(): object | undefined {
    if (this.firstMs === undefined) return undefined;
    return { messages: 1, first_seq: 9, first_ts: new Date(this.firstMs).toISOString() };
  }

  private reply(subject: string, text: string, headers: Readonly<Record<string, string>> = {}): object {
    const { messages } = this;
    if (subject.startsWith('$JS.API.STREAM.INFO.')) return { created: this.created, state: this.state };
    if (subject.startsWith('$JS.API.STREAM.MSG.GET.')) {
      if (this.created === HALF_MADE) throw new Error('nats-server 2.9 panics');
      if (messages.length === 0) return { error: { code: 404, err_code: 10_037 } };
      return { message: { subject: SUBJECT, seq: messages.length, data: btoa(messages.at(-1)!) } };
    }
    if (Number(headers['Nats-Expected-Last-Subject-Sequence']) !== messages.length) {
      return { error: { code: 400, err_code: 10_071 } };
    }
    messages.push(text);
    return { stream: 's', seq: messages.length };
  }
}

function answer(reply: object | undefined): RequestOutcome {
  const payload = utf8Bytes(JSON.stringify(reply));
  const message = { subject: '', payload, replyTo: undefined, headers: undefined, noResponders: false };
  return { ok: true, message };
}

function lineOf(id: ChangeId): WaitingLine {
  return { id, line: utf8Bytes(`{"id":"${id.ms}-${id.sequence}"}\n`) };
}

describe('publishing to JetStream', () => {
  it('brings each change there once and in order, whatever gets lost and whoever goes on', () => {
    fc.assert(
      fc.property(
        fc.array(fc.constantFrom('kept' as const, 'unheard' as const, 'lost' as const), { maxLength: 30 }),
        fc.array(fc.tuple(fc.nat(3), fc.boolean()), { minLength: 1, maxLength: 12 }),
        (fates, steps) => {
          const stream = new FakeStream(fates);
          const makePublisher = (): PartitionPublisher =>
            new PartitionPublisher(new JetStreamApi(stream.bus, 's'), SUBJECT, SINCE);
          let publisher = makePublisher();
          const all: WaitingLine[] = [];
          for (const [count, isNewOwner] of steps) {
            for (let i = 0; i < count; i++) all.push(lineOf({ ms: 1_000 + all.length, sequence: 7 }));
            if (isNewOwner) publisher = makePublisher();
            let isDone = false;
            // Whoever goes on may begin with what is there already.
            while (!isDone) publisher.publish(all, (done) => (isDone = done));
          }
          expect(stream.messages.join('')).toBe(all.map(({ line }) => utf8Text(line)).join(''));
          expect(all.every(({ id }, at) => at === 0 || compareIds(all[at - 1].id, id) < 0)).toBe(true);
        },
      ),
    );
  });

  it('leaves out what was discarded, and nothing that nobody else can have published', () => {
    const stream = new FakeStream([]);
    const publisher = new PartitionPublisher(new JetStreamApi(stream.bus, 's'), SUBJECT, SINCE);
    const publish = (...times: number[]): void =>
      publisher.publish(
        times.map((ms) => lineOf({ ms, sequence: 1 })),
        (isDone) => expect(isDone).toBe(true),
      );
    // Others have published later ones at once, in a stream whose old messages had gone.
    stream.firstMs = 900;
    publish(400, 600);
    expect(stream.messages).toEqual(['{"id":"600-1"}\n']);
    stream.messages.length = 0;
    publisher.forget();
    publish(600, 700);
    expect(stream.messages).toEqual(['{"id":"700-1"}\n']);
  });

  it('waits for a stream that is only half made, without a question that nats-server 2.9 panics at', () => {
    const stream = new FakeStream([]);
    const publisher = new PartitionPublisher(new JetStreamApi(stream.bus, 's'), SUBJECT, SINCE);
    const answers: boolean[] = [];
    const publish = (): void => publisher.publish([lineOf({ ms: 1, sequence: 1 })], (isDone) => answers.push(isDone));
    stream.created = HALF_MADE;
    publish();
    stream.created = '2026-01-01T00:00:00Z';
    publish();
    expect(answers).toEqual([false, true]);
    expect(stream.messages).toHaveLength(1);
  });
});
