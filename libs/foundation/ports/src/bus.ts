/**
 * The message bus. Subjects use NATS syntax (`.`-separated tokens, `*` and `>` wildcards in subscriptions). Delivery is
 * at most once, and ordered per publisher and subject while the connection lasts. No call invokes a handler
 * synchronously: handlers run in a later turn or microtask.
 */
export interface BusMessage {
  readonly subject: string;
  /** An adapter may limit the payload's validity to the handler call. Copy any bytes that must be kept. */
  readonly payload: Uint8Array;
  readonly replyTo: string | undefined;
  readonly headers: BusHeaders | undefined;
  /** True for the bus's notice that the published subject has no subscribers. `payload` is then empty. */
  readonly noResponders: boolean;
}

export type BusHeaders = Readonly<Record<string, string>>;

export interface PublishOptions {
  /** The subject that receives replies, or the "no responders" notice if there is no subscriber. */
  readonly replyTo?: string;
  readonly headers?: BusHeaders;
  /**
   * True if the sender bounds its bytes in flight. The message then waits in the bus even if the ordinary send buffer is
   * full, up to `BOUNDS.maxLinkQueueBytes`.
   */
  readonly isFlowControlled?: boolean;
}

export interface SubscribeOptions {
  /** Members of one queue group share the messages. */
  readonly queue?: string;
  /** True if the handler keeps neither the message nor a view of its payload. An adapter can then avoid a copy. */
  readonly isTransient?: boolean;
  /** True if the handler ignores the last token of `replyTo`. An adapter can then repeat that of an earlier message. */
  readonly ignoresReplyToken?: boolean;
}

export interface BusSubscription {
  readonly subject: string;
  unsubscribe(): void;
}

export type BusErrorReason = 'timeout' | 'no-responders' | 'disconnected' | 'closed' | 'payload-too-large';

export type RequestOutcome =
  | { readonly ok: true; readonly message: BusMessage }
  | { readonly ok: false; readonly reason: BusErrorReason };

export type BusStatus = 'connected' | 'disconnected' | 'closed';

export interface Bus {
  readonly status: BusStatus;
  /** The largest payload that travels as one message, in bytes. Senders that can choose a size stay within it. */
  readonly maxPayloadBytes: number;
  /**
   * If set, the bus also accepts larger payloads without headers, up to this size. It splits them, and only another
   * HyperCache process can join them.
   */
  readonly maxSplitBytes?: number | undefined;
  /**
   * Whether the bus and all handlers in this process have finished reading every published payload, so that the memory
   * can be reused. A bus that cannot determine this reports false.
   */
  readonly isDrained: boolean;
  /**
   * Set by a bus that reads messages in the order of publication and counts them. A payload may then be reused before the bus is
   * drained: once `read` has reached the value that `published` had after its publication.
   */
  readonly progress?: { readonly published: number; readonly read: number } | undefined;
  /**
   * Publishes a message. The caller must not modify the payload until the bus {@link isDrained}. Drops the message and
   * returns false if the bus is disconnected, the payload is too large or the send buffer is full.
   */
  publish(subject: string, payload: Uint8Array, options?: PublishOptions): boolean;
  subscribe(subject: string, handler: (message: BusMessage) => void, options?: SubscribeOptions): BusSubscription;
  /** Sends a request. `onOutcome` is called exactly once, asynchronously, with the reply or the failure reason. */
  request(
    subject: string,
    payload: Uint8Array,
    deadlineMs: number,
    onOutcome: (outcome: RequestOutcome) => void,
    headers?: BusHeaders,
  ): void;
  /**
   * Registers a listener for status changes. Returns a function that removes it. `connected` follows every reconnect,
   * even one so quick that `disconnected` was not reported, and means that messages may have been lost.
   * `isDirect` is true if only a direct connection has failed, which carries neither requests nor Pub/Sub messages.
   */
  onStatus(listener: (status: BusStatus, isDirect?: boolean) => void): () => void;
  /** The address of a server that has recently replied slowly to this process, on any of its buses. */
  readonly slowServer?: string | undefined;
  /** On a control bus whose link has been slow or lossy for several seconds, the longest ping of the last second. Otherwise 0. */
  readonly linkDelayMs?: number | undefined;
  /** Cumulative message and byte counts, for metrics. */
  readonly traffic: BusTraffic;
}

export interface BusTraffic {
  messagesIn: number;
  messagesOut: number;
  bytesIn: number;
  bytesOut: number;
  /** Messages that publish refused or that the client library dropped for a slow consumer. */
  dropped: number;
}

/** Returns the largest payload that the bus delivers to another HyperCache process, whole or split. */
export function largestMessageBytes({ maxPayloadBytes, maxSplitBytes = 0 }: Bus): number {
  return Math.max(maxPayloadBytes, maxSplitBytes);
}
