/**
 * The bus over a NATS connection. While it is disconnected, `publish` returns false; but see `reconnectGraceMs`.
 * Subscriptions survive a reconnect and a rejection by the server. A request sent before the connection broke stays
 * pending until its deadline, because the reply may still arrive. The failure reason `disconnected` therefore always
 * means that the request was not sent.
 */
import { errors, nuid, type NatsConnection, type NodeConnectionOptions } from '@nats-io/transport-node';
import { NO_BYTES } from '#libs/foundation/kernel';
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
import { FRAGMENT_HEADER, FragmentJoiner } from './fragments.js';
import { LastingSubscriptions } from './lasting-subscriptions.js';
import { NatsMessage, type ReceivedMessage } from './nats-message.js';
import { NATS_DEFAULTS, type NatsErrorKind, type NatsOptions } from './nats-options.js';
import { Outbox } from './outbox.js';
import { PendingRequests } from './pending-requests.js';
import { PermissionWatch, PROBE_HEADER } from './permission-watch.js';
import { ServerMove, within } from './server-move.js';
import { SlowLinkWatch } from './slow-link.js';
import { SlowServerWatch } from './slow-server.js';
import { watchStatus } from './watch-status.js';

const PATTERN = /^(?:[^\s.>]+\.)*(?:[^\s.>]+|>)$/;
const MAX_KEPT_BYTES = 4_096;
const MAX_ALLOWED_REPLIES = 1_024;
/** The request kind of the subject on which a bus sends markers to itself while it moves to another server. */
const MARKER_KIND = 'move';

export class NatsBus implements Bus {
  readonly traffic: BusTraffic = { messagesIn: 0, messagesOut: 0, bytesIn: 0, bytesOut: 0, dropped: 0 };
  readonly maxSplitBytes: number;
  private readonly outbox: Outbox;
  private readonly requests = new PendingRequests((subject, callback) => this.guard(subject, callback));
  private readonly subscriptions: LastingSubscriptions;
  private readonly permissions: PermissionWatch;
  private readonly move: ServerMove;
  private readonly slowWatch: SlowServerWatch;
  private readonly linkWatch = new SlowLinkWatch(
    () => this.connection,
    (server) => this.onSlow(server, undefined),
  );
  /** Reply subjects are `<inbox><request kind>.<token>`. */
  private readonly inbox: string;
  /** By subject, the last reply subject that was allowed. The frames of a link all have the same. */
  private readonly allowedReplies = new Map<string, string>();
  private inboxOpen = false;
  private readonly listeners = new Set<(status: BusStatus) => void>();
  private currentStatus: BusStatus = 'connected';
  private graceTimer: ReturnType<typeof setTimeout> | undefined;
  private errorsSoFar = 0;
  /** A full garbage collection that finds no message discards all the code that V8 has compiled for their classes. */
  protected keptMessage: NatsMessage | undefined;
  private closing: Promise<void> | undefined;

  /** Called by `connectNats`. `client` holds the options with which `connection` was opened. */
  constructor(
    connection: NatsConnection,
    private readonly options: NatsOptions,
    client: NodeConnectionOptions,
  ) {
    const refusedWaitMs = options.refusedWaitMs ?? NATS_DEFAULTS.refusedWaitMs;
    this.maxSplitBytes = options.maxSplitBytes ?? 0;
    this.inbox = `${options.inboxPrefix ?? NATS_DEFAULTS.inboxPrefix}.${nuid.next()}.`;
    this.outbox = new Outbox(connection, {
      traffic: this.traffic,
      maxPendingBytes: options.maxPendingBytes ?? NATS_DEFAULTS.maxPendingBytes,
      maxSplitBytes: this.maxSplitBytes,
      refusalWhileDisconnected: () => this.refusalWhileDisconnected(),
      report: (kind, error, subject) => this.report(kind, error, subject),
    });
    this.subscriptions = new LastingSubscriptions(connection, refusedWaitMs, options.turns);
    this.permissions = new PermissionWatch(options.neededSubjects, refusedWaitMs, (subject) => {
      this.outbox.send(subject, NO_BYTES, undefined, { [PROBE_HEADER]: '1' });
    });
    this.move = new ServerMove({
      client,
      outbox: this.outbox,
      subscriptions: this.subscriptions,
      markerSubject: `${this.inbox}${MARKER_KIND}.0`,
      onOpened: (next) => this.watch(next),
      onSwitched: () => this.onMoved(),
    });
    this.slowWatch = new SlowServerWatch({
      client,
      connection: () => this.connection,
      onSlow: (server, faster) => this.onSlow(server, faster),
      ...(options.measuresLink === true && { onLatePing: () => this.linkWatch.suspect() }),
    });
    if (options.slowServers !== undefined) this.slowWatch.run().catch((error: unknown) => this.report('server', error));
    this.watch(connection);
    this.permissions.probeAll();
  }

