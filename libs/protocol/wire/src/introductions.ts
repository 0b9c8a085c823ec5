/**
 * An introduction tells a storage node who is behind the author id of operations. It ends an OPERATIONS frame, and consists of
 * the id u64, rights u8 (1: may see authors), and the encoded details after their length u16.
 */
import { ByteReader, type ByteWriter, latin1Text, latin1Bytes } from '#libs/foundation/kernel';

export interface Introduction {
  readonly id: number;
  readonly seesAuthors: boolean;
  /** One character per byte. */
  readonly details: string;
}

export function writeIntroduction(writer: ByteWriter, { id, seesAuthors, details }: Introduction): void {
  writer.u53(id);
  writer.u8(Number(seesAuthors));
  writer.u16(details.length);
  writer.bytes(latin1Bytes(details));
}

/** Throws DecodeError. */
export function* readIntroductions(bytes: Uint8Array): Generator<Introduction> {
  for (const reader = new ByteReader(bytes); reader.remaining > 0;) {
    const [id, rights, length] = [reader.u53(), reader.u8(), reader.u16()];
    yield { id, seesAuthors: (rights & 1) === 1, details: latin1Text(bytes, reader.skip(length), length) };
  }
}
