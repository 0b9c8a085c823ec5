/** The JSON messages with which two nodes set up and end a connection. They travel over the wrapped bus. */

interface Addressed {
  /** The id of the connection attempt. */
  readonly attempt: string;
  /** The incarnations of the sender and the receiver. */
  readonly from: number;
  readonly to: number;
}

export type SignalBody =
  | { readonly kind: 'offer'; readonly key: string; readonly tls: boolean }
  | { readonly kind: 'answer'; readonly key: string; readonly host: string; readonly port: number }
  /** The sender's later messages are on the connection. */
  | { readonly kind: 'switch' }
  /** The sender has refused the offer or closed the connection. */
  | { readonly kind: 'close'; readonly reason: string };

export type Signal = Addressed & SignalBody;

const MAX_SIGNAL_BYTES = 2048;
const ATTEMPT_ID = /^[0-9a-f]{32}$/;
const MAX_PORT = 65_535;

export function encodeSignal(signal: Signal): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(signal));
}

/** Returns undefined for a malformed or unknown signal. */
export function decodeSignal(payload: Uint8Array): Signal | undefined {
  if (payload.length > MAX_SIGNAL_BYTES) return undefined;
  try {
    const fields = JSON.parse(new TextDecoder().decode(payload)) as Record<string, unknown>;
    const { attempt, from, to } = fields;
    const isAddressed =
      typeof attempt === 'string' && ATTEMPT_ID.test(attempt) && typeof from === 'number' && typeof to === 'number';
    return isAddressed && hasBody(fields) ? (fields as unknown as Signal) : undefined;
  } catch {
    return undefined;
  }
}

function hasBody({ kind, key, tls, host, port, reason }: Record<string, unknown>): boolean {
  switch (kind) {
    case 'offer':
      return typeof key === 'string' && typeof tls === 'boolean';
    case 'answer':
      return typeof key === 'string' && typeof host === 'string' && host !== '' && isPort(port);
    case 'close':
      return typeof reason === 'string';
    default:
      return kind === 'switch';
  }
}

function isPort(port: unknown): boolean {
  return typeof port === 'number' && Number.isInteger(port) && port > 0 && port <= MAX_PORT;
}
