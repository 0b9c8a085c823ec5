/**
 * The simulated NATS: one broker between all processes. A message travels from its publisher to the broker, and from
 * there to each subscription. Both hops keep the order of their connection, as TCP does, unless a fault breaks it. The
 * broker behaves like nats-server for "no responders", queue groups, and messages in flight on a broken connection.
 */
import { NO_BYTES } from '#libs/foundation/kernel';
import type { BusHeaders, BusMessage } from '#libs/foundation/ports';
import type { EventQueue } from './event-queue.js';
import type { SimRng } from './sim-rng.js';
import { matches } from './subjects.js';
import type { Trace } from './trace.js';

/** The quality of the links. Rates are probabilities per message and hop. Faults change them during a run. */
export interface LinkQuality {
  minDelayMs: number;
  maxDelayMs: number;
  dropRate: number;
  /** The probability that a message reaches a subscription twice. */
  duplicateRate: number;
  /** The probability that a message reaches a subscription up to `reorderMs` late, so that others overtake it. */
  reorderRate: number;
  reorderMs: number;
}

export const PERFECT_LINKS: LinkQuality = {
  minDelayMs: 0.05,
  maxDelayMs: 0.3,
  dropRate: 0,
  duplicateRate: 0,
  reorderRate: 0,
  reorderMs: 0,
};

/** The direct carrier reuses the memory of these subjects' payloads after the handler, so the simulator overwrites it. */
const TRANSIENT_SUBJECT = /^hc\.[^.]+\.v1\.(?:op|cancel|track|re|hint|inv|rep|rea)\./;
const OVERWRITTEN = 0xdb;

/** A message on its way to one subscription, as scenarios and checkers see it. */
export interface Passage {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly replyTo: string | undefined;
}

/** A scenario's change to a message, applied in addition to the link quality. */
export interface Interference {
  readonly drop?: boolean;
  /** Later messages overtake the delayed one. */
  readonly delayMs?: number;
  /** The number of times that the message arrives. The default is 1. */
  readonly copies?: number;
}

/** One connection, as the broker sees it. */
export interface Peer {
  readonly process: { readonly name: string };
  readonly inbox: string;
  /** Schedules the arrival of a message, which is dropped if the connection breaks first. */
  arriveAt(atMs: number, sent: Outgoing | undefined, handOver: () => void): void;
  onInbox(message: BusMessage): void;
}

/** One subscription, as the broker sees it. */
export interface Interest {
  readonly bus: Peer;
  readonly tokens: readonly string[];
  readonly queue: string | undefined;
  receive(message: BusMessage): void;
}

export interface Outgoing {
  readonly from: Peer;
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly replyTo: string | undefined;
  readonly headers: BusHeaders | undefined;
  readonly checksum: number;
}

/** The receivers of a subject: all plain subscriptions, and one member of each queue group. */
interface Route {
  readonly plain: readonly Interest[];
  readonly groups: ReadonlyMap<string, readonly Interest[]>;
}

/** The limit of cached routes. Subjects of single frames are used only once. */
const MAX_ROUTES = 4_096;
/** The broker detects a dead process within this time. */
const LONGEST_DETECTION_MS = 20;

export class SimNetwork {
  readonly quality: LinkQuality = { ...PERFECT_LINKS };
  /** The processes whose links to the broker are worse than the others, in both directions. */
  readonly badLinks = new Map<string, { readonly delayMs: number; readonly dropRate: number }>();
  /** Called for every message and subscription. At most one scenario can set it at a time. */
  interfere: ((passage: Passage) => Interference | undefined) | undefined;
  /** Called for every message that is delivered to a process. */
  onArrival: ((passage: Passage) => void) | undefined;
  /** Called for every message that reaches the broker. */
  onPublished: ((from: string, subject: string, payload: Uint8Array, replyTo: string | undefined) => void) | undefined;
  readonly counters = { messages: 0, dropped: 0, duplicated: 0, delayed: 0 };
  private readonly interest = new Set<Interest>();
  /** The cached route of each subject. It is cleared whenever the subscriptions change. */
  private readonly routes = new Map<string, Route>();
  private readonly inboxes = new Map<string, Peer>();
  private readonly blocked = new Set<string>();
  private readonly groupTurns = new Map<string, number>();
  private readonly arrivals = new Map<Peer, number>();
  private connections = 0;

  constructor(
    readonly queue: EventQueue,
    readonly rng: SimRng,
    readonly trace: Trace,
  ) {}

  nextConnectionId(): number {
    return ++this.connections;
  }

  /** Blocks messages from one process to the other. */
  block(from: string, to: string): void {
    this.blocked.add(`${from}>${to}`);
  }

  unblock(from: string, to: string): void {
    this.blocked.delete(`${from}>${to}`);
  }

  healAll(): void {
    this.blocked.clear();
    this.badLinks.clear();
    Object.assign(this.quality, PERFECT_LINKS);
    this.interfere = undefined;
  }

  register(inbox: string, bus: Peer): void {
    this.inboxes.set(inbox, bus);
  }

  addInterest(subscription: Interest): void {
    this.interest.add(subscription);
    this.routes.clear();
  }

  removeInterest(subscription: Interest): void {
    this.interest.delete(subscription);
    this.routes.clear();
  }

  /** Removes the connection of a dead process. Until the broker notices, messages to it are lost silently. */
  forget(bus: Peer, subscriptions: Iterable<Interest>): void {
    const gone = [...subscriptions];
    this.queue.after(this.rng.between(0, LONGEST_DETECTION_MS), () => {
      for (const subscription of gone) this.removeInterest(subscription);
      this.inboxes.delete(bus.inbox);
    });
  }

