// Reads and writes the parts of the WebAssembly binary format that the module patches need.

import { ByteWriter, latin1Bytes } from '#libs/foundation/kernel';

export const SECTION = {
  type: 1,
  import: 2,
  function: 3,
  table: 4,
  memory: 5,
  global: 6,
  export: 7,
  code: 10,
} as const;

export const OP = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  call: 0x10,
  callIndirect: 0x11,
  localGet: 0x20,
  globalGet: 0x23,
  globalSet: 0x24,
  firstLoad: 0x28,
  lastStore: 0x3e,
  i32Const: 0x41,
  i64Const: 0x42,
  f32Const: 0x43,
  f64Const: 0x44,
  i32LtS: 0x48,
  i32Sub: 0x6b,
  i32ShrU: 0x76,
  prefix: 0xfc,
} as const;

export const I32 = 0x7f;
export const NO_RESULT = 0x40;
export const FUNCTION_KIND = 0;

const PREAMBLE = Uint8Array.of(0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0);

/** The bodies of a module's sections by id, in the order of the file. */
export type Sections = Map<number, Uint8Array>;

export class WasmReader {
  at = 0;

  constructor(readonly bytes: Uint8Array) {}

  get isAtEnd(): boolean {
    return this.at >= this.bytes.length;
  }

  byte(): number {
    return this.bytes[this.at++];
  }

  /** Reads an unsigned LEB128 number. It also skips a signed one. */
  number(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Reads a length and that many bytes. */
  sized(): Uint8Array {
    const length = this.number();
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }
}

/** Encodes a non-negative number as LEB128. The result is valid where a signed or an unsigned number is expected. */
export function leb(value: number): number[] {
  return value < 0x40 ? [value] : [(value & 0x7f) | 0x80, ...leb(value >>> 7)];
}

export function wasmName(text: string): number[] {
  return [...leb(text.length), ...latin1Bytes(text)];
}

export function writeSized(output: ByteWriter, bytes: Uint8Array): void {
  for (const byte of leb(bytes.length)) output.u8(byte);
  output.bytes(bytes);
}

export function readSections(module: Uint8Array): Sections {
  const reader = new WasmReader(module.subarray(PREAMBLE.length));
  const sections: Sections = new Map();
  while (!reader.isAtEnd) sections.set(reader.byte(), reader.sized());
  return sections;
}

export function writeSections(sections: Sections): Uint8Array {
  const output = new ByteWriter();
  output.bytes(PREAMBLE);
  for (const [id, body] of sections) {
    output.u8(id);
    writeSized(output, body);
  }
  return output.written();
}

/** Appends encoded entries to a section, which is created if it is missing. Returns the number of earlier entries. */
export function appendEntries(sections: Sections, id: number, entries: readonly (readonly number[])[]): number {
  const reader = new WasmReader(sections.get(id) ?? Uint8Array.of(0));
  const count = reader.number();
  const output = new ByteWriter();
  output.bytes(Uint8Array.from(leb(count + entries.length)));
  output.bytes(reader.bytes, reader.at);
  output.bytes(Uint8Array.from(entries.flat()));
  sections.set(id, output.written());
  return count;
}