  /** The current connection. The bus replaces it when its server is slow or announces a shutdown. */
  get connection(): NatsConnection {
    return this.outbox.connection;
  }

  get status(): BusStatus {
    return this.currentStatus;
  }

  /** The limit announced by the current server, or by the last server while disconnected. */
  get maxPayloadBytes(): number {
    return this.outbox.maxPayloadBytes;
  }

  /** Whether the server announces that it needs neither a login nor a client certificate. */
  get isServerOpen(): boolean {
    const { info } = this.connection;
    return info !== undefined && info.auth_required !== true && info.tls_verify !== true;
  }

  get slowServer(): string | undefined {
    return this.options.slowServers?.server;
  }

  get linkDelayMs(): number {
    return this.linkWatch.delayMs;
  }

  get isDrained(): boolean {
    return this.outbox.isDrained;
  }

  /** Bytes published and not yet taken by the operating system. */
  get pendingBytes(): number {
    return this.outbox.pendingBytes;
  }

  /** Describes a server setting that keeps this bus from working, if there is one. */
  get fault(): string | undefined {
    const { minPayloadBytes = 0 } = this.options;
    if (this.maxPayloadBytes < minPayloadBytes) {
      const server = this.connection.getServer();
      return `NATS at ${server} has a max_payload of ${this.maxPayloadBytes} bytes; at least ${minPayloadBytes} are required`;
    }
    const [first, ...others] = this.permissions.missing;
    if (first === undefined) return undefined;
    return `NATS denies permission to ${first}${others.length > 0 ? ` (and ${others.length} more)` : ''}`;
  }

  /** The number of errors reported through `onError`, for metrics. */
  get errorCount(): number {
    return this.errorsSoFar;
  }

  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean {
    return (
      this.outbox.send(subject, payload, options?.replyTo, options?.headers, options?.isFlowControlled) === undefined
    );
  }

