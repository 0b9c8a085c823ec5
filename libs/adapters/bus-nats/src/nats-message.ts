import { headers as newHeaders, type Msg, type MsgHdrs } from '@nats-io/transport-node';
import type { BusHeaders, BusMessage } from '#libs/foundation/ports';

const NO_RESPONDERS = 503;

export type ReceivedMessage = Pick<Msg, 'subject' | 'reply' | 'data' | 'headers'>;

/**
 * A received message. That of a transient subscription is a view of the connection's read buffer, and is valid only during
 * the handler call. Other messages stay valid.
 */
export class NatsMessage implements BusMessage {
  readonly subject: string;
  readonly replyTo: string | undefined;
  readonly payload: Uint8Array;
  readonly headers: BusHeaders | undefined;
  readonly noResponders: boolean;

  constructor({ subject, reply, data, headers }: ReceivedMessage) {
    this.subject = subject;
    this.replyTo = reply === '' ? undefined : reply;
    this.payload = plainBytes(data);
    this.noResponders = headers !== undefined && headers.code === NO_RESPONDERS && this.payload.length === 0;
    this.headers = headers === undefined || this.noResponders ? undefined : recordOf(headers);
  }
}

/** Throws on names and values that NATS does not carry, such as line breaks. */
export function encodeHeaders(headers: BusHeaders): MsgHdrs {
  const encoded = newHeaders();
  for (const name of Object.keys(headers)) encoded.set(name, headers[name]);
  return encoded;
}

/** A copied payload is a Buffer, whose `slice` does not copy. Hosts rely on the behaviour of Uint8Array. */
function plainBytes(bytes: Uint8Array): Uint8Array {
  return bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** The result has no prototype, because the header names are untrusted. */
function recordOf(headers: MsgHdrs): BusHeaders | undefined {
  const record: Record<string, string> = Object.create(null) as Record<string, string>;
  let empty = true;
  for (const [name, values] of headers) {
    record[name] = values[0];
    empty = false;
  }
  return empty ? undefined : record;
}
