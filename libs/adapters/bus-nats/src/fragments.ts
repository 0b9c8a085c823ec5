/**
 * Splits a message that exceeds the server's `max_payload` into fragments, and joins them at the receiver. Fragments are
 * not acknowledged: if one is lost, the whole message is lost, like any other message.
 *
 * Each fragment has the header `HC-Fragment: <message id> <index> <count>`. Its payload is a zero byte and then the data.
 * No frame or protobuf message starts with a zero byte, so a receiver without this code rejects a fragment as malformed.
 */
import { concatBytes } from '#libs/foundation/kernel';
import type { BusHeaders, BusMessage } from '#libs/foundation/ports';

export const FRAGMENT_HEADER = 'HC-Fragment';
/** The bytes of a fragment that are reserved for its header and leading zero byte. */
const OVERHEAD_BYTES = 128;
/** Maximum incomplete messages per subscription. At the limit, the oldest is discarded. */
const MAX_INCOMPLETE_MESSAGES = 32;

export interface Fragment {
  readonly payload: Uint8Array;
  readonly headers: BusHeaders;
}

/** `id` must be unique among all senders and contain no space. */
export function fragmentsOf(id: string, message: Uint8Array, maxPayloadBytes: number): readonly Fragment[] {
  const dataBytes = maxPayloadBytes - OVERHEAD_BYTES;
  const count = Math.ceil(message.length / dataBytes);
  return Array.from({ length: count }, (_, index) => {
    const data = message.subarray(index * dataBytes, (index + 1) * dataBytes);
    const payload = new Uint8Array(1 + data.length);
    payload.set(data, 1);
    return { payload, headers: { [FRAGMENT_HEADER]: `${id} ${index} ${count}` } };
  });
}

interface IncompleteMessage {
  readonly pieces: Uint8Array[];
  bytes: number;
}

/** Joins the fragments that one subscription receives. */
export class FragmentJoiner {
  private readonly incomplete = new Map<string, IncompleteMessage>();

  constructor(private readonly maxMessageBytes: number) {}

  /** Returns the whole message if this was its last fragment. A gap or an oversized total discards the message. */
  accept(fragment: BusMessage, header: string): BusMessage | undefined {
    const [id, index, count] = header.split(' ');
    const message = index === '0' ? this.begin(id) : this.incomplete.get(id);
    if (message === undefined) return undefined;
    const data = fragment.payload.subarray(1);
    const isValid = Number(index) === message.pieces.length && data.length > 0;
    message.bytes += data.length;
    if (!isValid || message.bytes > this.maxMessageBytes) {
      this.incomplete.delete(id);
      return undefined;
    }
    message.pieces.push(data.slice());
    if (message.pieces.length !== Number(count)) return undefined;
    this.incomplete.delete(id);
    const { subject, replyTo } = fragment;
    return { subject, replyTo, payload: concatBytes(message.pieces), headers: undefined, noResponders: false };
  }

  private begin(id: string): IncompleteMessage {
    if (this.incomplete.size >= MAX_INCOMPLETE_MESSAGES) {
      const [oldest] = this.incomplete.keys();
      this.incomplete.delete(oldest);
    }
    const message: IncompleteMessage = { pieces: [], bytes: 0 };
    this.incomplete.set(id, message);
    return message;
  }
}