  /** Throws on a malformed subject, and after close. */
  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription {
    if (!PATTERN.test(subject)) throw new Error(`invalid subject to subscribe to: '${subject}'`);
    if (this.closing !== undefined || this.currentStatus === 'closed') throw new Error('the bus is closed');
    const joiner = new FragmentJoiner(this.maxSplitBytes);
    return this.subscriptions.add(subject, options, (received) => {
      const message = this.admit(received, joiner);
      if (message === undefined) return;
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
    const { maxPendingRequests = NATS_DEFAULTS.maxPendingRequests, requestKindOf } = this.options;
    const refusal = this.requests.size >= maxPendingRequests ? 'disconnected' : this.openInbox();
    const token = `${requestKindOf?.(subject) ?? 'any'}.${this.requests.nextToken()}`;
    const reason = refusal ?? this.outbox.send(subject, payload, this.inbox + token, headers);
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

  /** Runs a callback and reports what it throws. */
  guard(subject: string, callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.report('handler', error, subject);
    }
  }

  private async drainAndClose(): Promise<void> {
    this.requests.failAll('closed');
    this.slowWatch.stop();
    await this.move.stop();
    this.subscriptions.close();
    try {
      const limitMs = this.options.closeTimeoutMs ?? NATS_DEFAULTS.closeTimeoutMs;
      if (this.outbox.isConnected) await within(this.connection.drain(), limitMs);
    } catch (error) {
      this.report('close', error);
    }
    if (!this.connection.isClosed()) await this.connection.close();
    this.changeStatus('closed');
  }

  /** Returns the message for the handler. Returns undefined for a probe, a leading fragment or a rejected message. */
  private admit(received: ReceivedMessage, joiner: FragmentJoiner): BusMessage | undefined {
    const message = new NatsMessage(received);
    const { headers, replyTo } = message;
    if (this.keptMessage === undefined && message.payload.length <= MAX_KEPT_BYTES) this.keptMessage = message;
    this.traffic.messagesIn++;
    this.traffic.bytesIn += message.payload.length;
    if (replyTo !== undefined && !this.isReplyAllowed(message.subject, replyTo)) {
      this.report('reply-subject', new Error(`dropped a message with the reply subject ${replyTo}`), message.subject);
      return undefined;
    }
    if (headers === undefined) return message;
    if (FRAGMENT_HEADER in headers) return joiner.accept(message, headers[FRAGMENT_HEADER]);
    return PROBE_HEADER in headers ? undefined : message;
  }

  private isReplyAllowed(subject: string, replyTo: string): boolean {
    const { allowedReplies } = this;
    if (allowedReplies.get(subject) === replyTo) return true;
    if (this.options.isReplyAllowed?.(subject, replyTo) === false) return false;
    if (allowedReplies.size >= MAX_ALLOWED_REPLIES) allowedReplies.clear();
    allowedReplies.set(subject, replyTo);
    return true;
  }

  /** Subscribes to replies at the first request. */
  private openInbox(): BusErrorReason | undefined {
    if (this.closing !== undefined || this.currentStatus === 'closed') return 'closed';
    if (this.inboxOpen) return undefined;
    const prefixLength = this.inbox.length;
    this.subscribe(`${this.inbox}*.*`, (message) => {
      this.requests.onReply(message.subject.slice(prefixLength), message);
    });
    this.inboxOpen = true;
    return undefined;
  }

  private watch(connection: NatsConnection): void {
    watchStatus(connection, this.options, {
      onStatus: (status, server) => {
        if (status !== 'connected') this.move.onDisconnect(connection);
        if (connection !== this.connection) return;
        if (status === 'closed') return this.changeStatus(status);
        this.options.onServerEvent?.({ kind: status === 'connected' ? 'reconnected' : 'lost', server });
        if (status === 'connected') this.onReconnect();
        else this.onDisconnect();
      },
      onLameDuck: (server) => {
        this.options.onServerEvent?.({ kind: 'lame-duck', server });
        this.move.onLameDuck(connection).catch((error: unknown) => this.report('server', error));
      },
      onError: (kind, error) => {
        this.subscriptions.onError(error);
        this.permissions.onError(error);
        this.report(kind, error, error instanceof errors.PermissionViolationError ? error.subject : undefined);
      },
    });
  }

  private onSlow(server: string, faster: string | undefined): void {
    if (server !== this.slowServer) this.options.onServerEvent?.({ kind: 'slow', server });
    this.options.slowServers?.note(server);
    if (faster !== undefined)
      this.move.onSlow(this.connection, faster).catch((error: unknown) => this.report('server', error));
  }

  /** The grace period applies only if there is another server to reconnect to. */
  private get graceMs(): number {
    const isClustered = !this.connection.isClosed() && this.connection.getServers().length > 1;
    return isClustered ? (this.options.reconnectGraceMs ?? 0) : 0;
  }

  private refusalWhileDisconnected(): BusErrorReason | undefined {
    if (this.currentStatus !== 'connected') return this.currentStatus;
    return this.graceMs > 0 ? undefined : 'disconnected';
  }

  private onDisconnect(): void {
    if (this.graceMs === 0) this.changeStatus('disconnected');
    else this.graceTimer ??= setTimeout(() => this.changeStatus('disconnected'), this.graceMs);
  }

  private onReconnect(): void {
    this.outbox.resume();
    this.permissions.probeAll();
    this.changeStatus('connected');
  }

  /** Either connection may have been lost during the move. */
  private onMoved(): void {
    if (this.connection.isClosed()) return this.changeStatus('closed');
    if (!this.outbox.isConnected) return this.onDisconnect();
    this.options.onServerEvent?.({ kind: 'moved', server: this.connection.getServer() });
    if (this.graceTimer !== undefined || this.currentStatus !== 'connected') this.onReconnect();
    else this.permissions.probeAll();
  }

  /** Listeners receive `connected` after every reconnect, also after one within the grace period. */
  private changeStatus(status: BusStatus): void {
    clearTimeout(this.graceTimer);
    this.graceTimer = undefined;
    if (this.currentStatus === 'closed' || (status === 'disconnected' && status === this.currentStatus)) return;
    this.currentStatus = status;
    if (status !== 'connected') this.outbox.discard();
    if (status === 'closed') {
      this.requests.failAll('closed');
      this.subscriptions.close();
      this.permissions.stop();
      this.slowWatch.stop();
    }
    for (const listener of this.listeners) this.guard('', () => listener(status));
  }

  private report(kind: NatsErrorKind, error: unknown, subject?: string): void {
    this.errorsSoFar++;
    this.options.onError?.(subject === undefined ? { kind, error } : { kind, error, subject });
  }
}