  /** The longest that a message takes now from one process to another. */
  get longestDelayMs(): number {
    const { maxDelayMs, reorderRate, reorderMs } = this.quality;
    const badMs = [...this.badLinks.values()].reduce((sum, { delayMs }) => sum + delayMs, 0);
    return 2 * maxDelayMs + badMs + (reorderRate > 0 ? reorderMs : 0);
  }

  hopDelayMs({ process }: Peer): number {
    const { minDelayMs, maxDelayMs } = this.quality;
    return this.rng.between(minDelayMs, maxDelayMs) + (this.badLinks.get(process.name)?.delayMs ?? 0);
  }

  /** Called when a message has reached the broker. */
  route(message: Outgoing): void {
    const { from, subject, payload, checksum } = message;
    this.counters.messages++;
    this.trace.note(this.queue.nowMs, subject, checksum);
    this.onPublished?.(from.process.name, subject, payload, message.replyTo);
    if (subject.startsWith('_INBOX.')) return this.routeToInbox(message);
    const targets = this.targetsOf(subject);
    for (const target of targets) this.carry(message, target);
    if (targets.length === 0) this.answerNoResponders(message);
  }

  private routeToInbox(message: Outgoing): void {
    const inbox = message.subject.slice(0, message.subject.lastIndexOf('.'));
    const bus = this.inboxes.get(inbox);
    if (bus !== undefined) this.transport(message, bus, (copy) => bus.onInbox(copy));
  }

  private carry(message: Outgoing, target: Interest): void {
    this.transport(message, target.bus, (copy) => target.receive(copy));
  }

  /** Each delivery gets its own copy. It is dropped if the receiver's connection has changed before it arrives. */
  private transport(message: Outgoing, to: Peer, handOver: (message: BusMessage) => void): void {
    const { subject, payload, replyTo, headers, from } = message;
    const passage: Passage = { from: from.process.name, to: to.process.name, subject, payload, replyTo };
    const interference = this.interfere?.(passage);
    const { quality, rng } = this;
    const isBlocked = this.blocked.size > 0 && this.blocked.has(`${passage.from}>${passage.to}`);
    const badLink = this.badLinks.get(passage.from) ?? this.badLinks.get(passage.to);
    const isLost = isBlocked || rng.chance(quality.dropRate + (badLink?.dropRate ?? 0));
    if (isLost || interference?.drop === true) {
      this.counters.dropped++;
      return;
    }
    let copies = interference?.copies ?? 1;
    if (rng.chance(quality.duplicateRate)) copies++;
    this.counters.duplicated += copies - 1;
    const isOvertaken = rng.chance(quality.reorderRate);
    const extraMs = (interference?.delayMs ?? 0) + (isOvertaken ? rng.between(0, quality.reorderMs) : 0);
    if (extraMs > 0) this.counters.delayed++;
    for (let copy = 0; copy < copies; copy++) {
      const atMs = extraMs > 0 ? this.queue.nowMs + this.hopDelayMs(to) + extraMs : this.nextArrivalMs(to);
      to.arriveAt(atMs, message, () => {
        this.onArrival?.(passage);
        const own = TRANSIENT_SUBJECT.test(subject) ? payload.slice() : undefined;
        handOver({ subject, payload: own ?? payload, replyTo, headers, noResponders: false });
        own?.fill(OVERWRITTEN);
      });
    }
  }

  private answerNoResponders({ from, replyTo }: Outgoing): void {
    if (replyTo === undefined || (this.quality.dropRate > 0 && this.rng.chance(this.quality.dropRate))) return;
    const notice: BusMessage = {
      subject: replyTo,
      payload: NO_BYTES,
      replyTo: undefined,
      headers: undefined,
      noResponders: true,
    };
    if (replyTo.startsWith(`${from.inbox}.`)) {
      from.arriveAt(this.nextArrivalMs(from), undefined, () => from.onInbox(notice));
      return;
    }
    for (const target of this.targetsOf(replyTo)) {
      if (target.bus === from) from.arriveAt(this.nextArrivalMs(from), undefined, () => target.receive(notice));
    }
  }

  private nextArrivalMs(to: Peer): number {
    const atMs = Math.max(this.queue.nowMs + this.hopDelayMs(to), this.arrivals.get(to) ?? 0);
    this.arrivals.set(to, atMs);
    return atMs;
  }

  private routeOf(subject: string): Route {
    const known = this.routes.get(subject);
    if (known !== undefined) return known;
    const tokens = subject.split('.');
    const plain: Interest[] = [];
    const groups = new Map<string, Interest[]>();
    for (const subscription of this.interest) {
      if (!matches(subscription.tokens, tokens)) continue;
      if (subscription.queue === undefined) plain.push(subscription);
      else groups.set(subscription.queue, [...(groups.get(subscription.queue) ?? []), subscription]);
    }
    const route = { plain, groups };
    if (this.routes.size < MAX_ROUTES) this.routes.set(subject, route);
    return route;
  }

  /** Returns every matching plain subscription, and one member of each queue group in turn. */
  private targetsOf(subject: string): readonly Interest[] {
    const { plain, groups } = this.routeOf(subject);
    if (groups.size === 0) return plain;
    const targets = [...plain];
    for (const [name, members] of groups) {
      const turn = this.groupTurns.get(name) ?? 0;
      this.groupTurns.set(name, turn + 1);
      targets.push(members[turn % members.length]);
    }
    return targets;
  }
}
