/**
 * The life cycle of the connection to one other process.
 *
 * | step | dialer | listener |
 * |---|---|---|
 * | 1 | Publishes `offer` | Publishes `answer` |
 * | 2 | Connects and sends its proof | Sends its proof |
 * | 3 | Publishes `switch`, then sends on the connection | Receives `switch`, publishes its own, sends and receives |
 * | 4 | Receives `switch`, then receives on the connection | |
 *
 * A `switch` follows the sender's earlier messages on the wrapped bus. The receiver delivers nothing from the connection
 * before it, so the change of carrier keeps the order of messages.
 */
import { timingSafeEqual } from 'node:crypto';
import { backoffMs } from '#libs/foundation/kernel';
import type { Bus, BusMessage } from '#libs/foundation/ports';
import { Connection } from './connection.js';
import type { DirectAddress, DirectBounds, DirectMember, DirectOptions, DirectStatistics } from './direct-options.js';
import { KeyExchange, newAttemptId, PROOF_BYTES, type Proofs } from './handshake.js';
import { encodeSignal, type Signal, type SignalBody } from './signals.js';
import { dial, type PeerSocket } from './sockets.js';

/** One failed attempt is not reported, because the peer may just be stopping. */
const QUIET_ATTEMPTS = 1;
const MAX_REASON_LENGTH = 300;

export interface PeerParts {
  readonly bus: Bus;
  readonly options: DirectOptions;
  readonly bounds: DirectBounds;
  readonly statistics: DirectStatistics;
  address(): DirectAddress | undefined;
  deliver(message: BusMessage): boolean;
  /** Called after a connection has failed on which messages may have been in flight. */
  onLoss(): void;
}

type State =
  | { readonly step: 'idle' }
  | { readonly step: 'offered'; readonly keys: KeyExchange }
  | { readonly step: 'answered'; readonly proofs: Proofs }
  | { readonly step: 'dialing' }
  | { readonly step: 'switching' | 'open'; readonly connection: Connection };

export class Peer {
  /** The connection while messages to the peer are sent on it. */
  sending: Connection | undefined;
  /** Whether the cluster table lists the peer as running. */
  isUp = false;
  private state: State = { step: 'idle' };
  private attempt = '';
  private link: PeerSocket | undefined;
  /** Time in the current state, counted in ticks. */
  private stateMs = 0;
  private downMs = 0;
  private failures = 0;
  private isReported = false;
  /** Set once either side has said goodbye. */
  private isEnding = false;
  private onIdle: (() => void) | undefined;
  private readonly isDialer: boolean;

  constructor(
    private readonly self: DirectMember,
    readonly member: DirectMember,
    private readonly parts: PeerParts,
  ) {
    this.isDialer = parts.options.routes.dials(self, member);
  }

  get isIdle(): boolean {
    return this.state.step === 'idle';
  }

  get isOpen(): boolean {
    return this.state.step === 'open';
  }

  /** Whether this node has answered an offer and waits for the connection. */
  get isExpected(): boolean {
    return this.state.step === 'answered';
  }

  /** A peer that is down is not dialed, but keeps its connection for a while, because that may still hold replies. */
  setUp(isUp: boolean): void {
    if (isUp === this.isUp) return;
    this.isUp = isUp;
    if (isUp) this.retryNow();
  }

  retryNow(): void {
    this.failures = 0;
    if (this.isIdle) this.offer();
  }

