/**
 * The entries of a piece, before compression. An entry is a partition (u16), a database (u8), a key (u32, bytes) and a form (u8).
 * Unless it is a deletion, an expiry (u64) and a value (u32, bytes) follow. Integers are little-endian.
 */
import { MODULE_FORMATS, readSelectedKey, type SelectedKey, writeSelectedKey } from '#libs/commands';
import { ByteReader, type ByteWriter } from '#libs/foundation/kernel';
import { decodePayload, encodePayload, type RdbKey, TRANSFER_LIMITS } from '#libs/protocol/rdb';

/** A string is stored as it is, and any other value as a DUMP payload. */
const FORMS = { deleted: 0, string: 1, payload: 2 } as const;
const LIMITS = { ...TRANSFER_LIMITS, modules: MODULE_FORMATS };

export interface Entry {
  readonly partition: number;
  readonly database: number;
  /** The encoded database and key, which identify the entry in its store. */
  readonly name: Uint8Array;
  readonly bytes: number;
  /** 0 without an expiry. */
  readonly expiresAtMs: number;
  /** Undefined for a deletion. */
  readonly decode: (() => RdbKey) | undefined;
}

/** Without `state`, it writes a deletion. */
export function writeEntry(out: ByteWriter, partition: number, key: SelectedKey, state?: Omit<RdbKey, 'key'>): void {
  out.u16(partition);
  writeSelectedKey(out, key);
  if (state === undefined) return void out.u8(FORMS.deleted);
  const { value, expiresAtMs } = state;
  const bytes = value.type === 'string' ? value.bytes : encodePayload(value);
  out.u8(value.type === 'string' ? FORMS.string : FORMS.payload);
  out.u53(expiresAtMs);
  out.u32(bytes.length);
  out.bytes(bytes);
}

export function* entriesOf({ buffer, byteOffset, length }: Uint8Array): Generator<Entry> {
  const piece = new Uint8Array(buffer, byteOffset, length);
  for (const input = new ByteReader(piece); input.remaining > 0;) {
    const partition = input.u16();
    const start = length - input.remaining;
    const { database, key } = readSelectedKey(input);
    const name = piece.subarray(start, length - input.remaining);
    const form = input.u8();
    const expiresAtMs = form === FORMS.deleted ? 0 : input.u53();
    const decode = form === FORMS.deleted ? undefined : readState(input, key, form, expiresAtMs);
    yield { partition, database, name, bytes: length - input.remaining - start, expiresAtMs, decode };
  }
}

function readState(input: ByteReader, key: Uint8Array, form: number, expiresAtMs: number): () => RdbKey {
  const length = input.u32();
  const start = input.skip(length);
  return () => {
    const bytes = input.buffer.subarray(start, start + length);
    return {
      key,
      expiresAtMs,
      value: form === FORMS.string ? { type: 'string', bytes } : decodePayload(bytes, LIMITS),
    };
  };
}
