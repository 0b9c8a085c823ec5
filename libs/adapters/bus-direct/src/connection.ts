/** An authenticated connection to one peer. It sends and receives messages, and checks that each one is allowed. */
import { DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { type BusMessage, type BusTraffic, isSubject, type PublishOptions } from '#libs/foundation/ports';
import {
  type Channel,
  channelOf,
  decodeChannel,
  hasValidSubjects,
  MAX_CHANNELS,
  MAX_DEFINITION_BYTES,
  NO_MATCH,
  replyNumberOf,
  replyOf,
} from './channels.js';
import type { DirectBounds } from './direct-options.js';
import { RECORD_KINDS, RecordReader, type RecordSink, RecordWriter } from './records.js';
import type { PeerSocket } from './sockets.js';

export interface ConnectionParts {
  readonly bounds: DirectBounds;
  readonly traffic: BusTraffic;
  maySend(subject: string, replyTo: string | undefined): boolean;
  mayReceive(subject: string, replyTo: string | undefined): boolean;
  /** Returns false if the message has no subscriber. */
  deliver(message: BusMessage): boolean;
  /** The peer is stopping and wants no further messages. */
  onGoodbye(): void;
  /** The peer has sent something malformed or forbidden. */
  onViolation(reason: string): void;
}

interface OutgoingChannel extends Channel {
  readonly number: number;
}

export class Connection implements RecordSink {
  /** Ticks since the last bytes arrived. */
  silentTicks = 0;
  readonly writer: RecordWriter;
  private readonly reader: RecordReader;
  private readonly incoming: (Channel | undefined)[] = [];
  private readonly outgoing = new Map<string, OutgoingChannel[]>();
  private outgoingCount = 0;
  private hasWritten = false;
  /** The chunks that arrived before {@link startReceiving}. The socket is paused after the first one. */
  private readonly held: Uint8Array[] = [];

  constructor(
    private readonly link: PeerSocket,
    private readonly parts: ConnectionParts,
  ) {
    this.writer = new RecordWriter(link.socket);
    this.reader = new RecordReader(this, parts.bounds.maxPayloadBytes);
    link.onChunk = (chunk) => {
      this.held.push(new Uint8Array(chunk));
      link.socket.pause();
    };
  }

  /** Delivers the held messages and all later ones. */
  startReceiving(): void {
    this.link.onChunk = (chunk) => this.read(chunk);
    for (const chunk of this.held.splice(0)) this.read(chunk);
    this.link.socket.resume();
  }

  /** Returns undefined if the connection may not carry the message, and false if its queue is full. */
  send(subject: string, payload: Uint8Array, options: PublishOptions | undefined): boolean | undefined {
    const replyTo = options?.replyTo;
    const channels = options?.headers === undefined ? this.outgoing.get(subject) : undefined;
    for (let index = 0; channels !== undefined && index < channels.length; index++) {
      const replyNumber = replyNumberOf(channels[index], replyTo);
      if (replyNumber !== NO_MATCH) return this.sendOn(channels[index], replyNumber, payload);
    }
    const channel = channelOf(subject, replyTo, options?.headers);
    const definition = Buffer.from(JSON.stringify(channel));
    if (definition.length > MAX_DEFINITION_BYTES || !hasValidSubjects(channel)) return undefined;
    if (!this.parts.maySend(subject, replyOf(channel, 0))) return undefined;
    if (!this.hasCapacity(definition.length + payload.length)) return false;
    return this.sendOn(this.define(channel, definition), replyNumberOf(channel, replyTo), payload);
  }

  /** Sends a keep-alive if nothing was written since the last tick. */
  tick(): void {
    this.silentTicks++;
    if (!this.hasWritten && this.writer.queuedBytes === 0) this.writer.add(RECORD_KINDS.ping, 0, 0, NO_BYTES);
    this.hasWritten = false;
  }

  sendGoodbye(): void {
    this.writer.add(RECORD_KINDS.goodbye, 0, 0, NO_BYTES);
  }

  /** Sends what is queued and closes the sending side. Messages from the peer still arrive. */
  end(): void {
    this.writer.flush();
    this.link.socket.end();
  }

  onRecord(kind: number, channel: number, replyNumber: number, body: Uint8Array): boolean {
    if (kind === RECORD_KINDS.message) this.onMessage(channel, replyNumber, body);
    else if (kind === RECORD_KINDS.channel) this.onChannel(channel, decodeChannel(body));
    else if (kind === RECORD_KINDS.noResponders) this.onNoResponders(body);
    else if (kind === RECORD_KINDS.goodbye) this.parts.onGoodbye();
    else if (kind !== RECORD_KINDS.ping) throw new DecodeError(`a record has the unknown kind ${kind}`);
    return !this.link.socket.destroyed;
  }

  private read(chunk: Uint8Array): void {
    if (this.link.socket.destroyed) return;
    this.silentTicks = 0;
    try {
      this.reader.read(chunk);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.parts.onViolation(error.message);
    }
  }

  private onMessage(channelNumber: number, replyNumber: number, payload: Uint8Array): void {
    const { parts } = this;
    const channel = this.incoming[channelNumber];
    if (channel === undefined) throw new DecodeError(`channel ${channelNumber} is not defined`);
    parts.traffic.messagesIn++;
    parts.traffic.bytesIn += payload.length;
    const { subject, headers } = channel;
    const replyTo = replyOf(channel, replyNumber);
    if (parts.deliver({ subject, payload, replyTo, headers, noResponders: false }) || replyTo === undefined) return;
    if (!parts.maySend(replyTo, undefined) || !this.hasCapacity(replyTo.length)) return;
    this.writer.add(RECORD_KINDS.noResponders, 0, 0, Buffer.from(replyTo));
  }

  private onChannel(number: number, channel: Channel): void {
    if (!this.parts.mayReceive(channel.subject, replyOf(channel, 0))) {
      throw new DecodeError(`the peer may not send on ${channel.subject}, or not with that reply subject`);
    }
    this.incoming[number] = channel;
  }

  private onNoResponders(body: Uint8Array): void {
    const subject = body.length > MAX_DEFINITION_BYTES ? '' : new TextDecoder().decode(body);
    if (!isSubject(subject) || !this.parts.mayReceive(subject, undefined)) {
      throw new DecodeError('a "no responders" notice has a forbidden subject');
    }
    this.parts.deliver({ subject, payload: NO_BYTES, replyTo: undefined, headers: undefined, noResponders: true });
  }

  private define(channel: Channel, definition: Uint8Array): OutgoingChannel {
    if (this.outgoingCount === MAX_CHANNELS) {
      this.outgoing.clear();
      this.outgoingCount = 0;
    }
    const defined = { ...channel, number: this.outgoingCount++ };
    const { subject, headers } = channel;
    if (headers === undefined) this.outgoing.set(subject, [...(this.outgoing.get(subject) ?? []), defined]);
    this.writer.add(RECORD_KINDS.channel, defined.number, 0, definition);
    return defined;
  }

  private sendOn(channel: OutgoingChannel, replyNumber: number, payload: Uint8Array): boolean {
    if (!this.hasCapacity(payload.length)) return false;
    const { traffic } = this.parts;
    this.writer.add(RECORD_KINDS.message, channel.number, replyNumber, payload);
    this.hasWritten = true;
    traffic.messagesOut++;
    traffic.bytesOut += payload.length;
    return true;
  }

  /** Counts a dropped message if the queue is full. */
  private hasCapacity(bytes: number): boolean {
    if (this.writer.queuedBytes + bytes <= this.parts.bounds.maxQueuedBytes) return true;
    this.parts.traffic.dropped++;
    return false;
  }
}