  tick(): void {
    const { state } = this;
    const { tickMs, silenceMs, handshakeMs, stableMs, downGraceMs, minRetryMs, maxRetryMs } = this.parts.bounds;
    this.stateMs += tickMs;
    this.downMs = this.isUp ? 0 : this.downMs + tickMs;
    if (state.step === 'idle') {
      if (this.stateMs >= backoffMs(this.failures - 1, minRetryMs, maxRetryMs)) this.offer();
    } else if (state.step === 'open') {
      if (this.stateMs >= stableMs) this.failures = 0;
      state.connection.tick();
      const extensionMs = this.parts.options.extensionMs?.(this.member.nodeId) ?? 0;
      if (state.connection.silentTicks * tickMs > silenceMs + extensionMs)
        this.fail(`nothing was received for ${silenceMs} ms`);
      else if (this.downMs > downGraceMs) this.fail('the cluster table does not list it as running');
    } else if (this.stateMs > handshakeMs) {
      const isBusAtFault = state.step === 'offered' || state.step === 'switching';
      this.fail(isBusAtFault ? 'it does not respond over NATS; check the NATS permissions' : 'the handshake timed out');
    }
  }

  onSignal(signal: Signal): void {
    if (signal.from !== this.member.incarnation || signal.to !== this.self.incarnation) return;
    if (signal.kind === 'offer') return this.onOffer(signal.attempt, signal.key, signal.tls);
    if (signal.attempt !== this.attempt) return;
    switch (signal.kind) {
      case 'answer':
        return this.onAnswer(signal.key, signal);
      case 'switch':
        return this.onSwitch();
      case 'close':
        return this.fail(`it reports: ${signal.reason}`, false);
    }
  }

  onNoResponders(): void {
    if (this.state.step !== 'offered') return;
    this.fail('it has the direct carrier disabled or lacks the NATS permissions', false);
  }

  /** Takes over an accepted socket if `hello` proves that it comes from this peer. A proof is valid only once. */
  adopt(link: PeerSocket, attempt: string, hello: Buffer): boolean {
    const { state } = this;
    if (state.step !== 'answered' || attempt !== this.attempt) return false;
    if (!timingSafeEqual(hello, state.proofs.hello)) return false;
    this.own(link);
    link.socket.write(state.proofs.welcome);
    this.enter({ step: 'switching', connection: this.connectionOver(link) });
    return true;
  }

  /** Ends the connection without losing messages. Resolves when the peer has closed its side, or after {@link fail}. */
  end(): Promise<void> {
    this.isUp = false;
    if (this.state.step !== 'open') return Promise.resolve(this.fail('the node is stopping'));
    if (!this.isEnding) this.state.connection.sendGoodbye();
    this.isEnding = true;
    return new Promise((resolve) => (this.onIdle = resolve));
  }

  /** Closes the connection or ends the attempt at once. Later messages use the wrapped bus. */
  fail(reason: string, notifiesPeer = true): void {
    if (this.isIdle) return;
    const { statistics, options } = this.parts;
    const wasUsed = this.isOpen || this.sending !== undefined;
    if (notifiesPeer) this.signal({ kind: 'close', reason: reason.slice(0, MAX_REASON_LENGTH) });
    this.reset();
    if (wasUsed) statistics.fallbacks++;
    else statistics.failedAttempts++;
    if (!this.isReported && (wasUsed || this.failures > QUIET_ATTEMPTS)) {
      this.isReported = true;
      options.onEvent({ kind: 'fallback', peer: this.member.nodeId, reason });
    }
    if (wasUsed) this.parts.onLoss();
  }

  private offer(): void {
    const { bus, options } = this.parts;
    if (!this.isDialer || !this.isUp || bus.status !== 'connected') return;
    const keys = new KeyExchange();
    this.attempt = newAttemptId();
    this.enter({ step: 'offered', keys });
    this.signal({ kind: 'offer', key: keys.publicKey, tls: options.tls !== undefined });
  }

  private onOffer(attempt: string, peerKey: string, hasTls: boolean): void {
    const { tls } = this.parts.options;
    const address = this.parts.address();
    if (this.isDialer || address === undefined) return;
    this.fail('it has started a new connection', false);
    this.attempt = attempt;
    const keys = new KeyExchange();
    const proofs = keys.proofs(peerKey, attempt, this.scope);
    if (proofs === undefined) return void this.signal({ kind: 'close', reason: 'the offered key is invalid' });
    this.enter({ step: 'answered', proofs });
    if (hasTls !== (tls !== undefined)) return this.fail('only one of the two nodes has tls.binary');
    this.signal({ kind: 'answer', key: keys.publicKey, host: address.host, port: address.port });
  }

