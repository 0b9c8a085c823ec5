import {
  errors,
  nuid,
  type NatsConnection,
  type PublishOptions as ClientPublishOptions,
} from '@nats-io/transport-node';
import type {
  Bus,
  BusErrorReason,
  BusHeaders,
  BusMessage,
  BusStatus,
  BusSubscription,
  BusTraffic,
  PublishOptions,
  RequestOutcome,
  SubscribeOptions,
} from '#libs/foundation/ports';
import { clientInternals, pendingBytes, type ClientInternals } from './client-internals.js';
import { LastingSubscriptions } from './lasting-subscriptions.js';
import { encodeHeaders, NatsMessage } from './nats-message.js';
import { NATS_DEFAULTS, type NatsErrorKind, type NatsOptions } from './nats-options.js';
import { PendingRequests } from './pending-requests.js';
import { watchStatus } from './watch-status.js';

const PATTERN = /^(?:[^\s.>]+\.)*(?:[^\s.>]+|>)$/;
const WILDCARD = /(?:^|\.)(?:\*|>)(?:\.|$)/;

/**
 * The bus over a NATS connection. Nothing is buffered while disconnected: `publish` returns false. Subscriptions
 * survive a reconnect and a rejection by the server. A request sent before the connection broke stays pending until its
 * deadline, because the reply may still arrive. `disconnected` therefore always means that the request was not sent.
 */
export class NatsBus implements Bus {
  readonly traffic: BusTraffic = { messagesIn: 0, messagesOut: 0, bytesIn: 0, bytesOut: 0, dropped: 0 };
  private readonly internals: ClientInternals;
  private readonly maxPendingBytes: number;
  private readonly maxPendingRequests: number;
  private readonly requests = new PendingRequests((subject, callback) => this.guard(subject, callback));
  private readonly subscriptions: LastingSubscriptions;
  private readonly inbox: string;
  private inboxOpen = false;
  private readonly listeners = new Set<(status: BusStatus) => void>();
  private currentStatus: BusStatus = 'connected';
  private currentMaxPayloadBytes = 0;
  private errorsSoFar = 0;
  private closing: Promise<void> | undefined;
  /** One object for all publishes: the client library reads it before it returns and keeps nothing of it. */
  private readonly publishOptions: ClientPublishOptions = { reply: '' };

  /** Called by `connectNats`. `connection` is public so that other code, such as Nest's transport, can share it. */
  constructor(
    readonly connection: NatsConnection,
    private readonly options: NatsOptions,
  ) {
    this.internals = clientInternals(connection);
    this.maxPendingBytes = options.maxPendingBytes ?? NATS_DEFAULTS.maxPendingBytes;
    this.maxPendingRequests = options.maxPendingRequests ?? NATS_DEFAULTS.maxPendingRequests;
    this.subscriptions = new LastingSubscriptions(connection, options.refusedWaitMs ?? NATS_DEFAULTS.refusedWaitMs);
    this.inbox = `${options.inboxPrefix ?? NATS_DEFAULTS.inboxPrefix}.${nuid.next()}.`;
    this.readServerLimits();
    watchStatus(connection, {
      onStatus: (status) => this.changeStatus(status),
      onError: (kind, error) => {
        this.subscriptions.onError(error);
        this.report(kind, error);
      },
    });
  }

  get status(): BusStatus {
    return this.currentStatus;
  }

  /** The limit announced by the current server, or by the last server while disconnected. */
  get maxPayloadBytes(): number {
    return this.currentMaxPayloadBytes;
  }

  /** The client library copies pending payloads into one buffer before it writes them to the socket. */
  get isDrained(): boolean {
    return this.internals.outbound.size() === 0;
  }

  /** Bytes published and not yet taken by the operating system. */
  get pendingBytes(): number {
    return pendingBytes(this.internals);
  }

  /** The number of errors reported through `onError`, for metrics. */
  get errorCount(): number {
    return this.errorsSoFar;
  }

  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean {
    return this.send(subject, payload, options?.replyTo, options?.headers) === undefined;
  }

  /** Throws on a malformed subject, and after close. */
  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription {
    if (!PATTERN.test(subject)) throw new Error(`invalid subject to subscribe to: '${subject}'`);
    if (this.closing !== undefined || this.currentStatus === 'closed') throw new Error('the bus is closed');
    const exactSubject = WILDCARD.test(subject) ? undefined : subject;
    return this.subscriptions.add(subject, options?.queue, (received) => {
      const message = new NatsMessage(received, exactSubject);
      this.traffic.messagesIn++;
      this.traffic.bytesIn += message.payload.length;
      try {
        handler(message);
      } catch (thrown) {
        this.report('handler', thrown, message.subject);
      }
    });
  }

