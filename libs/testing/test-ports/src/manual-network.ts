import type { BusHeaders, BusMessage } from '#libs/foundation/ports';
import { ManualBus } from './manual-bus.js';
import { ManualTime } from './manual-time.js';
import type { Medium, Subscriber } from './medium.js';

/** The fate of a message in transit. `no-responders` treats it as if its subject had no subscribers. */
export type Fate = 'deliver' | 'drop' | 'keep' | 'no-responders';

export type Rule = (message: BusMessage) => Fate;

/**
 * A bus that delivers messages in publish order, only when the test asks. A rule can drop messages or hold them back.
 * Every published message is recorded.
 */
export class ManualNetwork implements Medium {
  readonly published: BusMessage[] = [];
  /** Messages that the rule has held back. */
  readonly kept: BusMessage[] = [];
  rule: Rule = () => 'deliver';
  private queue: BusMessage[] = [];
  /** Each subscriber's place in the order of subscription, by the tokens of its pattern that precede any wildcard. */
  private readonly subscribers = new Map<string, Map<Subscriber, number>>();
  private subscriptions = 0;
  /** The subscribers of each subject, until a subscription that may match it changes. */
  private readonly receivers = new Map<string, readonly Subscriber[]>();
  private clients = 0;

  constructor(
    readonly time: ManualTime = new ManualTime(),
    readonly maxPayloadBytes = 1024 * 1024,
  ) {
    time.afterEach = () => this.settle();
  }

  bus(): ManualBus {
    return new ManualBus(this, ++this.clients);
  }

  /** Delivers messages and runs end-of-turn callbacks until none are left. */
  settle(): void {
    for (let round = 0; round < 100_000; round++) {
      const message = this.queue.shift();
      if (message !== undefined) this.dispatch(message);
      else if (!this.time.runTurn()) return;
    }
    throw new Error('the network does not come to rest');
  }

  /** Delivers all queued messages without running end-of-turn callbacks. */
  deliverQueued(): void {
    for (let message = this.queue.shift(); message !== undefined; message = this.queue.shift()) this.dispatch(message);
  }

  /** Resets the rule and delivers the held messages, in the order that `order` returns. */
  release(order: (kept: BusMessage[]) => BusMessage[] = (kept) => kept): void {
    this.rule = () => 'deliver';
    this.queue.push(...order(this.kept.splice(0)));
    this.settle();
  }

  enqueue(subject: string, payload: Uint8Array, replyTo: string | undefined, headers: BusHeaders | undefined): void {
    const message: BusMessage = { subject, payload, replyTo, headers, noResponders: false };
    this.published.push(message);
    this.queue.push(message);
  }

  add(subscriber: Subscriber): void {
    const prefix = literalPrefix(subscriber.pattern);
    const places = this.subscribers.get(prefix) ?? new Map<Subscriber, number>();
    this.subscribers.set(prefix, places.set(subscriber, this.subscriptions++));
    this.forgetReceivers(subscriber, prefix);
  }

  remove(subscriber: Subscriber): void {
    const prefix = literalPrefix(subscriber.pattern);
    this.subscribers.get(prefix)?.delete(subscriber);
    this.forgetReceivers(subscriber, prefix);
  }

  /** A pattern without a wildcard, such as the inbox of a request, affects only the subject that equals its prefix. */
  private forgetReceivers({ pattern }: Subscriber, prefix: string): void {
    if (pattern.some(isWildcard)) this.receivers.clear();
    else this.receivers.delete(prefix);
  }

  /** Returns the payloads published to a subject. A subject that ends in `.` is matched as a prefix. */
  payloadsOf(subject: string): Uint8Array[] {
    return this.messagesOf(subject).map(({ payload }) => payload);
  }

  messagesOf(subject: string): BusMessage[] {
    return this.published.filter(
      (each) => each.subject === subject || (subject.endsWith('.') && each.subject.startsWith(subject)),
    );
  }

  private dispatch(message: BusMessage): void {
    const fate = this.rule(message);
    if (fate === 'drop') return;
    if (fate === 'keep') {
      this.kept.push(message);
      return;
    }
    const receivers = fate === 'no-responders' ? [] : this.receiversOf(message.subject);
    for (const { handler } of receivers) handler(message);
    if (receivers.length === 0 && message.replyTo !== undefined) this.noResponders(message.replyTo);
  }

  private receiversOf(subject: string): readonly Subscriber[] {
    const known = this.receivers.get(subject);
    if (known !== undefined) return known;
    const tokens = subject.split('.');
    const receivers = ['', ...tokens.map((_, last) => tokens.slice(0, last + 1).join('.'))]
      .flatMap((prefix) => [...(this.subscribers.get(prefix) ?? [])])
      .filter(([{ pattern }]) => matches(pattern, tokens))
      .toSorted(([, a], [, b]) => a - b)
      .map(([subscriber]) => subscriber);
    this.receivers.set(subject, receivers);
    return receivers;
  }

  private noResponders(subject: string): void {
    this.queue.push({
      subject,
      payload: new Uint8Array(0),
      replyTo: undefined,
      headers: undefined,
      noResponders: true,
    });
  }
}

const isWildcard = (token: string): boolean => token === '*' || token === '>';

function literalPrefix(pattern: readonly string[]): string {
  const wildcard = pattern.findIndex(isWildcard);
  return (wildcard < 0 ? pattern : pattern.slice(0, wildcard)).join('.');
}

function matches(pattern: readonly string[], tokens: readonly string[]): boolean {
  for (let i = 0; i < pattern.length; i++) {
    if (pattern[i] === '>') return tokens.length > i;
    if (i >= tokens.length || (pattern[i] !== '*' && pattern[i] !== tokens[i])) return false;
  }
  return pattern.length === tokens.length;
}
