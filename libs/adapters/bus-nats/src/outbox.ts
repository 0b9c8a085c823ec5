/**
 * The sending half of a bus. It enforces the size and buffer limits, splits oversized messages, and holds messages
 * while the bus changes to another server.
 */
import { errors, nuid, type NatsConnection } from '@nats-io/transport-node';
import { BOUNDS } from '#libs/foundation/kernel';
import type { BusErrorReason, BusHeaders, BusTraffic } from '#libs/foundation/ports';
import { clientInternals, pendingBytes, type ClientInternals } from './client-internals.js';
import { fragmentsOf } from './fragments.js';
import { encodeHeaders } from './nats-message.js';
import type { NatsErrorKind } from './nats-options.js';

/** The approximate memory of a held message, excluding its payload. */
const HELD_MESSAGE_BYTES = 128;

export interface OutboxParts {
  readonly traffic: BusTraffic;
  readonly maxPendingBytes: number;
  readonly maxSplitBytes: number;
  /** Returns why the bus takes no messages while it has no connection, or undefined if it holds them. */
  refusalWhileDisconnected(): BusErrorReason | undefined;
  report(kind: NatsErrorKind, error: unknown, subject: string): void;
}

interface HeldMessage {
  readonly subject: string;
  readonly payload: Uint8Array;
  readonly replyTo: string | undefined;
  readonly headers: BusHeaders | undefined;
}

export class Outbox {
  private lastMaxPayloadBytes = 0;
  private internals: ClientInternals;
  /** Undefined while messages are sent directly. */
  private held: HeldMessage[] | undefined;
  private heldBytes = 0;
  /** At most this many of the pending bytes are flow-controlled. They do not count towards `maxPendingBytes`. */
  private flowControlledBytes = 0;

  constructor(
    public connection: NatsConnection,
    private readonly parts: OutboxParts,
  ) {
    this.internals = clientInternals(connection);
    this.resume();
  }

  /**
   * The limit announced by the current server, or by the last server while disconnected. It is read at each use, because an
   * account's lower limit arrives in a second INFO after the handshake.
   */
  get maxPayloadBytes(): number {
    const { connected, info } = this.internals;
    if (connected && info !== undefined) this.lastMaxPayloadBytes = info.max_payload;
    return this.lastMaxPayloadBytes;
  }

  get isConnected(): boolean {
    return this.internals.connected;
  }

  /** A flush copies whatever the operating system does not take at once, so the socket never refers to a payload. */
  get isDrained(): boolean {
    return this.heldBytes === 0 && this.internals.outbound.size() === 0;
  }

  get pendingBytes(): number {
    return this.heldBytes + pendingBytes(this.internals);
  }

  /** Publishes a message. Returns the reason if it was not accepted. */
  send(
    subject: string,
    payload: Uint8Array,
    replyTo: string | undefined,
    headers: BusHeaders | undefined,
    isFlowControlled = false,
  ): BusErrorReason | undefined {
    const { traffic } = this.parts;
    const reason =
      this.refusalOf(subject, payload, headers) ??
      this.reserve(payload.length, isFlowControlled) ??
      this.accept(subject, payload, replyTo, headers);
    if (reason !== undefined) {
      traffic.dropped++;
      return reason;
    }
    traffic.messagesOut++;
    traffic.bytesOut += payload.length;
    return undefined;
  }

  /** Holds all further messages until {@link resume} or {@link discard}. */
  hold(): void {
    this.held ??= [];
  }

  /** Sends the held messages, and all further ones, through `connection`. Keeps holding if that is disconnected. */
  resume(connection = this.connection): void {
    if (connection !== this.connection) this.internals = clientInternals(connection);
    this.connection = connection;
    if (!this.isConnected) return;
    this.lastMaxPayloadBytes = this.maxPayloadBytes;
    for (const { subject, payload, replyTo, headers } of this.takeHeld()) {
      if (this.accept(subject, payload, replyTo, headers) !== undefined) this.parts.traffic.dropped++;
    }
  }