  /** If a queue is full, the request is not sent and fails with `disconnected`. */
  request(
    subject: string,
    payload: Uint8Array,
    deadlineMs: number,
    onOutcome: (outcome: RequestOutcome) => void,
    headers?: BusHeaders,
  ): void {
    const refusal = this.requests.size >= this.maxPendingRequests ? 'disconnected' : this.openInbox();
    const token = this.requests.nextToken();
    const reason = refusal ?? this.send(subject, payload, this.inbox + token, headers);
    if (reason === undefined) this.requests.add(token, subject, deadlineMs, onOutcome);
    else queueMicrotask(() => this.guard(subject, () => onOutcome({ ok: false, reason })));
  }

  onStatus(listener: (status: BusStatus) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Resolves once the server has processed all earlier publishes and subscriptions. Rejects when disconnected. */
  async flush(): Promise<void> {
    await this.connection.flush();
  }

  /**
   * Drains the connection: handles received messages, sends published ones, then disconnects. Disconnects after
   * `closeTimeoutMs` regardless. Pending requests fail immediately. Never rejects.
   */
  close(): Promise<void> {
    this.closing ??= this.drainAndClose();
    return this.closing;
  }

  private async drainAndClose(): Promise<void> {
    this.requests.failAll('closed');
    this.subscriptions.close();
    try {
      if (this.internals.connected) await this.drain(this.options.closeTimeoutMs ?? NATS_DEFAULTS.closeTimeoutMs);
    } catch (error) {
      this.report('close', error);
    }
    if (!this.connection.isClosed()) await this.connection.close();
    this.changeStatus('closed');
  }

  private async drain(limitMs: number): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const limit = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`not drained after ${limitMs} ms`)), limitMs);
    });
    try {
      await Promise.race([this.connection.drain(), limit]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Publishes; answers why not otherwise. */
  private send(
    subject: string,
    payload: Uint8Array,
    replyTo: string | undefined,
    headers: BusHeaders | undefined,
  ): BusErrorReason | undefined {
    const reason = this.refusalOf(payload) ?? this.hand(subject, payload, replyTo, headers);
    if (reason !== undefined) {
      this.traffic.dropped++;
      return reason;
    }
    this.traffic.messagesOut++;
    this.traffic.bytesOut += payload.length;
    return undefined;
  }

  private refusalOf(payload: Uint8Array): BusErrorReason | undefined {
    if (!this.internals.connected) return this.currentStatus === 'closed' ? 'closed' : 'disconnected';
    if (payload.length > this.currentMaxPayloadBytes) return 'payload-too-large';
    if (pendingBytes(this.internals) + payload.length > this.maxPendingBytes) return 'disconnected';
    return undefined;
  }

  private hand(
    subject: string,
    payload: Uint8Array,
    replyTo: string | undefined,
    headers: BusHeaders | undefined,
  ): BusErrorReason | undefined {
    try {
      if (headers === undefined) {
        this.publishOptions.reply = replyTo ?? '';
        this.connection.publish(subject, payload, this.publishOptions);
      } else {
        this.connection.publish(subject, payload, { reply: replyTo ?? '', headers: encodeHeaders(headers) });
      }
      return undefined;
    } catch (error) {
      return this.reasonOf(error, subject);
    }
  }

  private reasonOf(error: unknown, subject: string): BusErrorReason {
    if (error instanceof errors.ClosedConnectionError || error instanceof errors.DrainingConnectionError) {
      return 'closed';
    }
    // The only other limit that the client library checks: payload and headers together.
    if (error instanceof Error && error.message.includes('max_payload')) return 'payload-too-large';
    this.report('publish', error, subject);
    return 'no-responders';
  }

  /** Subscribes for answers at the first request. */
  private openInbox(): BusErrorReason | undefined {
    if (this.closing !== undefined || this.currentStatus === 'closed') return 'closed';
    if (this.inboxOpen) return undefined;
    const prefixLength = this.inbox.length;
    this.subscribe(`${this.inbox}*`, (message) => {
      this.requests.onReply(message.subject.slice(prefixLength), message);
    });
    this.inboxOpen = true;
    return undefined;
  }

  private changeStatus(status: BusStatus): void {
    if (status === this.currentStatus || this.currentStatus === 'closed') return;
    this.currentStatus = status;
    if (status === 'connected') this.readServerLimits();
    if (status === 'closed') {
      this.requests.failAll('closed');
      this.subscriptions.close();
    }
    for (const listener of this.listeners) this.guard('', () => listener(status));
  }

  private readServerLimits(): void {
    this.currentMaxPayloadBytes = this.connection.info?.max_payload ?? this.currentMaxPayloadBytes;
  }

  private guard(subject: string, callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.report('handler', error, subject);
    }
  }

  private report(kind: NatsErrorKind, error: unknown, subject?: string): void {
    this.errorsSoFar++;
    this.options.onError?.(subject === undefined ? { kind, error } : { kind, error, subject });
  }
}