  private onAnswer(peerKey: string, address: DirectAddress): void {
    if (this.state.step !== 'offered') return;
    const proofs = this.state.keys.proofs(peerKey, this.attempt, this.scope);
    if (proofs === undefined) return this.fail('the answered key is invalid');
    this.enter({ step: 'dialing' });
    const link = dial(address, this.parts.options.tls?.(), proofs.hello);
    this.own(link);
    link.readGreeting(PROOF_BYTES, (welcome, isExact) => {
      if (!isExact || !timingSafeEqual(welcome, proofs.welcome)) {
        return this.fail(`the listener at ${address.host} port ${address.port} failed to authenticate`);
      }
      const connection = this.connectionOver(link);
      this.enter({ step: 'switching', connection });
      this.startSending(connection);
    });
  }

  private onSwitch(): void {
    if (this.state.step !== 'switching') return;
    const { connection } = this.state;
    if (!this.isDialer && !this.startSending(connection)) return;
    this.enter({ step: 'open', connection });
    this.isReported = false;
    this.parts.options.onEvent({ kind: 'connected', peer: this.member.nodeId });
    connection.startReceiving();
  }

  private startSending(connection: Connection): boolean {
    if (this.signal({ kind: 'switch' })) this.sending = connection;
    return this.sending !== undefined;
  }

  private own(link: PeerSocket): void {
    this.link = link;
    // A socket that has reached its end takes no more writes, although it closes only later.
    link.socket.prependListener('end', () => {
      if (this.link !== link) return;
      this.sending?.writer.flush();
      if (this.isEnding) this.sending = undefined;
    });
    link.onClose = (error) => {
      if (error !== undefined || !this.isEnding) return this.fail(error ?? 'the connection was closed');
      this.reset();
      this.isReported = true;
      this.parts.options.onEvent({ kind: 'ended', peer: this.member.nodeId });
    };
  }

  private connectionOver(link: PeerSocket): Connection {
    const { self, member, parts } = this;
    const { routes } = parts.options;
    const connection: Connection = new Connection(link, {
      bounds: parts.bounds,
      traffic: parts.statistics.traffic,
      deliver: parts.deliver,
      maySend: (subject, replyTo) => routes.isAllowed(self, member, subject, replyTo),
      mayReceive: (subject, replyTo) => routes.isAllowed(member, self, subject, replyTo),
      onViolation: (reason) => this.fail(reason),
      onGoodbye: () => {
        this.isEnding = true;
        this.sending = undefined;
        connection.end();
      },
    });
    return connection;
  }

  /** Binds the proofs to the cluster, whose name is in the subject, and to both processes. */
  private get scope(): string {
    const [dialer, listener] = this.isDialer ? [this.self, this.member] : [this.member, this.self];
    return `${this.parts.options.routes.signalSubject(dialer, listener)} ${dialer.incarnation} ${listener.incarnation}`;
  }

  /** An offer has a reply subject, so that the bus reports a peer that does not listen for offers. */
  private signal(body: SignalBody): boolean {
    const { self, member, attempt } = this;
    const { bus, options } = this.parts;
    const payload = encodeSignal({ ...body, attempt, from: self.incarnation, to: member.incarnation });
    const reply = body.kind === 'offer' ? { replyTo: options.routes.signalSubject(member, self) } : undefined;
    return bus.publish(options.routes.signalSubject(self, member), payload, reply);
  }

  private reset(): void {
    this.link?.destroy();
    this.link = this.sending = undefined;
    this.attempt = '';
    this.isEnding = false;
    this.failures++;
    this.enter({ step: 'idle' });
    this.onIdle?.();
  }

  private enter(state: State): void {
    this.state = state;
    this.stateMs = 0;
  }
}