  discard(): void {
    this.parts.traffic.dropped += this.takeHeld().length;
  }

  private takeHeld(): readonly HeldMessage[] {
    const { held = [] } = this;
    this.held = undefined;
    this.heldBytes = 0;
    return held;
  }

  private refusalOf(subject: string, payload: Uint8Array, headers: BusHeaders | undefined): BusErrorReason | undefined {
    const { maxSplitBytes } = this.parts;
    if (!this.internals.connected) {
      const refusal = this.parts.refusalWhileDisconnected();
      if (refusal !== undefined) return refusal;
      this.hold();
    }
    if (payload.length > this.maxPayloadBytes && (headers !== undefined || payload.length > maxSplitBytes)) {
      return this.tooLarge(subject, payload);
    }
    return undefined;
  }

  /** Counts a message against the bound of its kind. Returns the reason if it does not fit. */
  private reserve(bytes: number, isFlowControlled: boolean): BusErrorReason | undefined {
    const pending = this.pendingBytes;
    this.flowControlledBytes = Math.min(this.flowControlledBytes, pending);
    const fits = isFlowControlled
      ? pending + bytes <= BOUNDS.maxLinkQueueBytes
      : pending - this.flowControlledBytes + bytes <= this.parts.maxPendingBytes;
    if (fits && isFlowControlled) this.flowControlledBytes += bytes;
    return fits ? undefined : 'disconnected';
  }

  private accept(
    subject: string,
    payload: Uint8Array,
    replyTo: string | undefined,
    headers: BusHeaders | undefined,
  ): BusErrorReason | undefined {
    if (this.held !== undefined) {
      this.held.push({ subject, payload, replyTo, headers });
      this.heldBytes += HELD_MESSAGE_BYTES + payload.length;
      return undefined;
    }
    try {
      if (payload.length > this.maxPayloadBytes && headers === undefined) this.writeSplit(subject, payload, replyTo);
      else this.write(subject, payload, replyTo, headers);
      return undefined;
    } catch (error) {
      return this.reasonOf(error, subject, payload);
    }
  }

  private write(
    subject: string,
    payload: Uint8Array,
    replyTo: string | undefined,
    headers: BusHeaders | undefined,
  ): void {
    const { internals, connection } = this;
    const reply = replyTo ?? '';
    if (headers !== undefined) connection.publish(subject, payload, { reply, headers: encodeHeaders(headers) });
    else if (connection.isClosed() || internals.sendMessage?.(subject, reply, payload) !== true)
      connection.publish(subject, payload, { reply });
  }

  /** Only the last fragment has the reply subject, so that the sender gets at most one "no responders" notice. */
  private writeSplit(subject: string, message: Uint8Array, replyTo: string | undefined): void {
    const fragments = fragmentsOf(nuid.next(), message, this.maxPayloadBytes);
    for (const [index, { payload, headers }] of fragments.entries()) {
      this.write(subject, payload, index === fragments.length - 1 ? replyTo : undefined, headers);
    }
  }

  private reasonOf(error: unknown, subject: string, payload: Uint8Array): BusErrorReason {
    if (error instanceof errors.ClosedConnectionError || error instanceof errors.DrainingConnectionError) {
      return 'closed';
    }
    // The client library applies the limit to the payload and the headers together.
    if (error instanceof Error && error.message.includes('max_payload')) return this.tooLarge(subject, payload);
    this.parts.report('publish', error, subject);
    return 'no-responders';
  }

  private tooLarge(subject: string, payload: Uint8Array): BusErrorReason {
    const message = `a message of ${payload.length} bytes does not fit the server's max_payload of ${this.maxPayloadBytes}`;
    this.parts.report('too-large', new Error(message), subject);
    return 'payload-too-large';
  }
}
